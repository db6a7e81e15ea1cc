// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import TextFormats

/// How the headings and cells of a table are compared.
extension String {
    private static let commentMarks = ["#", "//", "/*", "--", ";", "%"]

    /// In lower case, without spaces and punctuation.
    package var lettersAndDigits: String { lowercased().filter { $0.isLetter || $0.isNumber } }

    /// In lower case. `TransactionId` and `transaction_id` have the same two.
    package var lowercaseWords: [String] {
        var spaced = ""
        for character in self {
            if character.isUppercase, spaced.last?.isLowercase == true { spaced.append(" ") }
            spaced.append(character)
        }
        return spaced.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init)
    }

    /// On one line, and without invisible characters, so that it can be typed.
    var typable: String {
        let spaced = split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return String(String.UnicodeScalarView(spaced.unicodeScalars.filter(\.isVisible)))
    }

    /// Whether it is a number, perhaps in a currency or accounting format, and not a date.
    package var isQuantity: Bool {
        contains(where: \.isDigit) && CellDate(exactly: self) == nil
            && allSatisfy { $0.isDigit || $0.isWhitespace || $0.isCurrencySymbol || ".,'’-−()%".contains($0) }
    }

    /// The marks at its start with which people comment out a line, and the text after them.
    package var comment: (marks: String, rest: String) {
        var (marks, rest) = ("", self[...])
        while let mark = Self.commentMarks.first(where: { rest.hasPrefix($0) }) {
            marks += mark
            rest = rest.dropFirst(mark.count).drop(while: \.isWhitespace)
        }
        return (marks, String(rest))
    }

    /// The text inside `="0051"`, with which our exports keep a spreadsheet from reading it as a number.
    package var withoutTextFormula: String {
        hasPrefix("=\"") && hasSuffix("\"") && count > 3 ? String(dropFirst(2).dropLast()) : self
    }

    /// `0x` and 40 hexadecimal digits, whatever its checksum.
    package var isShapedLikeEVMAddress: Bool {
        utf8.count == 42 && hasPrefix("0x") && dropFirst(2).allSatisfy(\.isHexDigit)
    }

    /// Whether it is an address on a chain with payments, perhaps after a prefix such as `base:`.
    package var isPayableAddress: Bool {
        guard (32...64).contains(utf8.count), let text = split(separator: ":").last.map(String.init) else {
            return false
        }
        return text.isShapedLikeEVMAddress
            || ["solana", "tron"].contains { ChainName($0)?.address(written: text) != nil }
    }
}

extension StringProtocol {
    /// Whether it is a number such as `1.2E+11`, `1e-5` or `1.5e3`. `12e34` is not: it could be an id in hexadecimal.
    package var isInScientificNotation: Bool {
        let parts = split(omittingEmptySubsequences: false) { $0 == "e" || $0 == "E" }
        guard parts.count == 2, parts[0].first?.isDigit == true, parts[1].last?.isDigit == true else { return false }
        return parts[0].allSatisfy { $0.isDigit || $0 == "." || $0 == "," }
            && parts[1].allSatisfy { $0.isDigit || $0 == "+" || $0 == "-" }
            && !parts.allSatisfy { $0.allSatisfy(\.isDigit) }
    }
}

extension Character {
    package var isDigit: Bool { isASCII && isNumber }
}

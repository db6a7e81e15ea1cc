// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent

/// How the headings and cells of a table are compared.
extension String {
    private static let commentMarks = ["#", "//", "/*", "--", ";", "%"]

    /// In lower case, without spaces and punctuation.
    var lettersAndDigits: String { lowercased().filter { $0.isLetter || $0.isNumber } }

    /// In lower case. `TransactionId` and `transaction_id` have the same two.
    var lowercaseWords: [String] {
        var spaced = ""
        for character in self {
            if character.isUppercase, spaced.last?.isLowercase == true { spaced.append(" ") }
            spaced.append(character)
        }
        return spaced.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init)
    }

    /// The marks at its start with which people comment out a line, and the text after them.
    var comment: (marks: String, rest: String) {
        var (marks, rest) = ("", self[...])
        while let mark = Self.commentMarks.first(where: { rest.hasPrefix($0) }) {
            marks += mark
            rest = rest.dropFirst(mark.count).drop(while: \.isWhitespace)
        }
        return (marks, String(rest))
    }

    /// The text inside `="0051"`, with which our exports keep a spreadsheet from reading it as a number.
    var withoutTextFormula: String {
        hasPrefix("=\"") && hasSuffix("\"") && count > 3 ? String(dropFirst(2).dropLast()) : self
    }

    /// `0x` and 40 hexadecimal digits, whatever its checksum.
    var isShapedLikeEVMAddress: Bool { utf8.count == 42 && hasPrefix("0x") && dropFirst(2).allSatisfy(\.isHexDigit) }

    /// Whether it is an address on a chain with payments, perhaps after a prefix such as `base:`.
    var isPayableAddress: Bool {
        guard (32...64).contains(utf8.count), let text = split(separator: ":").last.map(String.init) else {
            return false
        }
        return text.isShapedLikeEVMAddress
            || ["solana", "tron"].contains { ChainName($0)?.address(written: text) != nil }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Tables

/// An amount as a person or a spreadsheet writes it, such as `1,500.25 USDC` or `ETH 0,5`. It never guesses.
package struct TypedAmount: Equatable, Sendable {
    /// Why a text is not an amount.
    package enum Fault: Error, Equatable, Sendable {
        case malformed
        /// A spreadsheet drops digits when it writes this.
        case scientific
        /// One mark before three digits. It has both readings, written so that each has only one.
        case ambiguous(thousands: String, decimal: String)

        /// Completes a sentence about the text.
        package var words: String {
            switch self {
            case .malformed: "must be a number, a space and a symbol, such as 25.5 USDC"
            case .scientific: "is in scientific notation, so digits may have been lost; write the number in full"
            case .ambiguous(let thousands, let decimal): "is ambiguous; write \(thousands) or \(decimal)"
            }
        }
    }

    private static let mostBytes = 200
    /// Marks that only ever separate thousands. Every kind of space has become a plain one.
    private static let groupMarks: Set<Character> = [" ", "'", "\u{2019}"]

    /// As the signer takes it: digits, perhaps with a decimal point, then a space and the symbol.
    package let text: String
    /// The decimal mark that the writer uses, if the number shows it.
    let decimalMark: Character?

    var symbol: String { String(text.drop { $0 != " " }.dropFirst()) }

    /// - Parameter pointIsDecimal: whether `1.500` is known to mean one and a half.
    package init(_ written: String, pointIsDecimal: Bool = false) throws(Fault) {
        guard written.utf8.count <= Self.mostBytes else { throw .malformed }
        var words = written.split(whereSeparator: \.isWhitespace)
        if words.count > 1, words[0].contains(where: \.isLetter), !words[words.count - 1].contains(where: \.isLetter) {
            words.append(words.removeFirst())
        }
        let last = words.popLast() ?? ""
        let number = words.joined(separator: " ")
        guard !number.isInScientificNotation, !last.isInScientificNotation else { throw .scientific }
        guard last.allSatisfy(\.isASCII), last.contains(where: \.isLetter) else { throw .malformed }

        let marks = number.filter { !$0.isDigit }
        let groups = number.split(omittingEmptySubsequences: false) { !$0.isDigit }
        guard !groups.contains(where: \.isEmpty) else { throw .malformed }
        // A point or a comma that occurs twice separates thousands.
        let mark = marks.last.flatMap { mark in ".,".contains(mark) && !marks.dropLast().contains(mark) ? mark : nil }
        guard let mark else {
            try Self.requireThousands(groups, marks: marks)
            text = "\(groups.joined()) \(last)"
            decimalMark = marks.last.flatMap { [".": ",", ",": "."][$0] }
            return
        }
        let (whole, fraction) = (Array(groups.dropLast()), groups[groups.count - 1])
        try Self.requireThousands(whole, marks: String(marks.dropLast()))
        if marks.count == 1, Self.areThousands(groups), !(mark == "." && pointIsDecimal) {
            let short = fraction.hasSuffix("0") ? String(fraction.dropLast()) : "\(fraction)0"
            throw .ambiguous(thousands: groups.joined(), decimal: "\(groups[0]).\(short)")
        }
        text = "\(whole.joined()).\(fraction) \(last)"
        decimalMark = mark
    }

    private static func requireThousands(_ groups: [Substring], marks: String) throws(Fault) {
        guard let mark = marks.first else { return }
        guard groupMarks.contains(mark) || ".,".contains(mark), marks.allSatisfy({ $0 == mark }), areThousands(groups)
        else { throw .malformed }
    }

    private static func areThousands(_ groups: [Substring]) -> Bool {
        groups[0].count <= 3 && !groups[0].hasPrefix("0") && groups.dropFirst().allSatisfy { $0.count == 3 }
    }
}

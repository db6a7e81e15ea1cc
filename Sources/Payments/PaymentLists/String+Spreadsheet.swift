// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Tables

/// What spreadsheets make of seed data that they take for a number, a date or a formula.
extension String {
    /// Excel keeps this many digits of a number, and replaces the others with zeros.
    private static let keptDigits = 15
    private static let numberMarks = ".,'’\u{A0}\u{202F}"
    /// As English, German, French and Spanish spreadsheets abbreviate them.
    private static let months = Set(
        """
        jan feb mar apr may jun jul aug sep oct nov dec mär mrz mai okt dez janv févr mars avr juin juil août \
        sept déc ene abr ago dic
        """.split(separator: " "))

    /// Only digits.
    var isWholeNumber: Bool { !isEmpty && utf8.allSatisfy { (0x30...0x39).contains($0) } }

    /// Whether it is a number with more digits than a spreadsheet keeps.
    var isLongNumber: Bool { isWholeNumber && utf8.count > Self.keptDigits }

    /// Whether it is a long number whose last digits may be lost.
    var isRoundedNumber: Bool { isLongNumber && dropFirst(Self.keptDigits).allSatisfy { $0 == "0" } }

    /// Whether it has the form in which a spreadsheet saves a cell that it has converted.
    var isSpreadsheetOutput: Bool {
        guard !isWholeNumber, utf8.count < 32 else { return false }
        return isInScientificNotation || isFormattedNumber || isFormattedDate || isCellError
    }

    /// Such as `1042.0`, `1,042` or `$1,042.00`. `1042,50` is more likely two cells.
    private var isFormattedNumber: Bool {
        let number = drop(while: \.isCurrencySymbol)
        let groups = number.split(omittingEmptySubsequences: false) { Self.numberMarks.contains($0) }
        guard groups.count > 1, groups.allSatisfy({ String($0).isWholeNumber }), let last = groups.last else {
            return false
        }
        let isGrouped = groups[0].count <= 3 && groups.dropFirst().dropLast().allSatisfy { $0.count == 3 }
        let hasFraction = number.dropLast(last.count).last == "." || last.allSatisfy { $0 == "0" }
        return isGrouped && last.count == 3 || hasFraction && (isGrouped || groups.count == 2)
    }

    /// Such as `4-Mar`, `Mar-42`, `3/4/2026` or `2026-03-04`.
    private var isFormattedDate: Bool {
        let parts = split { "-/. ".contains($0) }
        let numbers = parts.filter { $0.count <= 4 && $0.allSatisfy(\.isDigit) }.compactMap { Int($0) }
        guard (2...3).contains(parts.count) else { return false }
        if numbers.count == parts.count - 1 { return parts.contains { Self.months.contains($0.lowercased()[...]) } }
        guard numbers.count == 3 else { return false }
        let (days, years) = (1...31, 1900...2099)
        if years.contains(numbers[0]) { return (1...12).contains(numbers[1]) && days.contains(numbers[2]) }
        let hasYear = years.contains(numbers[2]) || parts[2].count == 2 && !contains("-")
        return hasYear && days.contains(numbers[0]) && days.contains(numbers[1])
    }

    /// Such as `#NAME?`, `#N/A`, or the `####` of a narrow column.
    private var isCellError: Bool {
        hasPrefix("#") && (hasSuffix("!") || hasSuffix("?") || self == "#N/A" || allSatisfy { $0 == "#" })
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Tables
import TextFormats

/// Finds the id from which a spreadsheet may have made another, such as `41` from `0041`, or a date from `may-001`.
/// A comment mark, or the `="…"` of our own exports, makes no difference.
/// Ids that differ as two invoices or two months do are not similar.
package struct SimilarIDs: Sendable {
    /// What is left of an id after a spreadsheet has read it as a number or a date.
    private enum Key: Hashable {
        case text(String)
        /// The first digits of a long number, and how many it has.
        case longNumber(String, Int)
        /// Its numbers, sorted, because locales order them differently. Years have two digits.
        case date([Int])
        /// The same without the day or the year that a spreadsheet adds.
        case partOfDate([Int])
    }

    /// Spreadsheets keep this many digits of a number.
    private static let keptDigits = 15

    private var ids: [Key: [String]] = [:]

    package init(_ known: [String]) {
        for id in known {
            let bare = Self.bare(id)
            ids[Self.textKey(of: bare), default: []].append(id)
            if let key = Self.longNumberKey(of: bare) { ids[key, default: []].append(id) }
            guard let numbers = Self.dateNumbers(in: bare) else { continue }
            ids[.date(numbers.sorted()), default: []].append(id)
            for part in Self.parts(of: numbers) { ids[.partOfDate(part), default: []].append(id) }
        }
    }

    package var isEmpty: Bool { ids.isEmpty }

    /// A known ID that differs from this one only as a spreadsheet would change it.
    package func first(like id: String) -> String? {
        guard !isEmpty else { return nil }
        let id = Self.bare(id)
        if let same = ids[Self.textKey(of: id)]?.first { return same }
        if let key = Self.longNumberKey(of: id), id.dropFirst(Self.keptDigits).allSatisfy({ $0 == "0" }) {
            return ids[key]?.first
        }
        guard let numbers = Self.dateNumbers(in: id) else { return nil }
        let keys = [Key.date(numbers.sorted()), .partOfDate(numbers.sorted())] + Self.parts(of: numbers).map(Key.date)
        // Two ids in one format are two dates, such as 2026-05-06 and 2026-06-05.
        return keys.lazy.flatMap { ids[$0] ?? [] }.first { Self.format(of: Self.bare($0)) != Self.format(of: id) }
    }

    /// Without what people and exports put around an id. A mark before a quoted cell keeps its quotation marks.
    static func bare(_ id: String) -> String {
        let text = String(id.trimmed.filter { $0 != "\"" }.drop { "='".contains($0) }).comment.rest
        return String(text.drop { "='".contains($0) })
    }

    /// Without case, invisible characters, unusual spaces, leading zeros, and what a number loses at its end.
    private static func textKey(of id: String) -> Key {
        let seen = id.trimmed.unicodeScalars.map { $0.properties.isWhitespace ? " " : $0 }.filter(\.isVisible)
        let text = Substring(String(String.UnicodeScalarView(seen)).lowercased()).drop { "+'".contains($0) }
        let runs = CellDate.runs(of: text)
        if runs.count == 3, runs[0].isNumeral, runs[2].isNumeral, runs[1] == "." || runs[1] == "," {
            let fraction = runs[2].dropLast(runs[2].reversed().prefix { $0 == "0" }.count)
            return .text(String(runs[0].drop { $0 == "0" }) + (fraction.isEmpty ? "" : ".\(fraction)"))
        }
        if text.isNumeral { return .text(String(text.drop { $0 == "0" })) }
        return .text(runs.map { $0.isNumeral ? $0.drop { $0 == "0" } + "#" : $0 }.joined())
    }

    /// The last digit that a spreadsheet keeps can be rounded, and the rest become zeros.
    private static func longNumberKey(of id: String) -> Key? {
        let digits = id.drop { $0 == "0" }
        return digits.isNumeral && digits.count > keptDigits
            ? .longNumber(String(digits.prefix(keptDigits - 1)), digits.count) : nil
    }

    /// nil unless it has two or three numbers or months, and nothing else but separators.
    private static func dateNumbers(in id: String) -> [Int]? {
        var text = CellDate.day(ofSerial: id) ?? id.lowercased()
        if let time = [" 00:00:00", " 00:00", " 0:00"].first(where: text.hasSuffix) { text.removeLast(time.count) }
        var numbers: [Int] = []
        for run in CellDate.runs(of: text[...]) where !run.allSatisfy({ " -./,".contains($0) }) {
            guard let number = CellDate.month(named: run) ?? (run.isNumeral && run.count <= 4 ? Int(run) : nil),
                number < 100 || (1900..<2100).contains(number)
            else { return nil }
            numbers.append(number % 100)
        }
        return (2...3).contains(numbers.count) ? numbers : nil
    }

    /// A spreadsheet completes two numbers with the day 1, or with a year at either end.
    private static func parts(of numbers: [Int]) -> [[Int]] {
        guard numbers.count == 3 else { return [] }
        return numbers.indices.filter { numbers[$0] == 1 || $0 != 1 && numbers[$0] > 12 }.map { place in
            (numbers[..<place] + numbers[(place + 1)...]).sorted()
        }
    }

    private static func format(of id: String) -> String {
        CellDate.runs(of: id[...]).map {
            $0.isNumeral ? ($0.count > 2 ? "N" : "n") : $0.allSatisfy(\.isLetter) ? "m" : $0
        }
        .joined()
    }
}

extension Substring {
    fileprivate var isNumeral: Bool { !isEmpty && allSatisfy { $0.isASCII && $0.isNumber } }
}

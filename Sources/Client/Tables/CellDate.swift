// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A date in a cell, in any of the forms in which spreadsheets save it.
package struct CellDate {
    /// In English and German. Their first three letters are enough.
    private static let months = [
        ["january", "januar"], ["february", "februar"], ["march", "märz", "mrz"], ["april"], ["may", "mai"],
        ["june", "juni"], ["july", "juli"], ["august"], ["september"], ["october", "oktober"], ["november"],
        ["december", "dezember"],
    ]
    /// The days since 1900 that a date cell shows as a number, for the years 1982 to 2064.
    private static let serialDays = 30_000...60_000
    private static let timeWords: Set<Substring> = ["t", "z", "am", "pm", "utc", "gmt"]
    /// The earliest time zone is this far ahead of UTC.
    private static let zoneMilliseconds: Int64 = 14 * 3_600_000

    /// The days that it can mean, as year, month and day. Years have two digits. `5/6/2026` has two readings.
    private let readings: [[Int]]
    /// The hour, the minute and perhaps the second; empty without a time.
    private let time: [Int]

    /// A month counts as its first day, which is what a spreadsheet makes of it.
    package init?(_ cell: String) {
        guard cell.utf8.count <= 40 else { return nil }
        var runs = Self.runs(of: Self.day(ofSerial: cell).map { $0[...] } ?? cell.lowercased()[...])
        if let colon = runs.firstIndex(of: ":"), colon > 0 {
            time = Self.time(in: runs[(colon - 1)...])
            runs = runs[..<(colon - 1)].filter { $0 != "t" }
        } else {
            time = []
        }
        let parts = runs.filter { run in !run.allSatisfy { " -./,".contains($0) } }
        readings = Self.readings(of: parts, hasPoints: runs.contains(".") || runs.contains(","))
            .filter { (1...12).contains($0[1]) && (1...31).contains($0[2]) }
        guard !readings.isEmpty else { return nil }
    }

    /// Only for a cell that can be nothing but one day. `46326` and `1,012.00` could be amounts.
    init?(exactly cell: String) {
        guard cell.utf8.count <= 40 else { return nil }
        let runs = Self.runs(of: cell.lowercased()[...])
        let words = runs.filter { $0.allSatisfy(\.isLetter) && !Self.timeWords.contains($0) }
        let numbers = runs.filter { $0.allSatisfy(\.isDigit) }
        guard words.allSatisfy({ Self.month(named: $0) != nil }), numbers.count + words.count >= 3 else { return nil }
        guard !words.isEmpty || numbers[1].count <= 2 && !runs.prefix(4).contains(",") else { return nil }
        self.init(cell)
    }

    /// Also reads a count of seconds or milliseconds since 1970, which only a heading can tell from another number.
    init?(exactlyOrCount cell: String) {
        guard [10, 13].contains(cell.utf8.count), let count = Int64(cell) else {
            self.init(exactly: cell)
            return
        }
        self.init(Moment(milliseconds: cell.utf8.count == 10 ? count * 1000 : count).rfc3339)
    }

    /// Whether each day that it can mean has begun somewhere. The years from 70 on are those before 2000.
    func isPast(at now: Moment) -> Bool {
        guard let today = CellDate(Moment(milliseconds: now.milliseconds + Self.zoneMilliseconds).rfc3339) else {
            return false
        }
        return readings.allSatisfy { $0[0] >= 70 || !today.readings[0].lexicographicallyPrecedes($0) }
    }

    private static func time(in runs: ArraySlice<Substring>) -> [Int] {
        var time = Array(runs.prefix { $0 == ":" || Int($0) != nil }.compactMap { Int($0) }.prefix(3))
        if !time.isEmpty, runs.last == "am" || runs.last == "pm" {
            time[0] = time[0] % 12 + (runs.last == "pm" ? 12 : 0)
        }
        return time
    }

    private static func readings(of parts: [Substring], hasPoints: Bool) -> [[Int]] {
        let numbers = parts.compactMap { Int($0) }
        let months = parts.compactMap { Self.month(named: $0) }
        guard numbers.count + months.count == parts.count,
            numbers.allSatisfy({ $0 < 100 || (1900..<2100).contains($0) }), let first = numbers.first
        else { return [] }
        let (short, startsWithYear) = (numbers.map { $0 % 100 }, first >= 100)
        switch (months.count, numbers.count) {
        case (1, 1): return [[short[0], months[0], 1]]
        case (1, 2): return [startsWithYear ? [short[0], months[0], short[1]] : [short[1], months[0], short[0]]]
        case (0, 2) where !hasPoints && startsWithYear: return [[short[0], short[1], 1]]
        case (0, 2) where !hasPoints && numbers[1] >= 100: return [[short[1], short[0], 1]]
        case (0, 3) where startsWithYear: return [short]
        case (0, 3):
            let (dayFirst, monthFirst) = ([short[2], short[1], short[0]], [short[2], short[0], short[1]])
            return hasPoints || dayFirst == monthFirst ? [dayFirst] : [dayFirst, monthFirst]
        default: return []
        }
    }

    /// Unknown if that depends on whether the day or the month comes first.
    package func compared(with other: CellDate) -> CellMatch {
        guard zip(time, other.time).allSatisfy({ $0 == $1 }) else { return .different }
        // Two dates in one form have their day in the same place.
        if readings.count == other.readings.count { return readings == other.readings ? .same : .different }
        return readings.contains { other.readings.contains($0) } ? .unknown : .different
    }

    /// Whether each day that it can mean is later.
    package func follows(_ other: CellDate) -> Bool {
        readings.allSatisfy { other.readings[0].lexicographicallyPrecedes($0) }
    }

    /// Such as `2026-10-31` for `46326`.
    package static func day(ofSerial text: String) -> String? {
        guard let days = Int(text), serialDays.contains(days) else { return nil }
        return String(Moment(milliseconds: Int64(days - 25_569) * 86_400_000).rfc3339.prefix(10))
    }

    /// From 1, for a name in lower case.
    package static func month(named name: Substring) -> Int? {
        guard name.count >= 3 else { return nil }
        return months.firstIndex { $0.contains { $0.hasPrefix(name) } }.map { $0 + 1 }
    }

    /// Splits a text where digits, letters and other characters meet.
    package static func runs(of text: Substring) -> [Substring] {
        func kind(_ character: Character) -> Int {
            character.isASCII && character.isNumber ? 0 : character.isLetter ? 1 : 2
        }
        var (runs, rest) = ([Substring](), text)
        while let first = rest.first {
            runs.append(rest.prefix { kind($0) == kind(first) })
            rest = rest.dropFirst(runs[runs.count - 1].count)
        }
        return runs
    }
}

/// How a cell compares with the one that the journal remembers.
package enum CellMatch {
    case same, different, unknown
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A date in a cell, in any of the forms in which spreadsheets save it.
struct CellDate {
    /// The days that it can mean, as year, month and day. Years have two digits. `5/6/2026` has two readings.
    private let readings: [[Int]]
    /// The hour, the minute and perhaps the second; empty without a time.
    private let time: [Int]

    /// A month counts as its first day, which is what a spreadsheet makes of it.
    init?(_ cell: String) {
        guard cell.utf8.count <= 40 else { return nil }
        var runs = SimilarIDs.runs(of: SimilarIDs.day(ofSerial: cell).map { $0[...] } ?? cell.lowercased()[...])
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

    private static func time(in runs: ArraySlice<Substring>) -> [Int] {
        var time = Array(runs.prefix { $0 == ":" || Int($0) != nil }.compactMap { Int($0) }.prefix(3))
        if !time.isEmpty, runs.last == "am" || runs.last == "pm" {
            time[0] = time[0] % 12 + (runs.last == "pm" ? 12 : 0)
        }
        return time
    }

    private static func readings(of parts: [Substring], hasPoints: Bool) -> [[Int]] {
        let numbers = parts.compactMap { Int($0) }
        let months = parts.compactMap { SimilarIDs.month(named: $0) }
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
    func compared(with other: CellDate) -> CellMatch {
        guard zip(time, other.time).allSatisfy({ $0 == $1 }) else { return .different }
        // Two dates in one form have their day in the same place.
        if readings.count == other.readings.count { return readings == other.readings ? .same : .different }
        return readings.contains { other.readings.contains($0) } ? .unknown : .different
    }

    /// Whether it can mean a later day.
    func mayFollow(_ other: CellDate) -> Bool {
        readings.contains { other.readings[0].lexicographicallyPrecedes($0) }
    }
}

/// How a cell compares with the one that the journal remembers.
enum CellMatch {
    case same, different, unknown
}

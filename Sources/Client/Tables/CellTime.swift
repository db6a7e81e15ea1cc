// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// A date, perhaps with a time of day, as a database or a spreadsheet writes it.
struct CellTime {
    private static let months = "january february march april may june july august september october november december"
        .split(separator: " ")
    private static let fillers: Set<String> = ["t", "z", "am", "pm", "utc", "gmt", "at", "st", "nd", "rd", "th"]
    /// The earliest time zone is this far ahead of UTC.
    private static let zoneMilliseconds: Int64 = 14 * 3_600_000

    /// Such as 20270201. Of the two readings of `01/02/2027`, it is the later one.
    private let day: Int

    /// nil if the cell has anything else.
    init?(_ cell: String) {
        guard (6...40).contains(cell.utf8.count) else { return nil }
        let words = cell.lowercased().split { !$0.isLetter }.filter { !Self.fillers.contains(String($0)) }
        let numbers = cell.split { !$0.isDigit }.prefix(3).compactMap { Int($0) }
        let readings: [[Int]]
        if words.isEmpty, numbers.count == 3, Self.hasDateMarks(cell) {
            let (first, second, third) = (numbers[0], numbers[1], numbers[2])
            readings = first > 31 ? [numbers] : [[third, first, second], [third, second, first]]
        } else if words.count == 1, words[0].count > 2, numbers.count > 1,
            let month = Self.months.firstIndex(where: { $0.hasPrefix(words[0]) })
        {
            readings = [[numbers[1], month + 1, numbers[0]]]
        } else {
            return nil
        }
        let days = readings.compactMap { reading -> Int? in
            let year = reading[0] < 70 ? reading[0] + 2000 : reading[0]
            let isDay = (1900...2200).contains(year) && (1...12).contains(reading[1]) && (1...31).contains(reading[2])
            return isDay ? year * 10_000 + reading[1] * 100 + reading[2] : nil
        }
        guard let latest = days.max() else { return nil }
        day = latest
    }

    /// `1,012.00` has three numbers too.
    private static func hasDateMarks(_ cell: String) -> Bool {
        let groups = cell.split { !$0.isDigit }
        let marks = String(cell.filter { !$0.isDigit }.prefix(2))
        return ["--", "//", ".."].contains(marks) && groups[1].count <= 2 && groups[2].count != 3
    }

    /// Also reads a count of seconds or milliseconds since 1970, which only a heading can tell from another number.
    init?(orCount cell: String) {
        guard [10, 13].contains(cell.utf8.count), let count = Int64(cell) else {
            self.init(cell)
            return
        }
        self.init(Moment(milliseconds: cell.utf8.count == 10 ? count * 1000 : count).rfc3339)
    }

    /// Whether its day has begun somewhere.
    func isPast(at now: Moment) -> Bool {
        let today = CellTime(Moment(milliseconds: now.milliseconds + Self.zoneMilliseconds).rfc3339)
        return today.map { day <= $0.day } ?? false
    }
}

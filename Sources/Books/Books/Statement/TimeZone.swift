// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
import TextFormats

/// A zone of the system's time zone database (RFC 9636). The C library can use one only by changing the environment.
package struct TimeZone: Sendable {
    /// From this second on, clocks are this many seconds ahead of UTC.
    private typealias Change = (time: Int64, offset: Int64)

    /// Needs no database.
    package static let utc = TimeZone(name: "UTC", changes: [(.min, 0)])
    static let day: Int64 = 86_400_000
    private static let headerBytes = 44
    /// A file's rule for the future is applied up to this year.
    private static let lastYear = 2200

    let name: String
    private let changes: [Change]

    private init(name: String, changes: [Change]) {
        self.name = name
        self.changes = changes
    }

    /// nil unless the database has this name, such as `Europe/Berlin`.
    package init?(named name: String) {
        guard name != Self.utc.name else {
            self = .utc
            return
        }
        guard !name.contains("."), let file = try? [UInt8](file: "/usr/share/zoneinfo/\(name)"),
            let changes = Self.changes(in: file)
        else { return nil }
        self.init(name: name, changes: changes)
    }

    /// What the zone's clocks show at a time. Both are in milliseconds since 1970.
    func clock(at time: Int64) -> Int64 {
        var (low, high) = (0, changes.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if changes[middle].time <= time / 1000 { low = middle } else { high = middle }
        }
        return time + changes[low].offset * 1000
    }

    /// When a date begins in this zone, even if its midnight is skipped or repeated.
    ///
    /// - Parameter midnight: when that date begins in UTC.
    package func start(ofDate midnight: Int64) -> Int64 {
        let candidates = [midnight - Self.day, midnight + Self.day].map { midnight - (clock(at: $0) - $0) }
        return candidates.filter { clock(at: $0) >= midnight }.min() ?? candidates[0]
    }

    /// Such as `2027-01-31 23:59:59`.
    func text(_ time: Int64) -> String { String(Moment(milliseconds: max(0, clock(at: time))).text.dropLast(4)) }

    // MARK: The file

    private static func changes(in file: [UInt8]) -> [Change]? {
        func number(at place: Int, bytes: Int) -> UInt64 {
            file.dropFirst(place).prefix(bytes).reduce(0) { $0 << 8 | UInt64($1) }
        }
        func counts(at header: Int) -> [Int] { (0..<6).map { Int(number(at: header + 20 + 4 * $0, bytes: 4)) } }
        // The first block has 32-bit times, and is skipped.
        let header = headerBytes + zip(counts(at: 0), [1, 1, 8, 5, 6, 1]).map { $0 * $1 }.reduce(0, +)
        let (count, times) = (counts(at: header)[3], header + headerBytes)
        guard file.dropFirst(header).starts(with: "TZif".utf8), times + 9 * count < file.count else { return nil }
        func offset(ofType type: UInt8) -> Int64 {
            Int64(Int32(truncatingIfNeeded: number(at: times + 9 * count + 6 * Int(type), bytes: 4)))
        }
        var changes: [Change] = [(.min, offset(ofType: 0))]
        for index in 0..<count {
            let time = Int64(bitPattern: number(at: times + 8 * index, bytes: 8))
            changes.append((time, offset(ofType: file[times + 8 * count + index])))
        }
        let footer = file.dropLast().reversed().prefix { $0 != UInt8(ascii: "\n") }.reversed()
        guard let yearly = Self.changes(byRule: String(decoding: footer, as: UTF8.self)) else { return nil }
        return changes + yearly.filter { $0.time > changes[count].time }
    }

    /// Reads a rule such as `CET-1CEST,M3.5.0,M10.5.0/3`, whose offsets count westward.
    private static func changes(byRule rule: String) -> [Change]? {
        let parts = rule.split(separator: ",")
        guard parts.count == 3 else { return [] }
        let withoutQuotedNames = parts[0].split(separator: ">").map { $0.prefix { $0 != "<" } }
        let offsets = withoutQuotedNames.flatMap { $0.split(whereSeparator: \.isLetter) }.map { -seconds(in: $0) }
        guard let standard = offsets.first else { return nil }
        let summer = offsets.count > 1 ? offsets[1] : standard + 3600
        var changes: [Change] = []
        for year in 1970...lastYear {
            guard let start = clock(of: parts[1], in: year), let end = clock(of: parts[2], in: year) else { return nil }
            changes += [(start - standard, summer), (end - summer, standard)]
        }
        return changes.sorted { $0.time < $1.time }
    }

    /// Reads `Mmonth.week.weekday/time`, in which week 5 is the last, as seconds since 1970.
    private static func clock(of rule: Substring, in year: Int) -> Int64? {
        let parts = rule.dropFirst().split(separator: "/")
        let numbers = (parts.first ?? "").split(separator: ".").compactMap { UInt8($0).map(Int64.init) }
        guard numbers.count == 3 else { return nil }
        let month = "\(year)-\("\(100 + numbers[0])".dropFirst())"
        guard let first = Moment(dayOrTime: "\(month)-01").map({ $0.milliseconds / day }) else { return nil }
        let firstWeekday = (first + 4) % 7
        var date = first + (numbers[2] + 7 - firstWeekday) % 7 + 7 * (numbers[1] - 1)
        if !Moment(milliseconds: date * day).text.hasPrefix(month) { date -= 7 }
        return date * 86_400 + (parts.count > 1 ? seconds(in: parts[1]) : 7200)
    }

    private static func seconds(in text: Substring) -> Int64 {
        let parts = text.split(separator: ":").compactMap { Int16($0).map { abs(Int64($0)) } }
        let sum: Int64 = zip(parts, [3600, 60, 1]).reduce(0) { $0 + $1.0 * $1.1 }
        return text.hasPrefix("-") ? -sum : sum
    }
}

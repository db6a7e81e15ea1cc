// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// A moment in UTC, formatted for people and documents.
package struct Moment: Equatable, Sendable {
    /// Counted from 1970.
    package let milliseconds: Int64

    /// Creates a moment from the milliseconds since 1970.
    package init(milliseconds: Int64) {
        self.milliseconds = milliseconds
    }

    /// The current time by the system's clock.
    package static var now: Moment {
        var time = timespec()
        // The structure belongs to this function, and the call cannot fail for this clock.
        _ = unsafe clock_gettime(CLOCK_REALTIME, &time)
        return Moment(milliseconds: Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000)
    }
}

// MARK: Writing

extension Moment {
    /// The years that fit in four digits, 0 to 9999; a moment outside is written as the nearest one inside.
    private static let writable: ClosedRange<Int64> = -62_167_219_200_000...253_402_300_799_999

    /// RFC 3339 with milliseconds, such as `2026-11-21T11:48:00.123Z`.
    package var rfc3339: String {
        var text: [UInt8] = []
        appendRFC3339(to: &text)
        return String(decoding: text, as: UTF8.self)
    }

    /// Appends ``rfc3339`` to a line.
    package func appendRFC3339(to line: inout [UInt8]) {
        let civil = CivilTime(self)
        civil.appendDate(to: &line, then: "T")
        civil.appendTime(to: &line, then: ".")
        line.append(civil.millisecond, digits: 3, then: "Z")
    }

    /// RFC 9110's IMF-fixdate, such as `Sun, 06 Nov 1994 08:49:37 GMT`.
    package var httpDate: String {
        let civil = CivilTime(self)
        let weekday = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"][((civil.dayNumber % 7) + 7) % 7]
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        var text = Array("\(weekday), ".utf8)
        text.append(civil.day, digits: 2, then: " ")
        text.append(contentsOf: "\(months[civil.month - 1]) ".utf8)
        text.append(civil.year, digits: 4, then: " ")
        civil.appendTime(to: &text, then: " ")
        return String(decoding: text, as: UTF8.self) + "GMT"
    }

    /// With seconds, such as `2025-11-21 12:04:05 UTC`; before 1970 and after 9999 the milliseconds.
    package var text: String {
        guard (0...Self.writable.upperBound).contains(milliseconds) else { return "\(milliseconds) ms since 1970" }
        var text: [UInt8] = []
        let civil = CivilTime(self)
        civil.appendDate(to: &text, then: " ")
        civil.appendTime(to: &text, then: " ")
        return String(decoding: text, as: UTF8.self) + "UTC"
    }

    fileprivate var nearestWritable: Int64 {
        min(max(milliseconds, Self.writable.lowerBound), Self.writable.upperBound)
    }
}

/// A moment in the years 0 to 9999, in the Gregorian calendar and UTC.
struct CivilTime {
    /// Counted from 1970-01-01.
    let dayNumber: Int
    let (year, month, day): (Int, Int, Int)
    /// Counted from the start of the day.
    let second: Int
    let millisecond: Int

    init(_ moment: Moment) {
        let (seconds, millisecond) = Int(moment.nearestWritable).floored(by: 1000)
        self.millisecond = millisecond
        (dayNumber, second) = seconds.floored(by: 86_400)
        (year, month, day) = Self.date(ofDay: dayNumber)
    }

    /// The date of a day counted from 1970-01-01, calculated in eras of 400 years that begin in March.
    static func date(ofDay day: Int) -> (year: Int, month: Int, day: Int) {
        let (era, dayOfEra) = (day + 719_468).floored(by: 146_097)
        let yearOfEra = (dayOfEra - dayOfEra / 1460 + dayOfEra / 36_524 - dayOfEra / 146_096) / 365
        let dayOfYear = dayOfEra - (365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100)
        let monthFromMarch = (5 * dayOfYear + 2) / 153
        let month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9
        let dayOfMonth = dayOfYear - (153 * monthFromMarch + 2) / 5 + 1
        return (yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, dayOfMonth)
    }

    func appendDate(to text: inout [UInt8], then sign: Unicode.Scalar) {
        text.append(year, digits: 4, then: "-")
        text.append(month, digits: 2, then: "-")
        text.append(day, digits: 2, then: sign)
    }

    func appendTime(to text: inout [UInt8], then sign: Unicode.Scalar) {
        text.append(second / 3600, digits: 2, then: ":")
        text.append(second / 60 % 60, digits: 2, then: ":")
        text.append(second % 60, digits: 2, then: sign)
    }
}

extension Int {
    /// The quotient, rounded down, and the non-negative remainder.
    fileprivate func floored(by divisor: Int) -> (quotient: Int, remainder: Int) {
        let (quotient, remainder) = quotientAndRemainder(dividingBy: divisor)
        return remainder < 0 ? (quotient - 1, remainder + divisor) : (quotient, remainder)
    }
}

extension [UInt8] {
    /// Appends a number padded with zeros to this many digits, followed by a character.
    fileprivate mutating func append(_ number: Int, digits: Int, then sign: Unicode.Scalar) {
        var divisor = 1
        for _ in 1..<digits { divisor *= 10 }
        while divisor > 0 {
            append(UInt8(ascii: "0") + UInt8(number / divisor % 10))
            divisor /= 10
        }
        append(UInt8(ascii: sign))
    }
}

extension Moment {
    /// Reads a time in RFC 3339, or a day such as `2027-06-30`, which stands for its start.
    package init?(dayOrTime text: String) {
        guard let moment = Moment(text) ?? Moment("\(text)T00:00:00Z") else { return nil }
        self = moment
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension Moment {
    /// Reads RFC 3339 for the years 1970 to 9999, such as `2025-11-21T12:04:05Z`, with an optional fraction and offset,
    /// or whole seconds since 1970.
    package init?(_ text: String) {
        let bytes = Array(text.utf8)
        if let seconds = Self.number(bytes[...]) {
            guard bytes.count <= 12 else { return nil }
            self.init(milliseconds: Int64(seconds) * 1000)
        } else {
            self.init(rfc3339: bytes)
        }
    }

    private init?(rfc3339 bytes: [UInt8]) {
        guard bytes.count >= 20, bytes[4] == UInt8(ascii: "-"), bytes[7] == UInt8(ascii: "-"),
            "Tt ".utf8.contains(bytes[10]), bytes[13] == UInt8(ascii: ":"), bytes[16] == UInt8(ascii: ":"),
            let year = Self.number(bytes[0..<4]), let month = Self.number(bytes[5..<7]),
            let day = Self.number(bytes[8..<10]), let hour = Self.number(bytes[11..<13]),
            let minute = Self.number(bytes[14..<16]), let second = Self.number(bytes[17..<19]),
            let days = Self.days(year, month, day), hour < 24, minute < 60, second < 60,
            let (fraction, offset) = Self.rest(bytes[19...])
        else { return nil }
        let minutes = days * 1440 + hour * 60 + minute - offset
        guard minutes >= 0 else { return nil }
        self.init(milliseconds: Int64(minutes * 60 + second) * 1000 + Int64(fraction))
    }

    /// Days since 1970-01-01; nil if the date does not exist.
    private static func days(_ year: Int, _ month: Int, _ day: Int) -> Int? {
        guard year >= 1970, (1...12).contains(month), (1...31).contains(day) else { return nil }
        let shifted = month <= 2 ? year - 1 : year
        let dayOfYear = (153 * (month > 2 ? month - 3 : month + 9) + 2) / 5 + day - 1
        let days = shifted * 365 + shifted / 4 - shifted / 100 + shifted / 400 + dayOfYear - 719_468
        // The 31st of a month with 30 days would be a day in the next month.
        return CivilTime.date(ofDay: days) == (year, month, day) ? days : nil
    }

    /// The part after the seconds: milliseconds, and the minutes by which the clock is ahead of UTC.
    private static func rest(_ bytes: ArraySlice<UInt8>) -> (fraction: Int, offset: Int)? {
        var rest = bytes
        var fraction = 0
        if rest.first == UInt8(ascii: ".") {
            let digits = rest.dropFirst().prefix { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }
            guard (1...9).contains(digits.count) else { return nil }
            fraction = number((Array(digits) + [0x30, 0x30]).prefix(3)) ?? 0
            rest = rest.dropFirst(1 + digits.count)
        }
        guard let sign = rest.popFirst() else { return nil }
        if "Zz".utf8.contains(sign) { return rest.isEmpty ? (fraction, 0) : nil }
        guard "+-".utf8.contains(sign), rest.count == 5, rest.dropFirst(2).first == UInt8(ascii: ":"),
            let hours = number(rest.prefix(2)), let minutes = number(rest.suffix(2)), hours < 24, minutes < 60
        else { return nil }
        return (fraction, (hours * 60 + minutes) * (sign == UInt8(ascii: "-") ? -1 : 1))
    }

    /// Accepts only digits.
    private static func number(_ digits: ArraySlice<UInt8>) -> Int? {
        guard (1...15).contains(digits.count) else { return nil }
        return digits.reduce(0) { value, digit in
            guard let value, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(digit) else { return nil }
            return value * 10 + Int(digit - UInt8(ascii: "0"))
        }
    }
}

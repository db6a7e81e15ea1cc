// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing
import TextFormats

@Suite("moments in time")
struct MomentTests {
    @Test(
        "a moment is read from an RFC 3339 time or from seconds since 1970",
        arguments: [
            ("1970-01-01T00:00:00Z", 0), ("0", 0), ("1706120065", 1_706_120_065_000),
            ("2024-01-24T18:14:25Z", 1_706_120_065_000), ("2024-01-24t18:14:25z", 1_706_120_065_000),
            ("2024-01-24T19:14:25+01:00", 1_706_120_065_000), ("2024-01-24T12:44:25-05:30", 1_706_120_065_000),
            ("2024-01-24T18:14:25.6Z", 1_706_120_065_600), ("2024-01-24T18:14:25.635999999Z", 1_706_120_065_635),
            ("2024-02-29T00:00:00Z", 1_709_164_800_000), ("2000-02-29T23:59:59Z", 951_868_799_000),
            ("9999-12-31T23:59:59Z", 253_402_300_799_000), ("999999999999", 999_999_999_999_000),
        ] as [(String, Int64)]
    )
    func reads(text: String, milliseconds: Int64) {
        #expect(Moment(text) == Moment(milliseconds: milliseconds))
    }

    @Test(
        "any other text, or a time before 1970, is refused",
        arguments: [
            "", "now", "-1", "1.5", "1000000000000", "2024-01-24", "2024-01-24T18:14:25", "2024-13-01T00:00:00Z",
            "2024-00-01T00:00:00Z", "2023-02-29T00:00:00Z", "1900-02-29T00:00:00Z", "2024-04-31T00:00:00Z",
            "2024-01-24T24:00:00Z", "2024-01-24T18:60:00Z", "2024-01-24T18:14:60Z", "2024-01-24T18:14:25.Z",
            "2024-01-24T18:14:25.1234567890Z", "2024-01-24T18:14:25+0100", "2024-01-24T18:14:25+24:00",
            "2024-01-24T18:14:25Zx", "2024-01-24T18:14:25+01:60", "1969-12-31T23:59:59Z", "1970-01-01T00:30:00+01:00",
            "+024-01-24T18:14:25Z", "２０２４-01-24T18:14:25Z",
        ]
    )
    func refuses(text: String) {
        #expect(Moment(text) == nil)
    }

    @Test(
        "a moment is shown to the second, or in milliseconds outside the years 1970 to 9999",
        arguments: [
            (0, "1970-01-01 00:00:00 UTC"), (1_706_120_065_635, "2024-01-24 18:14:25 UTC"),
            (951_782_400_000, "2000-02-29 00:00:00 UTC"), (253_402_300_799_999, "9999-12-31 23:59:59 UTC"),
            (253_402_300_800_000, "253402300800000 ms since 1970"), (-1, "-1 ms since 1970"),
            (.max, "9223372036854775807 ms since 1970"),
        ] as [(Int64, String)]
    )
    func shown(milliseconds: Int64, text: String) {
        #expect(Moment(milliseconds: milliseconds).text == text)
    }

    @Test(
        "a moment is written in RFC 3339, in UTC with milliseconds",
        arguments: [
            (0, "1970-01-01T00:00:00.000Z"), (1, "1970-01-01T00:00:00.001Z"), (-1, "1969-12-31T23:59:59.999Z"),
            (951_782_399_999, "2000-02-28T23:59:59.999Z"), (951_782_400_000, "2000-02-29T00:00:00.000Z"),
            (951_868_800_005, "2000-03-01T00:00:00.005Z"), (1_709_251_200_000, "2024-03-01T00:00:00.000Z"),
            (1_735_689_599_999, "2024-12-31T23:59:59.999Z"), (2_147_483_648_000, "2038-01-19T03:14:08.000Z"),
            (4_107_542_400_000, "2100-03-01T00:00:00.000Z"), (13_574_563_200_050, "2400-02-29T00:00:00.050Z"),
            (253_402_300_799_999, "9999-12-31T23:59:59.999Z"), (-62_135_596_800_000, "0001-01-01T00:00:00.000Z"),
            (.max, "9999-12-31T23:59:59.999Z"), (.min, "0000-01-01T00:00:00.000Z"),
        ] as [(Int64, String)])
    func rfc3339(milliseconds: Int64, text: String) {
        #expect(Moment(milliseconds: milliseconds).rfc3339 == text)
    }

    @Test(
        "a moment is written as an HTTP date",
        arguments: [
            (0, "Thu, 01 Jan 1970 00:00:00 GMT"), (-1, "Wed, 31 Dec 1969 23:59:59 GMT"),
            // The example in RFC 9110.
            (784_111_777_000, "Sun, 06 Nov 1994 08:49:37 GMT"), (951_782_400_000, "Tue, 29 Feb 2000 00:00:00 GMT"),
            (1_709_251_199_000, "Thu, 29 Feb 2024 23:59:59 GMT"), (4_107_542_400_000, "Mon, 01 Mar 2100 00:00:00 GMT"),
        ] as [(Int64, String)])
    func httpDate(milliseconds: Int64, text: String) {
        #expect(Moment(milliseconds: milliseconds).httpDate == text)
    }

    @Test("dates match Foundation's on every day of 600 years, and are read back from 1970 on")
    func everyDayOfFoundation() {
        let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
        for day in -25_567..<193_600 {
            let moment = Moment(milliseconds: Int64(day) * 86_400_000)
            let expected = Date(timeIntervalSince1970: TimeInterval(day * 86_400)).formatted(style)
            if moment.rfc3339 != expected { Issue.record("day \(day) is \(expected)") }
            if day >= 0, Moment(expected) != moment { Issue.record("\(expected) is read as another day") }
        }
    }

    @Test("the current moment is the time of the system clock")
    func now() {
        let before = Int64(Date().timeIntervalSince1970 * 1000)
        let now = Moment.now.milliseconds
        #expect((before...Int64(Date().timeIntervalSince1970 * 1000)).contains(now))
    }
}

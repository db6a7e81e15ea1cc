// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import Books

struct TimeZoneTests {
    @Test(
        "a date begins at its first local moment",
        arguments: [
            ("UTC", "2027-02-01", "2027-02-01 00:00"), ("Europe/Berlin", "2024-04-01", "2024-03-31 22:00"),
            ("Asia/Kathmandu", "2024-02-01", "2024-01-31 18:15"),
            // Midnight was skipped, and midnight was repeated.
            ("America/Asuncion", "2023-10-01", "2023-10-01 04:00"),
            ("America/Havana", "2020-11-01", "2020-11-01 04:00"),
            // Only the rule at the end of a zone's file covers these years.
            ("Europe/Berlin", "2040-03-26", "2040-03-25 22:00"),
            ("Australia/Lord_Howe", "2040-01-01", "2039-12-31 13:00"),
        ])
    func startOfDate(name: String, date: String, start: String) async {
        // A process has one zone.
        await #expect(processExitsWith: .success) {
            [name = name as String, date = date as String, start = start as String] in
            let (zone, midnight) = (try #require(TimeZone.select(name)), try #require(Moment(dayOrTime: date)))
            #expect(Moment(milliseconds: zone.start(ofDate: midnight.milliseconds)).text == "\(start):00 UTC")
        }
    }

    @Test("an unknown zone is refused", arguments: ["", "Berlin", "Europe", "leapseconds", "../zoneinfo/UTC"])
    func unknown(name: String) { #expect(TimeZone.select(name) == nil) }
}

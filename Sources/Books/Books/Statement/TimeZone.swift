// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Session
import TextFormats

/// A zone of the system's time zone database. The C library knows one zone for each process, so a command can use only
/// one beside UTC.
package struct TimeZone: Sendable {
    /// Needs no database.
    package static let utc = TimeZone(name: "UTC")
    static let day: Int64 = 86_400_000

    let name: String

    private init(name: String) { self.name = name }

    /// Makes a zone such as `Europe/Berlin` the one of this process. The first call changes the environment, so it must
    /// come before other threads start.
    ///
    /// - Returns: nil unless the database has the name.
    package static func select(_ name: String) -> TimeZone? {
        guard name != utc.name else { return utc }
        let path = "/usr/share/zoneinfo/\(name)"
        // The C library would silently use UTC for any other file.
        guard !name.contains("."), (try? [UInt8](file: path))?.starts(with: "TZif".utf8) == true else { return nil }
        // The texts are copied.
        if unsafe getenv("TZ").map({ unsafe String(cString: $0) }) != path { unsafe setenv("TZ", path, 1) }
        tzset()
        return TimeZone(name: name)
    }

    /// What the zone's clocks show at a time. Both are in milliseconds since 1970.
    func clock(at time: Int64) -> Int64 {
        guard name != Self.utc.name else { return time }
        var seconds = time_t(time / 1000)
        // Both pointers are valid during the call, and only the offset is read.
        var local = unsafe tm()
        unsafe localtime_r(&seconds, &local)
        return time + Int64(unsafe local.tm_gmtoff) * 1000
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
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import TextFormats
import VerifiedLog

/// What one reading of the ``LogFollower`` has verified. It waits in memory for the ``LogCopier``, because payments
/// wait for the follower, which therefore never waits for the copy's disk.
struct SharedReading: Sendable {
    /// For all that wait. The copier fetches by itself what doesn't fit.
    static let mostBytes = 16 << 20
    /// Counted for each reading, so that those without entries are bounded too.
    private static let overheadBytes = 4096

    let start: LogPosition
    /// nil if they didn't fit.
    private(set) var entries: [AuditEntry]? = []
    private(set) var byteCount = SharedReading.overheadBytes
    /// nil if it was given up for a reason of its own.
    var end: LogReading?

    init(from start: LogPosition) { self.start = start }

    mutating func add(_ page: [AuditEntry]) {
        guard entries != nil else { return }
        for entry in page { byteCount += entry.line.count }
        if byteCount > Self.mostBytes { dropEntries() } else { entries?.append(contentsOf: page) }
    }

    fileprivate mutating func dropEntries() {
        entries = nil
        byteCount = Self.overheadBytes
    }
}

/// The readings that the copier has yet to write, the oldest first.
struct CopyBacklog: Sendable {
    /// A reading, and when it ended.
    typealias Item = (reading: SharedReading, time: Moment)

    private var items: [Item] = []
    private var byteCount = 0

    /// When it's full, only a reading without its entries remains, which tells the copier to catch up by itself.
    mutating func add(_ reading: SharedReading, at time: Moment) {
        var reading = reading
        if byteCount + reading.byteCount > SharedReading.mostBytes {
            self = CopyBacklog()
            reading.dropEntries()
        }
        items.append((reading, time))
        byteCount += reading.byteCount
    }

    mutating func takeAll() -> [Item] {
        defer { self = CopyBacklog() }
        return items
    }
}

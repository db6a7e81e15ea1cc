// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Members
import Protocol
import Session
import TextFormats
import VerifiedLog

/// Counts each verified entry once, whether it comes from a log or from its copies, and tells what only copies have.
struct CopiedEntries {
    private struct Rescued {
        let peer: String
        let firstTime: Int64
        var last: Receipt
        var lastTime: Int64
        /// The hash of the entry before the run, if a copy has its start.
        let previous: [UInt8]?
    }

    /// The numbers so far, by run.
    private var seen: [[UInt8]: RangeSet<Int>] = [:]
    /// The time of each entry that came without the one before it, by run and number.
    private var resumptions: [[UInt8]: [Int: Int64]] = [:]
    /// The hashes of the entries that another run follows.
    private var followed: Set<[UInt8]> = []
    /// The last entry of each run.
    private var ends: [[UInt8]: Receipt] = [:]
    /// What only copies have, by run.
    private var rescued: [[UInt8]: Rescued] = [:]

    /// Add the entries of all logs before those of copies.
    ///
    /// - Parameter peer: whose log the copy is of; nil for the log itself.
    /// - Returns: whether the entry is new.
    @discardableResult
    mutating func add(_ entry: AuditEntry, copiedFrom peer: String?) -> Bool {
        let (receipt, time) = (entry.receipt, entry.event.time)
        let number = Int(min(receipt.number, UInt64(Int.max - 1)))
        guard seen[receipt.run]?.contains(number) != true else { return false }
        if seen[receipt.run]?.contains(number - 1) != true { resumptions[receipt.run, default: [:]][number] = time }
        seen[receipt.run, default: RangeSet()].insert(contentsOf: number..<number + 1)
        if number == 0 { followed.insert(entry.previous) }
        if receipt.number >= ends[receipt.run]?.number ?? 0 { ends[receipt.run] = receipt }
        guard let peer else { return true }
        let previous = number == 0 ? entry.previous : nil
        var run =
            rescued[receipt.run]
            ?? Rescued(peer: peer, firstTime: time, last: receipt, lastTime: time, previous: previous)
        if receipt.number > run.last.number { (run.last, run.lastTime) = (receipt, time) }
        rescued[receipt.run] = run
        return true
    }

    /// Whether a copy has the entry before this one.
    func hasCopy(before entry: AuditEntry) -> Bool {
        guard entry.receipt.number > 0 else { return rescued.values.contains { $0.last.hash == entry.previous } }
        let before = Int(clamping: entry.receipt.number - 1)
        return hasCopy(ofRun: entry.receipt.run) && seen[entry.receipt.run]?.contains(before) == true
    }

    func contains(_ receipt: Receipt) -> Bool { seen[receipt.run]?.contains(Int(clamping: receipt.number)) == true }

    func contains(run: [UInt8]) -> Bool { seen[run] != nil }

    func hasCopy(ofRun run: [UInt8]) -> Bool { rescued[run] != nil }

    /// A sentence for each place where a copy lacks entries, or may lack them.
    ///
    /// A gap that a signed entry closes before the reader's period moves the boundary instead. Nothing closes the end
    /// of a copy: its peer may have signed long after copying stopped.
    func gaps(after logStart: inout LogStart) -> [String] {
        let knownEnds = Set(ends.values.map(\.hash) + [Receipt.noEntry])
        let since = logStart.floor
        return rescued.values.sorted { $0.lastTime < $1.lastTime }.flatMap { run -> [String] in
            let numbers = seen[run.last.run]?.ranges.map(\.self) ?? []
            let start = Moment(milliseconds: run.firstTime).text
            var gaps: [String] = []
            let beginsLate = numbers.first?.lowerBound != 0 || run.previous.map(knownEnds.contains) == false
            let times = numbers.map { resumptions[run.last.run]?[$0.lowerBound] ?? Int64.max }
            for time in times.dropFirst(beginsLate ? 0 : 1) where time < since { logStart.leaveOut(until: time) }
            if beginsLate, let time = times.first, time >= since {
                gaps.append(
                    "The copy of an audit log from \(run.peer) begins at \(start). Earlier entries are missing.")
            }
            if times.dropFirst().contains(where: { $0 >= since }) {
                gaps.append(
                    """
                    The audit log from \(run.peer) and its copies are missing entries from the enclave that was \
                    running at \(start).
                    """)
            }
            if ends[run.last.run] == run.last, !followed.contains(run.last.hash) {
                gaps.append(GatewayLogs.Copy.sentence(of: run.peer, endingAt: run.lastTime))
            }
            return gaps
        }
    }
}

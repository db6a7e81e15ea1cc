// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Members
import Protocol
import Session
import TextFormats

/// Counts each verified entry once, whether it comes from a log or from its copies, and tells what only copies have.
struct CopiedEntries {
    private struct Rescued {
        let peer: String
        let firstTime: Int64
        var last: Receipt
        var lastTime: Int64
    }

    /// The numbers so far, by run.
    private var seen: [[UInt8]: RangeSet<Int>] = [:]
    /// The hashes of the entries that another run follows.
    private var followed: Set<[UInt8]> = []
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
        seen[receipt.run, default: RangeSet()].insert(contentsOf: number..<number + 1)
        if number == 0 { followed.insert(entry.previous) }
        guard let peer else { return true }
        var run = rescued[receipt.run] ?? Rescued(peer: peer, firstTime: time, last: receipt, lastTime: time)
        if receipt.number > run.last.number { (run.last, run.lastTime) = (receipt, time) }
        rescued[receipt.run] = run
        return true
    }

    /// A sentence for each place where a copy lacks entries, or may lack them.
    var gaps: [String] {
        rescued.values.sorted { $0.lastTime < $1.lastTime }.flatMap { run -> [String] in
            let numbers = seen[run.last.run]?.ranges.map(\.self) ?? []
            var gaps: [String] = []
            if numbers.count > 1 || numbers.first?.lowerBound != 0 {
                let time = Moment(milliseconds: run.firstTime).text
                gaps.append("The copy of the log of \(run.peer) lacks entries of the run that it has from \(time).")
            }
            let isLastOfRun = numbers.last.map { UInt64($0.upperBound - 1) } == run.last.number
            if isLastOfRun, !followed.contains(run.last.hash) {
                gaps.append(GatewayLogs.Copy.sentence(of: run.peer, endingAt: run.lastTime))
            }
            return gaps
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import Protocol
package import Quorum

/// Checks that entries form unbroken chains: one for each instance, whose files are read in their order.
package struct AuditCheck {
    /// What is wrong; each completes "Line 7 …".
    package enum Flaw: String, Error {
        case changed = "was changed, or is not an entry"
        case cut = "is cut off"
        case foreign = "is not from an enclave of this quorum"
        case doubled = "repeats an earlier entry, or was moved"
        case gap = "does not follow the entry before it: entries were removed or moved"
        case noStart = "is of a run whose start is missing or damaged, so no entry of that run can be checked or shown"
    }

    private var runs: [[UInt8]: (key: QuorumPublicKey, last: Receipt)] = [:]
    /// The hash of the last entry of each run without a start. Nothing proves these entries.
    private var unstarted: [[UInt8]: [UInt8]] = [:]
    /// The hash of the line before, in this file.
    private var before: [UInt8]?
    /// After a crash, a new file can begin with the last entries of the old one.
    private var mayRepeat = false
    /// Whether the line before was no entry, so that a gap of one entry is the same flaw.
    private var isAfterFlaw = false
    /// Receipts and heads whose entries have not come yet.
    package private(set) var missing: [Receipt]
    package private(set) var count = 0

    package init(expecting receipts: [Receipt]) {
        missing = receipts
    }

    package var runCount: Int { runs.count }

    /// The next entry is the first of a file.
    package mutating func beginFile() { (before, mayRepeat) = (nil, true) }

    /// Goes on after a flaw, at an entry that an attested run has signed.
    ///
    /// - Returns: false if no such run has signed it. The next entry then need not follow the line before.
    package mutating func resume(at entry: AuditEntry?, attested: QuorumPublicKey?) -> Bool {
        guard let receipt = entry?.receipt, let key = runs[receipt.run]?.key ?? attested, receipt.isSigned(by: key)
        else {
            (before, isAfterFlaw) = (nil, true)
            return false
        }
        if receipt.number >= runs[receipt.run]?.last.number ?? 0 {
            runs[receipt.run] = (key, receipt)
            before = receipt.hash
        }
        return true
    }

    /// Takes the next entry.
    ///
    /// - Parameter attested: for the start of a run, the live key in its document, if that is of this quorum.
    /// - Returns: false if an earlier file had it, or if its run has no start, which was the flaw of an earlier line.
    package mutating func take(_ entry: AuditEntry, attested: QuorumPublicKey?) throws(Flaw) -> Bool {
        let (receipt, run) = (entry.receipt, runs[entry.receipt.run])
        guard let key = run?.key ?? attested else {
            guard receipt.number > 0 else { throw .foreign }
            guard unstarted.updateValue(receipt.hash, forKey: receipt.run) != nil else { throw .noStart }
            before = nil
            return false
        }
        guard receipt.isSigned(by: key) else { throw run == nil ? .foreign : .changed }
        if let run {
            guard receipt.number > run.last.number else {
                guard mayRepeat, before ?? entry.previous == entry.previous else { throw .doubled }
                before = receipt.hash
                return false
            }
            let follows = receipt.number - 1 == run.last.number && entry.previous == run.last.hash
            guard follows || isAfterFlaw && receipt.number - run.last.number == 2 else { throw .gap }
        } else {
            let ends = [Receipt.noEntry] + runs.values.map(\.last.hash) + unstarted.values
            guard receipt.number == 0, ends.contains(entry.previous) else { throw .gap }
        }
        guard before ?? entry.previous == entry.previous else { throw .gap }
        (runs[receipt.run], before, count) = ((key, receipt), receipt.hash, count + 1)
        missing.removeAll { $0.number == receipt.number && $0.hash == receipt.hash && $0.isSigned(by: key) }
        (mayRepeat, isAfterFlaw) = (false, false)
        return true
    }
}

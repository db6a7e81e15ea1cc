// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
package import Protocol
package import Quorum

/// Checks that entries form unbroken chains: one for each instance, whose files are read in their order.
///
/// Only the last entry of a batch has a signature, which covers the others through their hashes. They are held back
/// until it is verified.
package struct AuditCheck {
    /// What is wrong; each completes "Line 7 …".
    package enum Flaw: String, Error {
        case changed = "has been modified or is not a valid entry"
        case cut = "is truncated"
        case foreign = "is not from an enclave of this quorum"
        case doubled = "duplicates an earlier entry or has been moved"
        case gap = "does not follow the entry before it: entries were removed or moved"
        case noStart = """
            belongs to a run whose first entry is missing or damaged, so none of that run's entries can be verified or \
            shown
            """
        case unsignedStart = "starts a run but has no signature"
        case brokenBatch = "is not covered by a signature: its batch was modified, or entries were removed or moved"
        case unfinishedBatch = "is not covered by a signature: the file ends before the last entry of its batch"
        case overlongBatch =
            "is not covered by a signature: there are more unsigned lines in a row than a batch can contain"
    }

    /// What is known about a line, or about several lines that share a flaw.
    package struct Finding {
        package let lines: ClosedRange<Int>
        /// nil unless a verified signature covers it.
        package var entry: AuditEntry?
        package var flaw: Flaw?
    }

    private var runs: [[UInt8]: (key: RunKey, last: Receipt)] = [:]
    /// The hash of the last entry of each run without a start. Nothing proves these entries.
    private var unstarted: [[UInt8]: [UInt8]] = [:]
    /// The hash of the line before, in this file.
    private var before: [UInt8]?
    /// After a crash, a new file can begin with the last entries of the old one.
    private var mayRepeat = true
    /// Whether the lines before the next entry were left out on purpose.
    private var beginsStretch = false
    /// The lines since the last entry that were not proven. A gap of as many entries is the same flaw.
    private var unproven: UInt64 = 0
    /// Entries without a signature, of which each follows the one before.
    private var held: [(line: Int, entry: AuditEntry)] = []
    private var heldBytes = 0
    /// Receipts and heads whose entries have not come yet.
    package var missing: [Receipt]
    package private(set) var count = 0

    package init(expecting receipts: [Receipt]) {
        missing = receipts
    }

    /// The live keys so far, by their runs.
    var keys: [[UInt8]: RunKey] { runs.mapValues(\.key) }

    /// Whether it has met a run whose start has not come, not even later.
    package var hasUnstartedRun: Bool { unstarted.keys.contains { runs[$0] == nil } }

    /// Whether entries wait for the signature of their batch.
    package var isInBatch: Bool { !held.isEmpty }

    /// Ends a file. A batch never goes on in the next one.
    package mutating func endFile() -> [Finding] {
        defer { (before, mayRepeat, beginsStretch) = (nil, true, false) }
        return dropHeld(as: .unfinishedBatch)
    }

    /// Takes the next line.
    ///
    /// - Parameter attested: as for an entry.
    package mutating func take(_ parsed: ParsedLine, attested: QuorumPublicKey?) -> [Finding] {
        let line = parsed.line
        if line.beginsStretch {
            beginsStretch = true
            before = nil
        }
        guard let entry = parsed.entry else { return skip(line: line.number, isWhole: line.isWhole) }
        return take(entry, line: line.number, attested: attested, signer: parsed.signer)
    }

    /// Takes a line that is not an entry.
    package mutating func skip(line: Int, isWhole: Bool) -> [Finding] {
        dropHeld(as: isWhole ? .brokenBatch : .unfinishedBatch) + [reject(line...line, as: isWhole ? .changed : .cut)]
    }

    /// Takes the next entry.
    ///
    /// - Parameter attested: for the start of a run, the live key in its document, if that is of this quorum.
    /// - Returns: the lines that it settles, in order. It leaves out entries that an earlier file had, and all but the
    ///   first of a run without a start.
    package mutating func take(_ entry: AuditEntry, line: Int, attested: QuorumPublicKey?) -> [Finding] {
        take(entry, line: line, attested: attested, signer: nil)
    }

    /// - Parameter signer: a key with which the entry's signature is verified already.
    private mutating func take(
        _ entry: AuditEntry, line: Int, attested: QuorumPublicKey?, signer: QuorumPublicKey?
    ) -> [Finding] {
        let continuesBatch = held.last.map { entry.follows($0.entry.receipt) } ?? true
        let broken = continuesBatch ? [] : dropHeld(as: .brokenBatch)
        return broken + (entry.hasSignature ? close(with: entry, line, attested, signer: signer) : hold(entry, line))
    }

    // MARK: Batches

    private mutating func hold(_ entry: AuditEntry, _ line: Int) -> [Finding] {
        guard entry.receipt.number > 0 else { return [reject(line...line, as: .unsignedStart)] }
        held.append((line, entry))
        heldBytes += entry.line.count
        return heldBytes > Limits.unsignedEntryBytes ? dropHeld(as: .overlongBatch) : []
    }

    /// Settles a signed entry, and those that it covers.
    private mutating func close(
        with entry: AuditEntry, _ line: Int, _ attested: QuorumPublicKey?, signer: QuorumPublicKey?
    ) -> [Finding] {
        let (receipt, run) = (entry.receipt, runs[entry.receipt.run])
        guard let key = run?.key ?? attested.map(RunKey.init) else {
            let lines = (releaseHeld().first?.line ?? line)...line
            guard receipt.number > 0 else { return [reject(lines, as: .foreign)] }
            before = nil
            let isFirst = unstarted.updateValue(receipt.hash, forKey: receipt.run) == nil
            return isFirst ? [reject(lines.lowerBound...lines.lowerBound, as: .noStart)] : []
        }
        guard signer == key.publicKey || key.hasSigned(receipt) else {
            return dropHeld(as: .brokenBatch) + [reject(line...line, as: run == nil ? .foreign : .changed)]
        }
        return (releaseHeld() + [(line, entry)]).compactMap { settle($0.entry, $0.line, key) }
    }

    private mutating func releaseHeld() -> [(line: Int, entry: AuditEntry)] {
        heldBytes = 0
        return exchange(&held, with: [])
    }

    private mutating func dropHeld(as flaw: Flaw) -> [Finding] {
        let dropped = releaseHeld()
        guard let first = dropped.first, let last = dropped.last else { return [] }
        return [reject(first.line...last.line, as: flaw)]
    }

    /// The next entry need not follow lines that nothing proves.
    private mutating func reject(_ lines: ClosedRange<Int>, as flaw: Flaw) -> Finding {
        before = nil
        unproven += UInt64(lines.count)
        return Finding(lines: lines, flaw: flaw)
    }

    // MARK: The chain

    /// Takes an entry that a signature of this key covers. After a flaw, the chain goes on from it.
    private mutating func settle(_ entry: AuditEntry, _ line: Int, _ key: RunKey) -> Finding? {
        let receipt = entry.receipt
        missing.removeAll { $0.number == receipt.number && $0.hash == receipt.hash && key.hasSigned($0) }
        do {
            return try extendChain(with: entry, key) ? Finding(lines: line...line, entry: entry) : nil
        } catch {
            if receipt.number >= runs[receipt.run]?.last.number ?? 0 {
                runs[receipt.run] = (key, receipt)
                (before, unproven) = (receipt.hash, 0)
            }
            return Finding(lines: line...line, entry: error == .doubled ? nil : entry, flaw: error)
        }
    }

    /// - Returns: false if an earlier file had the entry.
    private mutating func extendChain(with entry: AuditEntry, _ key: RunKey) throws(Flaw) -> Bool {
        let receipt = entry.receipt
        let mayFollowAny = exchange(&beginsStretch, with: false)
        if let last = runs[receipt.run]?.last {
            guard receipt.number > last.number else {
                guard mayRepeat, before ?? entry.previous == entry.previous else { throw .doubled }
                before = receipt.hash
                return false
            }
            let absent = receipt.number - last.number - 1
            guard mayFollowAny || entry.follows(last) || absent > 0 && absent == unproven else { throw .gap }
        } else if !mayFollowAny {
            let ends = [Receipt.noEntry] + runs.values.map(\.last.hash) + unstarted.values
            guard receipt.number == 0, ends.contains(entry.previous) else { throw .gap }
        }
        guard before ?? entry.previous == entry.previous else { throw .gap }
        (runs[receipt.run], before, count) = ((key, receipt), receipt.hash, count + 1)
        (mayRepeat, unproven) = (false, 0)
        return true
    }
}

extension AuditEntry {
    /// Whether it is the next entry of the same run.
    package func follows(_ other: Receipt) -> Bool {
        receipt.run == other.run && receipt.number > 0 && receipt.number - 1 == other.number && previous == other.hash
    }
}

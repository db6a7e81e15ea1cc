// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Synchronization
import TextFormats

/// This gateway's copy of the inbox. It is trusted with nothing: the enclave verifies every approval when it signs.
///
/// An entry only ever gains facts, so copies from peers can be merged in any order.
final class Inbox: Sendable {
    static let mostEntries = 256
    /// Of their JSON. The whole inbox fits into one answer of a peer.
    static let mostBytes = 3 << 19

    private struct Kept {
        let entry: InboxEntry
        let byteCount: Int

        init(_ entry: InboxEntry) {
            self.entry = entry
            byteCount = entry.json.count
        }
    }

    /// The oldest first.
    private let kept = Mutex<[Kept]>([])
    /// Those that answered at the last look; nil before it.
    private let runs = Mutex<Set<[UInt8]>?>(nil)
    private let now: @Sendable () -> Int64

    /// - Parameter now: milliseconds since 1970.
    init(_ entries: [InboxEntry] = [], now: @escaping @Sendable () -> Int64 = { Moment.now.milliseconds }) {
        self.now = now
        for entry in entries { merge(entry) }
    }

    var time: Int64 { now() }

    /// The entries whose time is not over, the oldest first.
    var entries: [InboxEntry] { withCurrent { $0.map(\.entry) } }

    /// Some of them. It copies no others, because each signature asks.
    func entries(where isWanted: (InboxEntry) -> Bool) -> [InboxEntry] {
        withCurrent { $0.compactMap { isWanted($0.entry) ? $0.entry : nil } }
    }

    /// Takes note of the runs that answer. The entries of others make room, if none is left.
    func note(runs: Set<[UInt8]>) { self.runs.withLock { $0 = runs } }

    /// Adds an entry, or what it knows beyond the one that is here.
    ///
    /// - Returns: whether anything has changed.
    @discardableResult
    func merge(_ entry: InboxEntry) -> Bool {
        withCurrent { kept in
            guard let place = kept.firstIndex(where: { $0.entry.identifier == entry.identifier }) else {
                return entry.text.validUntil > now() && add(entry, to: &kept)
            }
            let merged = kept[place].entry.merged(with: entry)
            return merged != kept[place].entry && Self.replace(at: place, by: merged, in: &kept)
        }
    }

    /// The entry in which a request waits: one that does already, or else the given one.
    ///
    /// - Parameter runs: those that answer.
    /// - Returns: nil if the inbox is full.
    func enter(_ new: InboxEntry, runs: Set<[UInt8]>) -> (entry: InboxEntry, isNew: Bool)? {
        withCurrent { kept in
            let twins = kept.map(\.entry).filter { $0.key == new.key }.markingStale(runs: runs)
            let same = twins.first { $0.identifier == new.identifier }
            if let open = twins.first(where: \.isOpen) ?? same { return (open, false) }
            var new = new
            new.warning = kept.map(\.entry).filter { $0.payment == new.payment }.warning
            return add(new, to: &kept) ? (new, true) : nil
        }
    }

    /// Changes one entry.
    ///
    /// - Returns: the entry before and after; nil if it is not here, or if there is no room for the change.
    func change(
        _ identifier: [UInt8], _ change: (inout InboxEntry) throws -> Void
    ) rethrows -> (before: InboxEntry, after: InboxEntry)? {
        try withCurrent { kept in
            guard let place = kept.firstIndex(where: { $0.entry.identifier == identifier }) else { return nil }
            let before = kept[place].entry
            var after = before
            try change(&after)
            return Self.replace(at: place, by: after, in: &kept) ? (before, after) : nil
        }
    }

    private func withCurrent<Value: Sendable>(_ work: (inout [Kept]) throws -> Value) rethrows -> Value {
        try kept.withLock { kept in
            let now = now()
            kept.removeAll { $0.entry.text.validUntil <= now }
            return try work(&kept)
        }
    }

    /// Decided entries make room, the oldest first, and then those whose run has ended. New entries leave a third of
    /// the bytes for approvals, and one caller can fill only half, so that a stolen key blocks no other caller.
    private func add(_ entry: InboxEntry, to kept: inout [Kept]) -> Bool {
        var entry = entry
        entry.isStale = false
        var all = (kept + [Kept(entry)]).sorted { $0.entry.precedes($1.entry) }
        let runs = runs.withLock { $0 }
        func hasEnded(_ one: Kept) -> Bool {
            guard let run = one.entry.text.flexible?.run, let runs else { return false }
            return !runs.contains(run) && run != entry.text.flexible?.run
        }
        func fit(_ some: [Kept], in share: Int) -> Bool {
            let byteCount = some.map(\.byteCount).reduce(0, +)
            return some.count <= Self.mostEntries / share && byteCount <= Self.mostBytes * 2 / 3 / share
        }
        let ofCaller = all.filter { $0.entry.text.caller == entry.text.caller && $0.entry.isOpen && !hasEnded($0) }
        guard fit(ofCaller, in: 2) else { return false }
        while !fit(all, in: 1) {
            guard let spare = all.firstIndex(where: { !$0.entry.isOpen }) ?? all.firstIndex(where: hasEnded) else {
                return false
            }
            all.remove(at: spare)
        }
        kept = all
        return kept.contains { $0.entry.identifier == entry.identifier }
    }

    private static func replace(at place: Int, by entry: InboxEntry, in kept: inout [Kept]) -> Bool {
        let new = Kept(entry)
        guard kept.map(\.byteCount).reduce(0, +) - kept[place].byteCount + new.byteCount <= mostBytes else {
            return false
        }
        kept[place] = new
        return true
    }
}

/// What tells one payment from others, whatever its note, its rule and its order.
struct Payment: Equatable, Sendable {
    let caller: String?
    /// Of its fixed bytes.
    let hash: [UInt8]?
    /// The id in `flexible`.
    let identifier: String?
}

extension InboxEntry {
    var payment: Payment { Payment(caller: text.caller, hash: text.hash, identifier: text.flexible?.identifier) }

    /// Whether it can still lead to its first signature.
    var isOpen: Bool { state == .waiting || state == .approved }

    fileprivate func precedes(_ other: InboxEntry) -> Bool {
        askedAt == other.askedAt ? identifier.lexicographicallyPrecedes(other.identifier) : askedAt < other.askedAt
    }

    /// Takes a person's approval in place of their earlier one.
    mutating func add(_ approval: Approval) {
        guard let place = approvals.firstIndex(where: { $0.signature.name == approval.signature.name }) else {
            approvals = (approvals + [approval]).sorted { $0.signature.name < $1.signature.name }
            return
        }
        let earlier = approvals[place]
        if earlier.time == approval.time, earlier.signature == approval.signature {
            approvals[place].isVoid = earlier.isVoid || approval.isVoid
        } else if approval.time > earlier.time {
            approvals[place] = approval
        }
    }

    fileprivate func merged(with other: InboxEntry) -> InboxEntry {
        var merged = self
        for approval in other.approvals { merged.add(approval) }
        merged.rejection = [rejection, other.rejection].compactMap(\.self).min { $0.time < $1.time }
        merged.signedAt = [signedAt, other.signedAt].compactMap(\.self).min()
        merged.transaction = transaction ?? other.transaction
        return merged
    }
}

extension [InboxEntry] {
    /// Marks the entries that cannot lead to a signature, or need not. Two gateways can each make an entry for one
    /// request at the same moment; then the older one counts.
    ///
    /// - Parameter runs: those that answer.
    func markingStale(runs: Set<[UInt8]>) -> [InboxEntry] {
        var taken: Set<[UInt8]> = []
        return map { entry in
            var entry = entry
            let hasRun = entry.text.flexible.map { runs.contains($0.run) } ?? true
            let isDecided = contains { twin in
                guard twin.key == entry.key, twin.identifier != entry.identifier else { return false }
                return twin.signedAt ?? twin.rejection?.time ?? .min > entry.askedAt
            }
            entry.isStale = !hasRun || entry.signedAt == nil && (isDecided || taken.contains(entry.key))
            if entry.isOpen { taken.insert(entry.key) }
            return entry
        }
    }

    /// What the approvers of a further entry must know of these.
    fileprivate var warning: String? {
        let risk = "Approving it pays again, unless the first one and all its replacements can never be mined."
        if let signed = last(where: { $0.signedAt != nil && $0.text.flexible != nil }) {
            return "This payment was signed before\(signed.transaction.map { ", as \($0)" } ?? ""). \(risk)"
        }
        guard contains(where: { $0.text.flexible != nil && $0.count() >= $0.text.needed }) else { return nil }
        return "This payment was approved before, for a run that does not answer and may have signed it. \(risk)"
    }
}

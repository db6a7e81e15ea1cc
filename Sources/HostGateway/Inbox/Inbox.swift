// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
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
    private let keptRejections = Mutex(KeptRejections())
    /// Those that answered at the last look; nil before it.
    private let runs = Mutex<Set<[UInt8]>?>(nil)
    private let knownRules = Mutex(RulesInForce.unknown)
    private let now: @Sendable () -> Int64

    /// - Parameter now: milliseconds since 1970.
    init(
        _ entries: [InboxEntry] = [], rejections: [KeptRejection] = [],
        now: @escaping @Sendable () -> Int64 = { Moment.now.milliseconds }
    ) {
        self.now = now
        for rejection in rejections { keptRejections.withLock { _ = $0.add(rejection, at: now()) } }
        for entry in entries { merge(entry) }
    }

    var time: Int64 { now() }

    /// The entries whose time is not over, the oldest first.
    var entries: [InboxEntry] { withCurrent { $0.map(\.entry) } }

    /// Some of them. It copies no others, because each signature asks.
    func entries(where isWanted: (InboxEntry) -> Bool) -> [InboxEntry] {
        withCurrent { $0.compactMap { isWanted($0.entry) ? $0.entry : nil } }
    }

    var rejections: [KeptRejection] { keptRejections.withLock { $0.all(at: now()) } }

    func rejectedRequests(for payment: CallersPayment) -> [PaymentRequest] {
        keptRejections.withLock { $0.requests(for: payment, at: now()) }
    }

    /// All requests for a payment, including rejected ones whose entries have made room.
    func requests(for payment: CallersPayment) -> [PaymentRequest] {
        let present = entries { $0.callersPayment == payment }.map(\.paymentRequest)
        let rejected = rejectedRequests(for: payment)
        return rejected + present.filter { request in !rejected.contains { $0.identifier == request.identifier } }
    }

    /// Takes note of the runs that answer. The entries of others make room, if none is left.
    func note(runs: Set<[UInt8]>) { self.runs.withLock { $0 = runs } }

    /// The rules at the last look. The entries that they outdate make room first.
    var rules: RulesInForce {
        get { knownRules.withLock { $0 } }
        set { knownRules.withLock { $0 = newValue } }
    }

    /// Adds an entry, or what it knows beyond the one that is here.
    ///
    /// - Returns: whether anything has changed.
    @discardableResult
    func merge(_ entry: InboxEntry) -> Bool {
        let isNewRejection = keepRejection(of: entry)
        var entry = entry
        // A peer that has missed a rejection can offer its open copy after the rejected one has made room.
        let kept = entry.callersPayment.map(rejectedRequests)?.first { $0.identifier == entry.identifier }
        if entry.rejection == nil, let rejection = kept?.rejection {
            entry.rejection = InboxEntry.Rejection(name: rejection.name, reason: rejection.reason, at: now())
        }
        return mergeEntry(entry) || isNewRejection
    }

    @discardableResult
    private func keepRejection(of entry: InboxEntry) -> Bool {
        guard let rejection = KeptRejection(entry) else { return false }
        return keptRejections.withLock { $0.add(rejection, at: now()) }
    }

    private func mergeEntry(_ entry: InboxEntry) -> Bool {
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
            new.warning = new.warning ?? kept.map(\.entry).warning(for: new, runs: runs)
            return add(new, to: &kept) ? (new, true) : nil
        }
    }

    /// Entries as people see them. A stored warning tells only what was known when its entry was made, so this adds
    /// those for twins that have come since.
    func addingWarnings(to shown: [InboxEntry], runs: Set<[UInt8]>) -> [InboxEntry] {
        let byPayment = Dictionary(grouping: entries { $0.text.flexible != nil }, by: \.payment)
        return shown.map { entry in
            var entry = entry
            entry.warning = entry.warning ?? byPayment[entry.payment]?.warning(for: entry, runs: runs)
            return entry
        }
    }

    /// The same for one.
    func addingWarning(to entry: InboxEntry, runs: Set<[UInt8]>) -> InboxEntry {
        addingWarnings(to: [entry], runs: runs)[0]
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
            guard Self.replace(at: place, by: after, in: &kept) else { return nil }
            // Under the same lock, so a signature either closes the entry first, or finds the rejection.
            keepRejection(of: after)
            return (before, after)
        }
    }

    /// Lets only this entry of a payment go on to its first signature: the approvals of the others become void. That
    /// cannot wait for the signature, because two requests can be with the enclave at once.
    ///
    /// - Returns: the entries that have changed; nil if another one has claimed the payment.
    func claimPayment(for entry: InboxEntry) -> [InboxEntry]? {
        withCurrent { kept in
            guard let current = kept.first(where: { $0.entry.identifier == entry.identifier })?.entry,
                !current.signatures.isEmpty
            else { return nil }
            guard current.signedAt == nil else { return [] }
            var changed: [InboxEntry] = []
            for place in kept.indices {
                var other = kept[place].entry
                guard other.payment == entry.payment, other.identifier != entry.identifier, other.isUndecided,
                    !other.signatures.isEmpty
                else { continue }
                other.voidApprovals()
                if Self.replace(at: place, by: other, in: &kept) { changed.append(other) }
            }
            return changed
        }
    }

    private func withCurrent<Value: Sendable>(_ work: (inout [Kept]) throws -> Value) rethrows -> Value {
        try kept.withLock { kept in
            let now = now()
            kept.removeAll { $0.entry.text.validUntil <= now }
            return try work(&kept)
        }
    }

    /// Outdated entries make room, the oldest first, then decided ones, and then those whose run has ended. New entries
    /// leave a third of the bytes for approvals, and one caller can fill only half, so that a stolen key blocks no
    /// other caller.
    private func add(_ entry: InboxEntry, to kept: inout [Kept]) -> Bool {
        var entry = entry
        entry.isStale = false
        var all = (kept + [Kept(entry)]).sorted { $0.entry.precedes($1.entry) }
        let runs = runs.withLock { $0 }
        let rules = rules
        func isOutdated(_ one: Kept) -> Bool { rules.outdate(one.entry) }
        func hasEnded(_ one: Kept) -> Bool {
            if one.entry.hasLostGrant { return true }
            guard let run = one.entry.text.flexible?.run, let runs else { return false }
            return !runs.contains(run) && run != entry.text.flexible?.run
        }
        func fit(_ some: [Kept], in share: Int) -> Bool {
            let byteCount = some.map(\.byteCount).reduce(0, +)
            return some.count <= Self.mostEntries / share && byteCount <= Self.mostBytes * 2 / 3 / share
        }
        func isOfCaller(_ one: Kept) -> Bool {
            one.entry.text.caller == entry.text.caller && one.entry.isOpen && !hasEnded(one)
        }
        // An outdated entry can open again, so it counts for its caller until it leaves.
        while !fit(all.filter(isOfCaller), in: 2) {
            guard let spare = all.firstIndex(where: { isOfCaller($0) && isOutdated($0) }) else { return false }
            all.remove(at: spare)
        }
        while !fit(all, in: 1) {
            let spares = [
                all.firstIndex(where: isOutdated), all.firstIndex { !$0.entry.isOpen }, all.firstIndex(where: hasEnded),
            ]
            guard let spare = spares.compactMap(\.self).first else { return false }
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

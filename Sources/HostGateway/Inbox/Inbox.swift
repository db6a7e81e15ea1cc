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
    /// Each dry run lists the requests for its payment ID, and a caller can open thousands of them.
    private static let mostForPaymentID = 256

    private struct State {
        var table = InboxTable()
        var room = InboxRoom()
        var rejections = KeptRejections()
        var released = ReleasedSlots()
        var unsavedRejections: [KeptRejection] = []
        var stops = KeptStops()
        var unsavedStops: [KeptStop] = []
        /// That of the rules in ``room``.
        var outline: RulesOutline?

        /// - Returns: false if there is no room.
        mutating func put(_ entry: InboxEntry, isNew: Bool = false) -> Bool {
            let row = InboxTable.Row(entry)
            let evicted = isNew ? room.evictions(forNew: row, in: table) : room.evictions(forAdmitted: row, in: table)
            guard let evicted else { return false }
            for spare in evicted { table.remove(spare.entry.identifier) }
            table.put(row)
            return true
        }

        @discardableResult
        mutating func keepRejection(of entry: InboxEntry, at now: Int64) -> Bool {
            guard var rejection = KeptRejection(entry) else { return false }
            rejection.releasedSlot = released[rejection.payment]
            guard rejections.add(rejection, at: now) else { return false }
            unsavedRejections.append(rejection)
            return true
        }

        mutating func keep(_ stop: KeptStop, at now: Int64) {
            stops.add(stop, at: now)
            unsavedStops.append(stop)
        }

        mutating func withdraw(_ payment: CallersPayment, where isMeant: (InboxEntry) -> Bool) -> [InboxEntry] {
            var changed = table.entries(of: payment).filter { $0.isUndecided && !$0.isWithdrawn && isMeant($0) }
            for place in changed.indices {
                changed[place].isWithdrawn = true
                // It adds a few bytes, and must not fail in a full inbox.
                table.put(InboxTable.Row(changed[place]))
            }
            return changed
        }
    }

    private let state = Mutex(State())
    private let now: @Sendable () -> Int64

    /// - Parameter now: milliseconds since 1970.
    init(
        _ entries: [InboxEntry] = [], rejections: [KeptRejection] = [], stops: [KeptStop] = [],
        now: @escaping @Sendable () -> Int64 = { Moment.now.milliseconds }
    ) {
        self.now = now
        for rejection in rejections { state.withLock { _ = $0.rejections.add(rejection, at: now()) } }
        for stop in stops { state.withLock { $0.stops.add(stop, at: now()) } }
        // No run is known to have ended yet, so stale entries would use up their callers' shares.
        for entry in entries { merge(entry, wasAdmitted: true) }
    }

    /// How full it is, from 0 to 1.
    var usedShares: (requests: Double, rejections: Double) {
        withCurrent { ($0.room.usedShare(of: $0.table), $0.rejections.usedShare(at: now())) }
    }

    private func withCurrent<Value: Sendable>(_ work: (inout State) throws -> Value) rethrows -> Value {
        try state.withLock { state in
            state.table.removeExpired(at: now())
            return try work(&state)
        }
    }

    // MARK: Reading

    var time: Int64 { now() }

    var size: InboxSize { withCurrent { $0.table.size } }

    var revisions: ClosedRange<UInt64> { state.withLock { $0.table.revisions } }

    /// The entries that haven't expired, the oldest first.
    var entries: [InboxEntry] { withCurrent { $0.table.rows }.oldestFirst }

    func entries(with index: InboxTable.Index) -> [InboxEntry] { withCurrent { $0.table.entries(with: index) } }

    func entries(of payment: CallersPayment) -> [InboxEntry] { withCurrent { $0.table.entries(of: payment) } }

    /// - Parameter keys: nil for all.
    func entries(withKeys keys: Set<[UInt8]>?) -> [InboxEntry] {
        guard let keys else { return entries }
        return keys.flatMap { entries(with: .key($0)) }.sorted { $0.precedes($1) }
    }

    func entry(_ identifier: [UInt8]) -> InboxEntry? { withCurrent { $0.table.row(identifier)?.entry } }

    func changes(after known: UInt64, untilBytes limit: Int) -> (entries: [InboxEntry], revision: UInt64) {
        withCurrent { $0.table.changes(after: known, untilBytes: limit) }
    }

    var rejections: [KeptRejection] { state.withLock { $0.rejections.all(at: now()) } }

    var stops: [KeptStop] { state.withLock { $0.stops.all(at: now()) } }

    /// Of the entries, the rejections and the stops.
    var storedBytes: Int { withCurrent { $0.table.size.bytes + $0.rejections.bytes + $0.stops.bytes } }

    /// - Parameter payer: an address whose lists count too, whichever caller has sent them.
    func rejection(ofList list: CallersList, from payer: String? = nil) -> ListRejection? {
        state.withLock { $0.rejections.rejection(of: list, from: payer, at: now()) }
    }

    func lastStop(of payment: CallersPayment, hasReadLog: Bool) -> PaymentStop.Kind? {
        state.withLock { $0.stops.kept(for: payment, hasReadLog: hasReadLog, at: now()).last?.stop.kind }
    }

    func rejectedRequests(for payment: CallersPayment) -> [PaymentRequest] {
        state.withLock { $0.rejections.requests(for: payment, at: now()) }
    }

    /// The newest requests for a payment, and all rejected ones, even if their entries have made room.
    func requests(for payment: CallersPayment) -> [PaymentRequest] {
        let present = entries(of: payment).suffix(Self.mostForPaymentID).map {
            payment.reported($0.paymentRequest, madeBy: $0.text.caller)
        }
        let rejected = rejectedRequests(for: payment)
        return rejected + present.filter { request in !rejected.contains { $0.identifier == request.identifier } }
    }

    /// An entry as people see it. A stored warning tells only what was known when its entry was made, so this adds
    /// one for twins that have come since.
    func addingWarning(to entry: InboxEntry, runs: Set<[UInt8]>) -> InboxEntry {
        guard entry.warning == nil, entry.isUndecided, entry.payment.isFlexible else { return entry }
        var shown = entry
        shown.warning = entries(with: .payment(entry.payment)).warning(for: entry, runs: runs, rules: rules)
        return shown
    }

    // MARK: Runs and rules

    /// Takes note of the runs that answer. The entries of others make room, if none is left.
    func note(runs: Set<[UInt8]>) { state.withLock { $0.room.runs = runs } }

    /// The rules at the last look.
    var rules: RulesInForce { state.withLock { $0.room.rules } }

    /// Switches to other rules, and keeps the entries open that the change doesn't concern.
    ///
    /// - Returns: the entries that needed a new stamp for that.
    func adopt(_ rules: RulesInForce, outline: RulesOutline?) -> [InboxEntry] {
        withCurrent { state in
            let (earlier, earlierOutline) = (state.room.rules, state.outline)
            defer {
                state.room.rules = rules
                state.outline = outline
            }
            guard earlier.version != RulesInForce.unknown.version, earlier.version < rules.version else { return [] }
            // An entry that was kept open before still has its old digest.
            let concernsNoCaller = rules.callerDigests.isSuperset(of: earlier.callerDigests)
            let change = concernsNoCaller ? RecipientChange() : earlierOutline.flatMap { outline?.change(since: $0) }
            guard let change else { return [] }
            var kept: [InboxEntry] = []
            for var entry in state.table.rows.oldestFirst where rules.outdate(entry) && !earlier.outdate(entry) {
                guard let stamp = entry.rules, stamp.version <= earlier.version, !change.concerns(entry.text) else {
                    continue
                }
                entry.rules = RulesStamp(version: rules.version, digest: stamp.digest)
                if state.put(entry) { kept.append(entry) }
            }
            return kept
        }
    }

    // MARK: Changing

    /// Adds an entry, or what it knows beyond the one that is here.
    ///
    /// - Returns: whether anything has changed.
    @discardableResult
    func merge(_ entry: InboxEntry, wasAdmitted: Bool = false) -> Bool {
        withCurrent { state in
            let now = now()
            let isNewRejection = state.keepRejection(of: entry, at: now)
            var entry = entry
            // A peer that has missed a rejection can offer its open copy after the rejected one has made room.
            let kept = entry.callersPayment.map { state.rejections.requests(for: $0, at: now) } ?? []
            if entry.rejection == nil,
                let rejection = kept.first(where: { $0.identifier == entry.identifier })?.rejection
            {
                entry.rejection = InboxEntry.Rejection(
                    name: rejection.name, reason: rejection.reason, at: rejection.listTime ?? now,
                    isOfList: rejection.listTime != nil)
            }
            guard let known = state.table.row(entry.identifier)?.entry else {
                return entry.text.validUntil > now && state.put(entry, isNew: !wasAdmitted) || isNewRejection
            }
            let merged = known.merged(with: entry)
            return merged != known && state.put(merged) || isNewRejection
        }
    }

    /// The entry in which a request waits: one that does already, or else the given one.
    ///
    /// - Parameter runs: those that answer.
    /// - Returns: nil if the inbox is full.
    func enter(_ new: InboxEntry, runs: Set<[UInt8]>) -> (entry: InboxEntry, isNew: Bool)? {
        withCurrent { state in
            let twins = state.table.entries(with: .key(new.key)).markingStale(runs: runs)
            let same = twins.first { $0.identifier == new.identifier }
            if let open = twins.first(where: \.isOpen) ?? same { return (open, false) }
            var new = new
            if new.warning == nil, new.payment.isFlexible {
                new.warning = state.table.entries(with: .payment(new.payment))
                    .warning(for: new, runs: runs, rules: state.room.rules)
            }
            // Readers of a list see a rejected twin only until its entry makes room.
            if new.list != nil, let payment = new.callersPayment,
                state.rejections.requests(for: payment, at: now()).contains(where: { $0.rejection?.listTime == nil })
            {
                new.list = nil
                new.warning = new.warning ?? PaymentWarning.rejectedBefore
            }
            return state.put(new, isNew: true) ? (new, true) : nil
        }
    }

    /// Changes one entry.
    ///
    /// - Returns: the entry before and after; nil if it is not here, or if there is no room for the change.
    func change(
        _ identifier: [UInt8], _ change: (inout InboxEntry) throws -> Void
    ) rethrows -> (before: InboxEntry, after: InboxEntry)? {
        try withCurrent { state in
            guard let before = state.table.row(identifier)?.entry else { return nil }
            var after = before
            try change(&after)
            if before.isUndecided, !after.isUndecided {
                // A signature or a rejection is recorded even in a full inbox, where its entry can then make room.
                if !state.put(after) { state.table.put(InboxTable.Row(after)) }
            } else if after != before, !state.put(after) {
                return nil
            }
            // Under the same lock, so a signature either closes the entry first, or finds the rejection.
            state.keepRejection(of: after, at: now())
            return (before, after)
        }
    }

    /// Lets only this entry of a payment go on to its first signature: the approvals of the others become void. That
    /// cannot wait for the signature, because two requests can be with the enclave at once.
    ///
    /// - Returns: the entries that have changed; nil if another one has claimed the payment.
    func claimPayment(for entry: InboxEntry) -> [InboxEntry]? {
        withCurrent { state in
            guard let current = state.table.row(entry.identifier)?.entry, !current.signatures.isEmpty else {
                return nil
            }
            guard current.signedAt == nil else { return [] }
            var changed: [InboxEntry] = []
            for var other in state.table.entries(with: .payment(entry.payment)) {
                guard other.identifier != entry.identifier, other.isUndecided, !other.signatures.isEmpty else {
                    continue
                }
                other.voidApprovals()
                // It adds a few bytes, and must not fail in a full inbox.
                state.table.put(InboxTable.Row(other))
                changed.append(other)
            }
            return changed
        }
    }

    /// Takes undecided requests of a payment out of the inbox.
    ///
    /// - Returns: the entries that have changed.
    func withdraw(_ payment: CallersPayment, where isMeant: (InboxEntry) -> Bool = { _ in true }) -> [InboxEntry] {
        withCurrent { $0.withdraw(payment, where: isMeant) }
    }

    /// Enforces stops from now on, and withdraws the requests that they end. A repeat ends none, because people may
    /// be deciding on the request that has followed it.
    ///
    /// - Returns: the payments whose requests have ended, and the entries that have changed.
    func keep(
        _ stops: [PaymentStop], by caller: String, from payer: String?, on chainID: String? = nil
    ) -> (ended: [CallersPayment], changed: [InboxEntry]) {
        withCurrent { state in
            let now = now()
            var ended: [CallersPayment] = []
            var changed: [InboxEntry] = []
            for stop in stops {
                let end = now + Limits.approvalMilliseconds
                guard var new = KeptStop(stop, by: caller, from: payer, on: chainID, until: end) else { continue }
                let last = state.stops.kept(for: new.payment, at: now).last
                new.releasedSlot = state.released[new.payment] ?? last?.releasedSlot
                state.keep(new, at: now)
                guard new.endsRequests, last?.stop != stop else { continue }
                ended.append(new.payment)
                changed += state.withdraw(new.payment) { $0.isEnded(byStopOf: new.payment) }
            }
            return (ended, changed)
        }
    }

    /// Why a signature must not leave the gateway.
    enum Objection: Equatable, Sendable {
        case rejection(PaymentRequest)
        case stop(PaymentStop.Kind)
    }

    /// Decides whether a signature may leave the gateway, and remembers its slot if so.
    ///
    /// - Parameters:
    ///   - used: the entry whose approvals it had. It can have been withdrawn while the enclave signed.
    ///   - hasReadLog: whether the fence has admitted the request.
    func release(_ decision: Decision, of payment: CallersPayment, used: [UInt8]?, hasReadLog: Bool) -> Objection? {
        guard let slot = decision.slot.map(ReleasedSlots.Slot.init) else { return nil }
        return withCurrent { state -> Objection? in
            let now = now()
            let rejections = state.rejections.kept(for: payment, at: now)
            let stops = state.stops.kept(for: payment, hasReadLog: hasReadLog, at: now)
            if !rejections.isEmpty || !stops.isEmpty {
                let requests = state.table.entries(with: .payment(Payment(decision)))
                let isWithdrawn = used.flatMap { state.table.row($0) }?.entry.state == .stale
                let isApproved = decision.isApproved == true && !isWithdrawn
                if let last = rejections.last, !rejections.permit(slot, isApproved: isApproved, requests: requests) {
                    return .rejection(last.request)
                }
                if let last = stops.last, !stops.permit(slot, isApproved: isApproved, requests: requests) {
                    return .stop(last.stop.kind)
                }
            }
            if var last = rejections.last {
                last.releasedSlot = slot
                if state.rejections.add(last, at: now) { state.unsavedRejections.append(last) }
            }
            if var last = stops.last, last.releasedSlot != slot {
                last.releasedSlot = slot
                state.keep(last, at: now)
            }
            state.released[payment] = slot
            return nil
        }
    }

    /// The changes since the last call, for the file.
    func takeUnsaved() -> StoredInbox {
        withCurrent { state in
            var changes = state.table.takeUnsaved()
            changes.rejections = exchange(&state.unsavedRejections, with: [])
            changes.stops = exchange(&state.unsavedStops, with: [])
            return changes
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignerAPI

/// The open payments of one account, with indexes that keep the engine's work independent of their number.
package struct Book<Chain: ChainTypes>: Sendable {
    /// A payment that must be written to the journal.
    package struct Change: Sendable {
        package let payment: Payment<Chain>
        /// As the journal has it; nil for a new payment.
        package let before: Payment<Chain>?
        /// Whether clients get an event for it.
        package let isNews: Bool

        /// nil for a new payment.
        package var stateBefore: StateName? { before?.state.name }
    }

    /// An attempt with its payment.
    struct Occupant: Sendable {
        let key: PaymentKey
        let attempt: Attempt<Chain>
    }

    private(set) var payments: [PaymentKey: Payment<Chain>] = [:]
    /// The slots with a sent transaction that is not known to be mined.
    private(set) var unmined: Set<Slot> = []
    /// The slots whose block is not final yet.
    private(set) var mined: [Slot: Receipt] = [:]
    /// The other slots that the chain can still change: they have no sent transaction, or are unexplained.
    private(set) var undecided: Set<Slot> = []
    /// The payments whose requests must still leave the inbox.
    private(set) var withdrawing: Set<PaymentKey> = []
    /// The payments with a stop that the audit log must still get.
    private(set) var unlogged: Set<PaymentKey> = []
    /// The stopped payments whose last sent transaction can still pay them.
    private(set) var cancelling: Set<PaymentKey> = []
    private(set) var nextKey: PaymentKey
    /// By bytes, because earlier releases took two spellings of one text for two ids.
    private var keysByID: [[UInt8]: PaymentKey] = [:]
    /// The payments without an id that an equal request may repeat.
    private var keysByEffect: [[UInt8]: Set<PaymentKey>] = [:]
    private var keysBySlot: [Slot: Set<PaymentKey>] = [:]
    /// Only payments whose transaction ID is known. Thousands that wait for approvals can share one slot.
    private var signedKeysBySlot: [Slot: Set<PaymentKey>] = [:]
    private var newestTransactions: [Slot: Chain.Transaction] = [:]
    private var statesBefore: [PaymentKey: Payment<Chain>?] = [:]
    private var closed: Set<PaymentKey> = []

    package init(_ open: [Payment<Chain>], nextKey: PaymentKey) {
        self.nextKey = nextKey
        for payment in open { adopt(payment) }
    }

    subscript(key: PaymentKey) -> Payment<Chain>? { payments[key] }

    func payment(withID id: String) -> Payment<Chain>? { keysByID[Array(id.utf8)].flatMap { payments[$0] } }

    /// The oldest first.
    func paymentsWithoutID(effect: [UInt8]) -> [Payment<Chain>] { payments(keysByEffect[effect]) }

    /// All that have an attempt in a slot that is still watched, the oldest first.
    func payments(in slot: Slot) -> [Payment<Chain>] { payments(keysBySlot[slot]) }

    /// The attempts in a watched slot whose transaction ID is known. The last one has the highest rank.
    func occupants(of slot: Slot) -> [Occupant] {
        var found: [Occupant] = []
        for payment in payments(signedKeysBySlot[slot]) {
            for attempt in payment.attempts where attempt.slot == slot && attempt.id != nil && attempt.status.isWatched
            {
                found.append(Occupant(key: payment.key, attempt: attempt))
            }
        }
        return found.count > 1 ? found.sorted { $0.attempt.rank < $1.attempt.rank } : found
    }

    /// Of the sent ones in a watched slot.
    func newestTransaction(in slot: Slot) -> Chain.Transaction? { newestTransactions[slot] }

    /// The last one that was sent in each watched slot, in their order. A client can make the range very long.
    func newestTransactions(in slots: Range<Slot>) -> [Chain.Transaction] {
        guard slots.count > newestTransactions.count else { return slots.compactMap { newestTransactions[$0] } }
        return newestTransactions.filter { slots.contains($0.key) }.sorted { $0.key < $1.key }.map(\.value)
    }

    /// Whether the signer has sent a transaction in the slot, or knows one that is mined there.
    func isTaken(_ slot: Slot) -> Bool {
        if unmined.contains(slot) || mined[slot] != nil { return true }
        return undecided.contains(slot) && occupants(of: slot).contains { $0.attempt.isSent }
    }

    /// Whether the audit log shows a transaction that can still be mined in the slot.
    func hasOpenLoggedAttempt(in slot: Slot) -> Bool {
        occupants(of: slot).contains { !$0.attempt.isSent && $0.attempt.status == .open }
    }

    /// Whether any attempt in a watched slot has this status. A new attempt is open, whatever the earlier ones are.
    func hasAttempt(_ status: SlotStatus, in slot: Slot) -> Bool {
        payments(in: slot).contains { $0.attempts.contains { $0.slot == slot && $0.status == status } }
    }

    /// The slots of the stopped payments whose cancellation was refused. The next payments take them, the lowest first.
    var yieldedSlots: [Slot] {
        cancelling.compactMap { key -> Slot? in
            guard let payment = payments[key], payment.refusal != nil, let slot = payment.slotToCancel,
                unmined.contains(slot), occupants(of: slot).last?.key == key
            else { return nil }
            return slot
        }.sorted()
    }

    var hasWatchedSlots: Bool { !keysBySlot.isEmpty }

    var watchedSlots: [Slot] { keysBySlot.keys.sorted() }

    // MARK: Changes

    /// Takes a payment as the journal has it, unless it is here already.
    mutating func adopt(_ payment: Payment<Chain>) {
        guard payments[payment.key] == nil else { return }
        replace(nil, with: payment)
    }

    mutating func newKey() -> PaymentKey {
        defer { nextKey += 1 }
        return nextKey
    }

    /// Adds or changes a payment.
    mutating func save(_ changed: Payment<Chain>) {
        var payment = changed
        payment.closeIfCancelled()
        let old = payments[payment.key]
        if !statesBefore.keys.contains(payment.key) { statesBefore[payment.key] = .some(old) }
        replace(old, with: payment)
    }

    mutating func update(_ key: PaymentKey, _ change: (inout Payment<Chain>) -> Void) {
        guard var payment = payments[key] else { return }
        change(&payment)
        save(payment)
    }

    /// Returns what has changed since the last call, and forgets the payments that have ended.
    ///
    /// - Parameter isInUse: keeps a payment for a request that is still queued.
    mutating func takeChanges(keeping isInUse: (Payment<Chain>) -> Bool) -> [Change] {
        guard !statesBefore.isEmpty || !closed.isEmpty else { return [] }
        let changes = statesBefore.sorted { $0.key < $1.key }.compactMap { key, before -> Change? in
            guard let payment = payments[key] else { return nil }
            let isNews = payment.milestone.map { $0 != before?.milestone } ?? false
            return Change(payment: payment, before: before, isNews: isNews)
        }
        statesBefore = [:]
        for payment in payments(closed) where !isInUse(payment) { replace(payment, with: nil) }
        return changes
    }

    // MARK: Indexes

    private func payments(_ keys: Set<PaymentKey>?) -> [Payment<Chain>] {
        keys?.sorted().compactMap { payments[$0] } ?? []
    }

    private mutating func replace(_ old: Payment<Chain>?, with new: Payment<Chain>?) {
        var slots: [Slot] = []
        for (payment, isPresent) in [(old, false), (new, true)] {
            guard let payment else { continue }
            index(payment, isPresent: isPresent)
            for attempt in payment.attempts where attempt.status.isWatched && !slots.contains(attempt.slot) {
                slots.append(attempt.slot)
            }
        }
        for slot in slots { classify(slot) }
    }

    private mutating func index(_ payment: Payment<Chain>, isPresent: Bool) {
        let key = payment.key
        payments[key] = isPresent ? payment : nil
        if isPresent, !payment.isOpen { closed.insert(key) } else { closed.remove(key) }
        if payment.review.withdrawingSince != nil {
            if isPresent { withdrawing.insert(key) } else { withdrawing.remove(key) }
        }
        if payment.review.hasUnloggedStops {
            if isPresent { unlogged.insert(key) } else { unlogged.remove(key) }
        }
        if payment.slotToCancel != nil {
            if isPresent { cancelling.insert(key) } else { cancelling.remove(key) }
        }
        if let id = payment.id {
            keysByID[Array(id.utf8)] = isPresent ? key : nil
        } else if payment.repeatMark != nil || payment.state.name != .mined {
            keysByEffect.set(key, isPresent, under: payment.effect)
        }
        for attempt in payment.attempts where attempt.status.isWatched {
            keysBySlot.set(key, isPresent, under: attempt.slot)
            if attempt.id != nil { signedKeysBySlot.set(key, isPresent, under: attempt.slot) }
        }
    }

    private mutating func classify(_ slot: Slot) {
        // This runs for every change, and a key path into a generic type is rebuilt on each use.
        let attempts = occupants(of: slot).map { $0.attempt }
        let receipt = attempts.first { $0.receipt != nil }?.receipt
        let isUnmined = receipt == nil && attempts.contains { $0.isSent && $0.status == .open }
        mined[slot] = receipt
        newestTransactions[slot] = attempts.last { $0.isSent }?.transaction
        if isUnmined { unmined.insert(slot) } else { unmined.remove(slot) }
        if receipt == nil, !isUnmined, keysBySlot[slot] != nil {
            undecided.insert(slot)
        } else {
            undecided.remove(slot)
        }
    }
}

extension Dictionary where Value == Set<PaymentKey> {
    fileprivate mutating func set(_ member: PaymentKey, _ isPresent: Bool, under key: Key) {
        if isPresent {
            self[key, default: []].insert(member)
        } else if self[key]?.remove(member) != nil, self[key]?.isEmpty == true {
            self[key] = nil
        }
    }
}

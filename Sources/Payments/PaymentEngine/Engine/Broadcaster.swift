// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

/// Remembers what the node made of each unmined transaction, and which of them to send again. It sends nothing while
/// signing is frozen.
struct Broadcaster: Sendable {
    /// One transaction to send.
    struct Item: Sendable {
        let slot: Slot
        let onlyIfDropped: Bool
        /// How many newer transactions of the payment the node has just refused.
        var fallbacks = 0
        /// The reply to the newest one, if the node has refused that.
        var refusal: Delivery?

        /// A node that has an earlier transaction still refuses the newest one, and people must learn why.
        func outcome(after delivery: Delivery) -> Delivery {
            switch delivery {
            case .accepted, .alreadyKnown, .refused: refusal ?? delivery
            case .slotUsed, .poolFull, .unclear: delivery
            }
        }
    }

    /// Why a transaction is not mined.
    struct Trouble {
        var sentences: [String] = []
        /// Whether it will not pass by itself.
        var needsAttention = false
        /// Whether its price is too low, and stays so.
        var isUnderpriced = false
        var nodeCause: NodeRejection?
    }

    private struct Entry {
        /// nil until the node has replied.
        var delivery: Delivery?
        /// nil while the first broadcast is under way, because its refusal can still withdraw the transaction.
        var resendAt: Moment?
        var bumpAt: Moment?
        /// The newest block when a bump last became due.
        var bumpedAtHead: Int64?
        var feeLimit: String?
        /// Why its price is too low and stays so. It can still be mined once prices fall.
        var lowPrice: (sentence: String, lacksFunds: Bool)?
        var hasNewSignature = false
    }

    /// How long a signature or a status proves that signing is not frozen.
    private static let freezeCheckLifetime = Duration.seconds(1)
    /// Bounds one round. The lowest slots hold up all others.
    private static let mostInRound = 256

    private(set) var isFrozen = false
    /// The item whose reply is awaited.
    private(set) var current: Item?
    private var queue: [Item] = []
    private var entries: [Slot: Entry] = [:]
    private var fullSlots: Set<Slot> = []
    private var freezeCheckedAt: Moment?
    var isCheckingFreeze = false
    /// Whether queued payments may name one that holds them up.
    var hasNamedBlocker = false

    var isIdle: Bool { current == nil && queue.isEmpty && !isCheckingFreeze }

    func isPoolFull(among unmined: Set<Slot>) -> Bool { fullSlots.contains(where: unmined.contains) }

    func isPooled(_ slot: Slot) -> Bool {
        switch entries[slot]?.delivery {
        case .accepted, .alreadyKnown, nil: true
        case .slotUsed, .poolFull, .refused, .unclear: false
        }
    }

    func isRefusedAsTooLow(_ slot: Slot) -> Bool {
        if case .refused(_, higherFeeHelps: true) = entries[slot]?.delivery { true } else { false }
    }

    /// Whether the node has refused it because its pool has another transaction in the slot.
    func isRefusedAsReplacement(_ slot: Slot) -> Bool {
        guard case .refused(let error, _) = entries[slot]?.delivery else { return false }
        return error.isOfReplacement
    }

    /// Whether the signer has found that it can't raise a price that is too low.
    func keepsLowPrice(in slot: Slot) -> Bool { entries[slot]?.lowPrice != nil }

    /// nil if nothing is known.
    ///
    /// - Parameter remedy: a sentence that says why the node's refusal needs no person.
    func trouble(in slot: Slot, remedy: String? = nil) -> Trouble? {
        let entry = entries[slot]
        guard entry?.delivery != nil || isFrozen else { return nil }
        var trouble = Trouble()
        if isFrozen {
            trouble.sentences.append(
                """
                Signing is frozen, so the signer isn't broadcasting this transaction. It has already been signed \
                and can still be mined.
                """)
        }
        switch entry?.delivery {
        case .accepted, .alreadyKnown, .slotUsed, nil: break
        case .poolFull(let error), .unclear(let error):
            trouble.sentences.append(error.sentence)
            trouble.nodeCause = error.nodeRejection
        case .refused(let error, _):
            trouble.sentences.append(error.sentence)
            trouble.nodeCause = error.nodeRejection
            if let remedy { trouble.sentences.append(remedy) } else { trouble.needsAttention = true }
        }
        if let lowPrice = entry?.lowPrice {
            trouble.sentences.append(lowPrice.sentence)
            trouble.isUnderpriced = true
            if lowPrice.lacksFunds {
                trouble.nodeCause = .insufficientFunds
                trouble.needsAttention = true
            }
        }
        if let feeLimit = entry?.feeLimit {
            trouble.sentences.append(feeLimit)
            trouble.needsAttention = true
        }
        return trouble
    }

    // MARK: Replies

    mutating func beginFirstBroadcast(in slot: Slot, at now: Moment, _ settings: EngineSettings) {
        entries[slot] = Entry(
            bumpAt: now.adding(settings.bumpAfter), bumpedAtHead: entries[slot]?.bumpedAtHead,
            hasNewSignature: true)
        queue.removeAll { $0.slot == slot }
    }

    mutating func record(_ delivery: Delivery, in slot: Slot, at now: Moment, _ settings: EngineSettings) {
        var pause = settings.resendAfter
        if case .unclear = delivery { pause = min(pause, .seconds(1)) }
        if case .poolFull = delivery { fullSlots.insert(slot) } else { fullSlots.remove(slot) }
        // Without `--bump`, a refused price is replaced after the pause between two broadcasts.
        if case .refused(_, higherFeeHelps: true) = delivery, !settings.bumps, !isRefusedAsTooLow(slot) {
            entries[slot, default: Entry()].bumpAt = now.adding(min(pause, settings.bumpAfter))
        }
        entries[slot, default: Entry()].delivery = delivery
        entries[slot]?.resendAt = now.adding(pause)
    }

    /// Also decides whether the rest of the round is worth sending.
    mutating func recordRebroadcast(_ delivery: Delivery, in slot: Slot, at now: Moment, _ settings: EngineSettings) {
        record(delivery, in: slot, at: now, settings)
        switch delivery {
        case .alreadyKnown:
            // The node has kept its pool. If it has dropped a later one, that becomes the lowest in time.
            let accepted = Set(queue.map(\.slot).filter { entries[$0]?.delivery != nil && isPooled($0) })
            skipRest(at: now, settings) { !$0.onlyIfDropped && accepted.contains($0.slot) }
        case .poolFull: skipRest(at: now, settings) { !$0.onlyIfDropped }
        case .unclear(let error) where !error.isOfNode: skipRest(at: now, settings) { !$0.onlyIfDropped }
        case .accepted, .slotUsed, .refused, .unclear: break
        }
    }

    mutating func forget(_ slot: Slot) {
        entries[slot] = nil
        fullSlots.remove(slot)
    }

    // MARK: The round

    /// - Parameter hasNewBlock: a block makes room in a full pool.
    func due(among slots: [Slot], hasNewBlock: Bool, at now: Moment) -> [Slot] {
        let due = slots.filter { slot in
            guard let entry = entries[slot] else { return true }
            guard let resendAt = entry.resendAt else { return !entry.hasNewSignature }
            return now.hasReached(resendAt) || hasNewBlock && fullSlots.contains(slot)
        }
        return Array(due.prefix(Self.mostInRound))
    }

    mutating func enqueue(_ items: [Item]) { queue += items }

    mutating func tryNext(_ item: Item) { queue.insert(item, at: 0) }

    mutating func nextItem() -> Item? {
        current = queue.isEmpty ? nil : queue.removeFirst()
        return current
    }

    mutating func skipRest(at now: Moment, _ settings: EngineSettings, where isSkipped: (Item) -> Bool) {
        for item in queue where isSkipped(item) {
            entries[item.slot, default: Entry()].resendAt = now.adding(settings.resendAfter)
        }
        queue.removeAll(where: isSkipped)
    }

    // MARK: Freezes

    func needsFreezeCheck(at now: Moment) -> Bool {
        guard !queue.isEmpty else { return false }
        guard !isFrozen, let freezeCheckedAt else { return true }
        return now.hasReached(freezeCheckedAt.adding(Self.freezeCheckLifetime))
    }

    /// - Returns: whether that is news.
    mutating func noteFreeze(_ isFrozen: Bool, at now: Moment) -> Bool {
        freezeCheckedAt = now
        return exchange(&self.isFrozen, with: isFrozen) != isFrozen
    }

    // MARK: Bumps

    /// A higher fee doesn't help while the chain makes no block, unless the node refuses the present one.
    mutating func dueForBump(among slots: [Slot], head: Int64, at now: Moment, _ settings: EngineSettings) -> [Slot] {
        guard !isFrozen else { return [] }
        var due: [Slot] = []
        for slot in slots {
            var entry = entries[slot] ?? Entry()
            defer { entries[slot] = entry }
            let bumpAt = entry.bumpAt ?? now.adding(settings.bumpAfter)
            entry.bumpAt = bumpAt
            guard now.hasReached(bumpAt) else { continue }
            switch entry.delivery {
            case .refused(_, higherFeeHelps: true): break
            case .accepted, .alreadyKnown:
                if entry.hasNewSignature, entry.bumpedAtHead == head { continue }
            case .refused, .slotUsed, .poolFull, .unclear, nil: continue
            }
            entry.bumpedAtHead = head
            entry.hasNewSignature = false
            due.append(slot)
        }
        return due
    }

    mutating func postponeBump(in slot: Slot, by pause: Duration, at now: Moment) {
        entries[slot]?.bumpAt = now.adding(pause)
    }

    mutating func noteLowPrice(_ sentence: String?, lacksFunds: Bool = false, in slot: Slot) {
        entries[slot]?.lowPrice = sentence.map { (sentence: $0, lacksFunds: lacksFunds) }
    }

    mutating func noteFeeLimit(_ sentence: String, in slot: Slot) { entries[slot]?.feeLimit = sentence }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import QuotedText
import SignerAPI
import TextFormats

// Tells people why a payment isn't mined, and which one holds it up.

extension Engine {
    /// A payment that won't be mined soon, and whose nonce comes before all others.
    private struct Blocker {
        let slot: Slot
        /// For the payments behind it.
        let sentence: String
    }

    /// Says in each payment of an unmined slot why it is not mined, and whether it is stuck.
    mutating func describeDelay(in slot: Slot) { describeDelay(in: slot, behind: blocker) }

    /// The same for all unmined slots, the lowest first, and for the payments that are queued behind them.
    mutating func describeDelays(in unmined: [Slot]) {
        let blocker = self.blocker
        for slot in unmined { describeDelay(in: slot, behind: blocker) }
        describeQueue(behind: blocker)
    }

    /// Transactions that expire don't wait for each other.
    private var blocker: Blocker? {
        guard Family.slots == .byUse, let slot = book.unmined.filter(family.mayBroadcast).min(),
            let newest = book.occupants(of: slot).last(where: { $0.attempt.isSent }), let payment = book[newest.key]
        else { return nil }
        let isHeldUp = payment.sending.isStuck || broadcaster.trouble(in: slot)?.isUnderpriced == true
        let isStopped = self.isStopped(in: slot)
        guard isHeldUp || isStopped else { return nil }
        let name = payment.id.map { "payment \($0.quoted)" } ?? "transaction 0x\(Hex.encode(newest.attempt.id ?? []))"
        let state = isStopped ? "is being cancelled" : "hasn't been mined"
        return Blocker(slot: slot, sentence: "It is waiting behind \(name) (nonce \(slot)), which \(state).")
    }

    private mutating func describeDelay(in slot: Slot, behind blocker: Blocker?) {
        guard book.unmined.contains(slot) else { return }
        let trouble = broadcaster.trouble(in: slot, remedy: remedy(forRefusalIn: slot))
        for key in Set(book.occupants(of: slot).map { $0.key }).sorted() {
            guard let payment = book[key], case .sending(let old) = payment.phase else { continue }
            let isOverdue = now.hasReached(payment.since.adding(settings.stuckAfter))
            // After a restart, the journal's last word stands until the node has replied again.
            guard trouble != nil || isOverdue else { continue }
            var sentences: [String] = []
            if isOverdue {
                sentences.append("The transaction hasn't been mined after \(settings.stuckAfter.components.seconds) s.")
                sentences += [watch.failure, family.obstacle(before: slot, in: book)].compactMap(\.self)
            }
            if let blocker, blocker.slot < slot { sentences.append(blocker.sentence) }
            sentences += trouble?.sentences ?? []
            var new = Sending(
                isStuck: isOverdue || trouble?.needsAttention == true,
                problem: sentences.isEmpty ? nil : sentences.joined(separator: " "), replacement: old.replacement)
            new.nodeCause = trouble?.nodeCause
            if new != old { book.update(key) { $0.phase = .sending(new) } }
        }
    }

    /// Why the node's refusal of a price passes without a person; nil if it may not.
    private func remedy(forRefusalIn slot: Slot) -> String? {
        guard broadcaster.isRefusedAsTooLow(slot), let newest = book.occupants(of: slot).last,
            let payment = book[newest.key], !payment.isCancelRequested, !newest.attempt.isCancellation
        else { return nil }
        if isPooledByOtherJournal(slot) {
            return "It has a transaction with this nonce that the audit log shows, so the signer is waiting for that."
        }
        guard payment.followsPrices, !broadcaster.keepsLowPrice(in: slot) else { return nil }
        return "The signer will offer a higher price."
    }

    private mutating func describeQueue(behind blocker: Blocker?) {
        let cause = hasRoom ? nil : blocker?.sentence
        guard cause != nil || broadcaster.hasNamedBlocker else { return }
        broadcaster.hasNamedBlocker = cause != nil
        let queued = SignerError.queued
        let explanation = [queued.sentence, cause].compactMap(\.self).joined(separator: " ")
        for payment in book.payments.values {
            guard case .waiting(var refusal?, continues: true) = payment.phase, refusal.reason == queued.reason,
                refusal.explanation != explanation, payment.permittedSlots == .any
            else { continue }
            refusal.explanation = explanation
            book.update(payment.key) { $0.phase = .waiting(refusal, continues: true) }
        }
    }
}

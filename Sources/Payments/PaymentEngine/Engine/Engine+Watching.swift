// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NodeCache
import SignerAPI
import TextFormats

// Follows each slot until it is final, and sends again what is not mined.

extension Engine {
    mutating func surveyIfDue() {
        if !Family.slots.mayMineAtOnce, !book.hasWatchedSlots { watch.postpone(at: now) }
        guard watch.begin(at: pace, now) else { return }
        perform(.survey(family.surveyRequest(in: book, at: now)))
    }

    /// nil if there is nothing to watch.
    private var pace: Watch.Pace? {
        guard book.hasWatchedSlots else { return nil }
        return switch Family.slots {
        case .byUse: paceForNonces
        case .byExpiry: paceForExpiries
        }
    }

    private var paceForExpiries: Watch.Pace {
        let awaitsOnlyFinality = book.unmined.isEmpty && book.undecided.isEmpty
        return Watch.Pace(
            shortest: .seconds(1), longest: awaitsOnlyFinality ? Family.finalityPause : .seconds(4), growth: 2)
    }

    private var paceForNonces: Watch.Pace {
        // In a long list, every payment is new activity. Until the pool fills up, nothing waits for the survey.
        let isKeepingUp =
            book.mined.count > 32 && book.unmined.count > 1 && book.unmined.count < settings.mostUnmined / 2
        // A development node mines at once, while finality elsewhere can take half an hour.
        func pace(upTo longest: Duration) -> Watch.Pace {
            Watch.Pace(shortest: .milliseconds(isKeepingUp ? 2000 : 250), longest: longest, growth: 1 / 7)
        }
        if !book.unmined.isEmpty { return pace(upTo: .seconds(broadcaster.isFrozen ? 60 : 4)) }
        if !book.mined.isEmpty { return pace(upTo: Family.finalityPause) }
        guard broadcaster.isFrozen else { return pace(upTo: .seconds(600)) }
        return Watch.Pace(shortest: .seconds(600), longest: .seconds(600), growth: 0)
    }

    mutating func surveyEnded(_ survey: Family.Survey) {
        let result = family.record(survey, in: book, at: now)
        if let failure = result.failure?.sentence, failure != watch.failure { perform(.notify(.surveyFailed(failure))) }
        watch.end(failure: result.failure?.sentence, at: now)
        apply(result.findings)
        if result.isPartial, result.failure == nil { watch.hurry() }
        let hasNewBlock = result.head.map { $0 != head } ?? false
        head = result.head ?? head
        for call in watch.listeners {
            let isUpToDate = result.findings.isEmpty && !result.isPartial && !result.hasUnfinishedProof
            reply(result.failure.map { .failure($0) } ?? .success(.surveyed(isUpToDate: isUpToDate)), to: call)
        }
        let unmined = book.unmined.sorted()
        describeDelays(in: unmined)
        guard result.failure == nil, isStarted, standing.obstacle == nil else { return }
        let sendable = unmined.filter { family.mayBroadcast(in: $0) && !isStopped(in: $0) }
        if broadcaster.isIdle {
            rebroadcast(broadcaster.due(among: sendable, hasNewBlock: hasNewBlock, at: now), onlyIfDropped: false)
        }
        guard Family.slots.allowsReplacements else { return }
        let priced =
            settings.bumps ? sendable : sendable.filter { needsPriceCheck(in: $0, isNext: $0 == unmined.first) }
        schedule.bump(broadcaster.dueForBump(among: raisable(among: priced), head: head, at: now, settings))
    }

    /// Whether the newest transaction in the slot would pay a payment that a person has stopped.
    func isStopped(in slot: Slot) -> Bool {
        guard let newest = book.occupants(of: slot).last(where: { $0.attempt.isSent }) else { return false }
        return book[newest.key]?.isStopped == true && !newest.attempt.isCancellation
    }

    /// A client's own price is only compared, to tell why its transaction is stuck.
    private func needsPriceCheck(in slot: Slot, isNext: Bool) -> Bool {
        guard let payment = book.occupants(of: slot).last.flatMap({ book[$0.key] }) else { return false }
        return payment.followsPrices || isNext && payment.sending.isStuck
    }

    // MARK: Findings

    mutating func apply(_ findings: [Finding]) {
        guard !findings.isEmpty else { return }
        watch.noteActivity(at: now)
        for finding in findings {
            broadcaster.forget(finding.slot)
            var losers: Set<PaymentKey> = []
            if case .final(let receipt) = finding.status {
                losers = payments(losing: finding.slot, to: receipt.transaction)
            }
            for var payment in book.payments(in: finding.slot) {
                let continuedBefore = payment.continues(as: settings.caller)
                if finding.status.receipt != nil { payment.withdrawRaise(at: now) }
                payment.record(finding, at: now)
                if losers.contains(payment.key) { payment.waitAgain(isRestored: isRestored, at: now) }
                book.save(payment)
                if !continuedBefore, payment.continues(as: settings.caller) { schedule.resume(payment, at: now) }
            }
        }
    }

    // MARK: Broadcasting again

    mutating func rebroadcast(_ slots: [Slot], onlyIfDropped: Bool) {
        guard !slots.isEmpty else { return }
        let wasIdle = broadcaster.isIdle
        broadcaster.enqueue(slots.map { Broadcaster.Item(slot: $0, onlyIfDropped: onlyIfDropped) })
        if wasIdle { rebroadcastNext() }
    }

    mutating func freezeChecked(_ isFrozen: Bool?) {
        broadcaster.isCheckingFreeze = false
        // A gateway that is down must not keep signed payments from the chain, so its last word stands.
        noteFreeze(isFrozen ?? broadcaster.isFrozen)
        if broadcaster.isFrozen { broadcaster.skipRest(at: now, settings) { _ in true } }
        sendNextItem()
    }

    mutating func noteFreeze(_ isFrozen: Bool) {
        guard broadcaster.noteFreeze(isFrozen, at: now) else { return }
        let unmined = book.unmined.sorted()
        let outstanding = unmined.compactMap { book.occupants(of: $0).last?.attempt.id }
        perform(.notify(isFrozen ? .frozen(outstanding: outstanding) : .unfrozen))
        describeDelays(in: unmined)
    }

    private mutating func rebroadcastNext() {
        guard broadcaster.needsFreezeCheck(at: now) else { return sendNextItem() }
        broadcaster.isCheckingFreeze = true
        perform(.checkFreeze)
    }

    private mutating func sendNextItem() {
        while let item = broadcaster.nextItem() {
            guard book.unmined.contains(item.slot), let occupant = occupant(for: item),
                case .sent(let id, let bytes?) = occupant.attempt.signature
            else { continue }
            let detectsDrop = item.fallbacks == 0 && book[occupant.key]?.warnsOfDrop == true
            let mode: Broadcast<Family>.Mode =
                item.onlyIfDropped ? .onlyIfDropped : detectsDrop ? .detectingDrop : .again
            let signed = SignedBytes(id: id, bytes: bytes)
            return perform(
                .rebroadcast(Broadcast(signed: signed, transaction: occupant.attempt.transaction, mode: mode)))
        }
        if !jobs.isEmpty { job.endDropDetection() }
    }

    /// The newest transaction in the slot, or an earlier equal one if the node refuses a bump.
    private func occupant(for item: Broadcaster.Item) -> Book<Family>.Occupant? {
        let sent = book.occupants(of: item.slot).filter(\.attempt.isSent)
        guard let newest = sent.last, case .sending = book[newest.key]?.phase, !isStopped(in: item.slot) else {
            return nil
        }
        let equal = sent.filter { $0.key == newest.key && $0.attempt.isCancellation == newest.attempt.isCancellation }
        return equal.dropLast(item.fallbacks).last
    }

    mutating func rebroadcastEnded(_ reply: BroadcastReply) {
        guard var item = broadcaster.current else { return }
        let delivery = family.classify(reply, in: item.slot, isNewPayment: false)
        if reply.wasDropped, let key = occupant(for: item)?.key, book[key]?.warnsOfDrop == true {
            book.update(key) {
                $0.repeatMark = .dropped
                $0.wasDropped = true
            }
        }
        if case .accepted = delivery { watch.noteActivity(at: now) }
        item.fallbacks += 1
        if case .refused = delivery, occupant(for: item) != nil {
            item.refusal = item.refusal ?? delivery
            broadcaster.tryNext(item)
        } else if book.unmined.contains(item.slot) {
            broadcaster.recordRebroadcast(item.outcome(after: delivery), in: item.slot, at: now, settings)
            describeDelay(in: item.slot)
        }
        rebroadcastNext()
    }
}

extension Payment {
    /// Each new transaction counts against the budget, and needs its approvals again.
    private static var mostExpiriesInARow: Int { 3 }

    private static var expired: Refusal {
        Refusal(explanation: "The transaction expired without being mined, so the signer is building a new one.")
    }

    private static var expiredTooOften: Sending {
        let explanation =
            "The last \(mostExpiriesInARow) transactions for this payment expired without being mined, and "
            + "nothing was paid. Check the node, then send the payment again with the same ID."
        return Sending(
            isStuck: true, replacement: Refusal(reason: ReportedPayment.expiredReason, explanation: explanation))
    }

    /// How many of the transactions that the signer has sent for it have expired.
    var expiredSignatures: Int { attempts.count { $0.expires && $0.isSent && $0.status == .expired } }

    /// Whether only a new request with its id continues it.
    var hasExpiredTooOften: Bool {
        sending.replacement?.reason == ReportedPayment.expiredReason && permittedSlots == .any
    }

    mutating func record(_ finding: Finding, at now: Moment) {
        let wasUnknown = state.name == .outcomeUnknown
        for place in attempts.indices where attempts[place].slot == finding.slot && attempts[place].status.isWatched {
            attempts[place].status = finding.status
            // Only the attempt's own transaction can be in such a slot, so the gateway has kept its signature.
            if attempts[place].expires, attempts[place].id == nil, let receipt = finding.status.receipt {
                attempts[place].signature = .logged(receipt.transaction)
            }
            if !finding.status.isWatched, case .sent(let id, _) = attempts[place].signature {
                attempts[place].signature = .sent(id, bytes: nil)
            }
        }
        switch (phase, finding.status) {
        case (.sending, .open):
            let place = attempts.contains(where: \.expires) ? "transaction" : "nonce"
            phase = .sending(Sending(problem: "A reorg removed the block that contained this payment's \(place)."))
            since = now
        case (.sending, .unexplained) where id != nil: review.requireRepeatAfterLostSlot()
        case (.sending, .mined):
            phase = .sending(Sending())
        case (.sending, .expired) where permittedSlots == .any:
            let isLast = expiredSignatures > 0 && expiredSignatures.isMultiple(of: Self.mostExpiriesInARow)
            phase = isLast ? .sending(Self.expiredTooOften) : .waiting(Self.expired, continues: true)
            since = now
        case (.waiting(let refusal, _), .unexplained), (.waiting(let refusal, _), .abandoned):
            // People may now pay it under another id, so only a new request may continue it.
            phase = .waiting(refusal, continues: false)
        default: break
        }
        if id == nil, firstTransaction == nil, !wasUnknown, state.name == .outcomeUnknown { repeatMark = .unknown }
    }
}

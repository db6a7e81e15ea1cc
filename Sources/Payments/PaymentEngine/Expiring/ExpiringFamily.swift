// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import NodeCache
package import SignerAPI
package import TextFormats

/// The part of an account on an ``ExpiringChain`` that the journal stores.
package struct ExpiryLedger: Equatable, Sendable {
    package var lastSlot: Slot = 0

    package init(lastSlot: Slot = 0) {
        self.lastSlot = lastSlot
    }

    /// True until the account has had a slot, or a person has confirmed it.
    package var isUntouched: Bool { lastSlot == 0 }
}

/// One address on a chain whose transactions expire. Each attempt has a slot of its own, so a payment has one live
/// attempt at a time. That is dead once finalized blocks show that it has expired, and that none of them holds it.
package struct ExpiringFamily<Chain: ExpiringChain>: ChainFamily {
    package typealias Transfer = Chain.Transfer
    package typealias Transaction = Chain.Transaction

    package static var transactionsExpire: Bool { true }
    package static var finalityPause: Duration { Chain.finalityPause }

    /// Bounds the lookups of one survey, for unmined and for mined attempts each.
    private static var mostLookups: Int { 256 }
    private static var pausesAfterFailedProof: ClosedRange<Duration> { Duration.seconds(5)...Duration.seconds(900) }
    /// A payment isn't `stuck` just because a node has failed for a moment.
    private static var mostInterruptions: Int { 2 }
    /// Covers the lag of a node that the signer still pays through, and the time for which quotes share a balance.
    private static var oldestBalance: Duration { .seconds(60) }

    let chain: Chain
    package private(set) var stored: ExpiryLedger
    /// When the signer started, or last imported an attempt.
    private var started: Moment
    /// No transaction that was requested before `started` can be mined after this mark.
    private var earlierExpiry: Int64?
    private var finalMark: Int64 = 0
    /// Of the last survey, if that has left nothing to do.
    private var lastHead: Int64?
    private var previousHead: Int64?
    private var lastLookups: [Slot: Moment] = [:]
    private var searchedBlocks: [Slot: Int64] = [:]
    private var failedProofs: [Slot: (since: Moment, due: Moment)] = [:]
    /// How often in a row a call of each proof has failed.
    private var interruptions: [Slot: Int] = [:]
    /// On Solana, a transaction is final so soon that the next quote's balances can be from before its block.
    private var recentlyFinal: [(transaction: Transaction, block: Int64, seen: Moment)] = []

    package init(_ chain: Chain, stored: ExpiryLedger, at now: Moment) {
        self.chain = chain
        self.stored = stored
        started = now
    }

    package var accountDescription: String { chain.accountDescription }

    package static func slot(namedIn transfer: Transfer) -> Slot? { nil }

    package static func id(ofUnsigned transaction: Transaction) -> TransactionID? { Chain.id(ofUnsigned: transaction) }

    package func isCancellation(_ transfer: Transfer) -> Bool { false }

    package static func isPlainTransfer(_ transfer: Transfer) -> Bool { true }

    // MARK: Building an attempt

    /// Only a new payment needs terms, because nothing can replace a transaction.
    package mutating func quoteRequest(
        for goal: Goal<Self>?, in book: Book<Self>, at now: Moment
    ) -> ExpiringQuoteRequest<Chain> {
        guard case .pay(let order, _, _) = goal else { return .finality }
        return .terms(order.transfer, paymentID: order.id ?? "")
    }

    package mutating func record(quote: ExpiringQuote<Chain>, in book: Book<Self>) -> [Finding] {
        if case .finality(let finality) = quote { note(finality) }
        return []
    }

    package mutating func build(
        _ goal: Goal<Self>, from quote: ExpiringQuote<Chain>, in book: Book<Self>, at now: Moment
    ) throws(SignerError) -> Draft<Self>? {
        guard case .pay(let order, let earlier, _) = goal, let id = order.id, case .terms(let terms) = quote else {
            throw SignerError(.failed, .notSupported, "On this chain, every payment requires an ID.")
        }
        let mark = max(terms.mark, finalMark)
        func hasTimeLeft(_ transaction: Transaction) -> Bool {
            Chain.expiry(of: transaction) - mark >= Chain.shortestLifetime
        }
        if let earlier, earlier.permittedSlots != .any {
            // The same bytes are the same attempt, so a payment that is approved quickly needn't wait for the expiry.
            guard let last = earlier.attempts.last, earlier.permittedSlots == .only(last.slot), last.id == nil,
                let transaction = last.transaction, hasTimeLeft(transaction)
            else { throw .mustWait(for: earlier, "has not expired") }
            return draft(transaction, in: last.slot, after: earlier)
        }
        let slot = nextSlot(at: now)
        let offers = try chain.transactions(
            for: ExpiringDraft(
                transfer: order.transfer, paymentID: id, slot: slot, expiredCount: earlier?.expiredSignatures ?? 0,
                inFlight: transactions(after: terms.block, in: book)), on: terms)
        guard let transaction = offers.first, hasTimeLeft(transaction) else {
            throw SignerError(
                .nodeUnavailable,
                """
                The node is lagging, so a new transaction would expire immediately. Wait for the node to sync, or use \
                another node.
                """)
        }
        // Another journal's clock can have given an equal payment these bytes. The next slot has other ones.
        if offers.contains(where: { Chain.id(ofUnsigned: $0).map(book.hasForeignTransaction) == true }) {
            return try build(goal, from: quote, in: book, at: now)
        }
        var built = draft(transaction, in: slot, after: earlier)
        built.fallbacks = Array(offers.dropFirst())
        return built
    }

    private func draft(_ transaction: Transaction, in slot: Slot, after earlier: Payment<Self>?) -> Draft<Self> {
        // Another limit would make another request, which no one has approved or rejected.
        let known = earlier?.keepsFeeLimit == true ? earlier?.maxFee : nil
        return Draft(
            slot: slot, transaction: transaction, isCancellation: false,
            maxFee: known ?? Chain.approvedFee(for: transaction).description)
    }

    private func transactions(after block: Int64, in book: Book<Self>) -> [Transaction] {
        let slots = book.unmined + book.mined.lazy.filter { $0.value.block > block }.map(\.key)
        let settled = recentlyFinal.filter { $0.block > block }.map { $0.transaction }
        return slots.compactMap(book.newestTransaction) + settled
    }

    /// Slots follow the clock, so a restored journal doesn't repeat those of the lost one.
    private mutating func nextSlot(at now: Moment) -> Slot {
        stored.lastSlot = max(stored.lastSlot + 1, now.milliseconds)
        return stored.lastSlot
    }

    // MARK: The node's reply

    /// No reply proves anything: a node can refuse a transaction that it has passed on, and accept one that it drops.
    package func classify(_ reply: BroadcastReply, in slot: Slot, isNewPayment: Bool) -> Delivery {
        reply.error.map(Delivery.unclear) ?? .accepted
    }

    package func mayBroadcast(in slot: Slot) -> Bool { searchedBlocks[slot] == nil }

    package func obstacle(before slot: Slot, in book: Book<Self>) -> String? { nil }

    // MARK: Outcomes

    package func surveyRequest(in book: Book<Self>, at now: Moment) -> ExpiringSurveyRequest<Chain> {
        func isDue(_ slot: Slot) -> Bool { failedProofs[slot].map { now.hasReached($0.due) } ?? true }
        func turn(_ slot: Slot) -> (Int64, Slot) { (lastLookups[slot]?.milliseconds ?? 0, slot) }
        let open = book.unmined.union(book.undecided).filter(isDue).sorted { turn($0) < turn($1) }
        let mined = book.mined.filter { isDue($0.key) }.sorted { ($0.value.block, $0.key) < ($1.value.block, $1.key) }
        let slots = Array(open.prefix(Self.mostLookups)) + mined.prefix(Self.mostLookups).map(\.key)
        let lookups = slots.compactMap { lookup(of: $0, in: book) }
        let needsFinality = lookups.contains { $0.transaction == nil }
        return ExpiringSurveyRequest(
            lookups: lookups, wantsTime: needsFinality && earlierExpiry == nil,
            unchangedHead: failedProofs.keys.contains(where: isDue) ? nil : lastHead, needsFinality: needsFinality,
            previousHead: previousHead)
    }

    private func lookup(of slot: Slot, in book: Book<Self>) -> ExpiringLookup<Chain>? {
        guard let payment = book.payments(in: slot).first,
            let attempt = payment.attempts.last(where: { $0.slot == slot }),
            case .expires(let requested) = attempt.lifetime
        else { return nil }
        return ExpiringLookup(
            slot: slot, paymentID: payment.id ?? "", transaction: attempt.transaction, transfer: payment.transfer,
            id: attempt.id, requested: requested, expiry: attempt.transaction.map(Chain.expiry) ?? earlierExpiry,
            receipt: attempt.receipt, searchedBlock: searchedBlocks[slot],
            hasFinalSibling: payment.attempts.contains { $0.receipt?.result == .paid && !$0.status.isWatched })
    }

    package mutating func record(_ survey: ExpiringSurvey, in book: Book<Self>, at now: Moment) -> SurveyResult {
        let didAwaitExpiry = awaitsExpiry
        if let finality = survey.finality { note(finality) }
        for slot in survey.examined { lastLookups[slot] = now }
        var result = SurveyResult(head: survey.head, failure: survey.failure)
        for (slot, sighting) in survey.sightings.sorted(by: { $0.key < $1.key }) {
            guard let present = book.payments(in: slot).first?.attempts.last(where: { $0.slot == slot })?.status else {
                continue
            }
            let status = status(after: sighting, in: slot, present, at: now)
            if status != present { result.findings.append(Finding(slot: slot, status: status)) }
            if case .searched = sighting { result.isPartial = true }
        }
        let hasUnexamined = !survey.examined.isEmpty && book.undecided.contains { lastLookups[$0] == nil }
        result.isPartial = result.isPartial || hasUnexamined || didAwaitExpiry != awaitsExpiry
        for finding in result.findings where !finding.status.isWatched { forget(finding.slot) }
        rememberFinal(among: result.findings, in: book, at: now)
        result.hasUnfinishedProof = book.unmined.union(book.undecided).contains(where: isProofUnderWay)
        let isComplete = !result.isPartial && result.failure == nil && result.findings.isEmpty
        lastHead = isComplete ? survey.head : nil
        if survey.failure == nil, let head = survey.head { previousHead = head }
        return result
    }

    private mutating func rememberFinal(among findings: [Finding], in book: Book<Self>, at now: Moment) {
        recentlyFinal.removeAll { now.hasReached($0.seen.adding(Self.oldestBalance)) }
        for finding in findings {
            guard case .final(let receipt) = finding.status, let transaction = book.newestTransaction(in: finding.slot)
            else { continue }
            recentlyFinal.append((transaction: transaction, block: receipt.block, seen: now))
        }
    }

    private func isProofUnderWay(in slot: Slot) -> Bool {
        if let count = interruptions[slot] { return count <= Self.mostInterruptions }
        return searchedBlocks[slot] != nil && failedProofs[slot] == nil
    }

    private mutating func status(
        after sighting: Sighting, in slot: Slot, _ present: SlotStatus, at now: Moment
    ) -> SlotStatus {
        let failingSince = failedProofs.removeValue(forKey: slot)?.since ?? now
        func unprovable(_ reason: String) -> SlotStatus {
            let (pauses, time) = (Self.pausesAfterFailedProof, now.milliseconds - failingSince.milliseconds)
            let pause = min(max(.milliseconds(time / 2), pauses.lowerBound), pauses.upperBound)
            failedProofs[slot] = (failingSince, now.adding(pause))
            // A node that has pruned a receipt doesn't make a payment unpaid.
            return present.receipt == nil ? .unprovable(reason: reason) : present
        }
        let count = (interruptions.removeValue(forKey: slot) ?? 0) + 1
        switch sighting {
        case .mined(let receipt): return .mined(receipt)
        case .final(let receipt): return .final(receipt)
        case .reorged: return .open
        case .absent: return .expired
        case .searched(let block):
            searchedBlocks[slot] = block
            return present
        case .interrupted(let cause):
            let reason = "The transaction has expired, but the node doesn't show whether it was mined. \(cause)"
            let lasting = unprovable(reason)
            interruptions[slot] = count
            return count > Self.mostInterruptions ? lasting : present
        case .unprovable(let reason): return unprovable(reason)
        }
    }

    private mutating func forget(_ slot: Slot) {
        lastLookups[slot] = nil
        searchedBlocks[slot] = nil
        failedProofs[slot] = nil
        interruptions[slot] = nil
    }

    // MARK: Attempts from the audit log

    /// The clock only delays here: it shows that the node doesn't lag behind the moment of the import.
    private mutating func note(_ finality: Finality) {
        finalMark = max(finalMark, finality.mark)
        guard earlierExpiry == nil, finality.time?.hasReached(started) == true else { return }
        earlierExpiry = finality.mark + Chain.longestLifetime
    }

    private var awaitsExpiry: Bool { earlierExpiry.map { finalMark <= $0 } ?? true }

    package mutating func slot(forLogged attempt: Attempt<Self>, at now: Moment) -> Slot { nextSlot(at: now) }

    /// `earlierExpiry` stands in for a logged attempt's expiry, so it must cover all that was signed until now.
    package mutating func record(loggedSlots: Set<Slot>, in book: Book<Self>, at now: Moment) {
        started = now
        earlierExpiry = nil
        lastHead = nil
    }

    // Without a nonce, the chain shows nothing that the journal could contradict.

    package func requireMatchingChain(forID hasID: Bool) {}

    package func unexplainedSlot(below count: Int64, in book: Book<Self>) -> String? { nil }

    package func precedesUnknownTransactions(_ payment: Payment<Self>, in book: Book<Self>) -> Bool { false }

    package func requireUnused(_ slot: Slot, by quote: ExpiringQuote<Chain>, in book: Book<Self>) {}

    /// No attempt can have the slot 1, because slots follow the clock.
    package mutating func confirm(
        lacking: LackingTransactions?, by quote: ExpiringQuote<Chain>, in book: Book<Self>
    ) -> ConfirmationResult {
        if stored.isUntouched { stored.lastSlot = 1 }
        return ConfirmationResult()
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import NodeCache
import SignerAPI
package import TextFormats

// Finds what became of each nonce. Only a receipt says which transaction has used one, and only the hash of a finalized
// block makes that final. A missing receipt proves nothing.

extension EVMFamily {
    /// When a used nonce was first found without a receipt.
    struct Absence: Sendable {
        let time: Moment
        let block: Int64
    }

    /// What a complete survey has seen.
    struct SurveyMark: Sendable {
        let time: Moment
        let head: Int64
        let count: Int64
        /// Whether another survey of the same block could find more.
        let hasLooseEnds: Bool
    }

    /// Bounds the lookups of one survey.
    private static let mostLookups = 256
    /// How long a survey is good while no block comes.
    private static let surveyLifetime = Duration.seconds(2)
    /// The same while transactions only wait for a block. It's longer than Ethereum's slot, and finite because the
    /// count can have come from a node that lags.
    private static let longestWaitForBlock = Duration.seconds(15)
    /// A node whose chain stays shorter for this long does not merely lag. Test chains are rolled back like that.
    private static let longestLag = Duration.seconds(10)

    package func surveyRequest(in book: Book<Self>, at now: Moment) -> EVMSurveyRequest {
        var request = EVMSurveyRequest(
            address: address, confirmations: settings.confirmations,
            hasFinalizedTag: stored.hasFinalizedTag || settings.hasFinalizedTag,
            minedCount: stored.minedCount, isOnNewNode: !isOnKnownNode, isOfDeposit: settings.isDeposit)
        if let last = lastSurvey, isOnKnownNode {
            let awaitsBlock = book.undecided.isEmpty && book.unmined.min() == last.count && shorterSince == nil
            let lifetime = awaitsBlock ? Self.longestWaitForBlock : Self.surveyLifetime
            if !last.hasLooseEnds, !now.hasReached(last.time.adding(lifetime)) { request.unchangedHead = last.head }
            request.focus = focus(after: last, in: book, at: now)
        }
        // Slots that were missed before go last, so that they can't keep new ones from being looked up.
        let undecided = book.undecided.filter { nextLookups[$0].map { now.hasReached($0.due) } ?? true }
        let slots = (book.unmined.sorted() + undecided.sorted()).map { (slot: $0, isMissed: absences[$0] != nil) }
        let ordered = slots.filter { !$0.isMissed } + slots.filter(\.isMissed)
        request.lookups = ordered.prefix(Self.mostLookups).map { lookup(of: $0.slot, in: book) }
        request.lowestLeftOut = ordered.dropFirst(Self.mostLookups).filter { !$0.isMissed }.map(\.slot).min()
        request.blocks = Set(book.mined.values.lazy.map(\.block)).sorted()
        request.expectedHashes = Dictionary(book.mined.values.lazy.map { ($0.block, $0.blockHash) }) { one, other in
            // Two receipts contradict each other, so neither matches.
            one == other ? one : []
        }
        return request
    }

    private func focus(after last: SurveyMark, in book: Book<Self>, at now: Moment) -> EVMSurveyRequest.Focus {
        guard book.undecided.isEmpty else { return .count }
        if book.unmined.isEmpty {
            return !book.mined.isEmpty && last.count == stored.minedCount ? .blocks : .count
        }
        guard settings.isDeposit, book.mined.isEmpty, book.unmined == [last.count], let reading = newestReading,
            !now.hasReached(reading.time.adding(Self.longestWaitForBlock))
        else { return .count }
        let ids = book.occupants(of: last.count).compactMap(\.attempt.id)
        return ids.count == 1 ? .receipt(of: ids[0], in: last.count) : .count
    }

    private func lookup(of slot: Slot, in book: Book<Self>) -> EVMSurveyRequest.Lookup {
        let candidates = book.occupants(of: slot).reversed().compactMap { occupant -> EVMSurveyRequest.Candidate? in
            let attempt = occupant.attempt
            let recovered = attempt.isCancellation ? nil : book[occupant.key]?.transfer?.template.tokenTransfer
            return attempt.id.map {
                EVMSurveyRequest.Candidate(
                    id: $0, isCancellation: attempt.isCancellation,
                    tokenTransfer: attempt.transaction == nil ? recovered : attempt.transaction?.tokenTransfer)
            }
        }
        return EVMSurveyRequest.Lookup(slot: slot, candidates: candidates)
    }

    package mutating func record(_ survey: EVMSurvey, in book: Book<Self>, at now: Moment) -> SurveyResult {
        guard let view = survey.view else {
            if survey.failure != nil { lastSurvey = nil }
            return SurveyResult(failure: survey.failure)
        }
        lastSurvey = nil
        if let genesis = view.genesis {
            let abandoned = record(genesis: genesis, in: book)
            guard abandoned.isEmpty else { return SurveyResult(findings: abandoned) }
        }
        if let pendingCount = view.pendingCount {
            compare(pendingCount: pendingCount, minedCount: view.count, finalCount: stored.finalCount, in: book)
        }
        // Nothing that a copy of the chain says about these transactions counts, and none is sent there.
        guard isOnKnownNode else {
            return SurveyResult(failure: SignerError(.needsConfirmation, words(for: .otherNode)))
        }
        if view.isFinalizedByNode { stored.hasFinalizedTag = true }
        var findings = findingsOfMinedSlots(survey, view, book, now)
        findings += findingsOfLookups(survey, view, book, now)
        recountMined(after: findings, in: book)
        rememberFinal(among: findings, in: book, at: now)
        findings += findingsOfFreedSlots(view, book, now)
        if survey.failure == nil {
            let hasLooseEnds = !findings.isEmpty || !absences.isEmpty || survey.isPartial
            lastSurvey = SurveyMark(time: now, head: view.head, count: view.count, hasLooseEnds: hasLooseEnds)
        }
        return SurveyResult(
            findings: findings, head: survey.failure == nil ? view.head : nil, isPartial: survey.isPartial,
            failure: survey.failure)
    }

    /// The node's `finalized` was read before the hashes, so a hash at or below it is final too.
    private func isFinal(_ receipt: Receipt, _ survey: EVMSurvey, _ view: ChainView) -> Bool {
        guard let lastFinal = view.lastFinalBlock, receipt.block <= lastFinal else { return false }
        return survey.blockHashes[receipt.block] == receipt.blockHash
    }

    private mutating func finalize(_ receipt: Receipt, in slot: Slot) -> Finding {
        stored.finalCount = max(stored.finalCount, slot + 1)
        return Finding(slot: slot, status: .final(receipt))
    }

    /// Finality and reorgs.
    private mutating func findingsOfMinedSlots(
        _ survey: EVMSurvey, _ view: ChainView, _ book: Book<Self>, _ now: Moment
    ) -> [Finding] {
        let isShorter = view.count < stored.minedCount && book.mined.values.contains { $0.block > view.head }
        shorterSince = isShorter ? shorterSince ?? now : nil
        let isRolledBack = shorterSince.map { now.hasReached($0.adding(Self.longestLag)) } ?? false
        var findings: [Finding] = []
        for (slot, receipt) in book.mined {
            let hash = survey.blockHashes[receipt.block]
            let isGone =
                isRolledBack && receipt.block > view.head && slot >= view.count && view.count >= stored.finalCount
            if isFinal(receipt, survey, view) {
                findings.append(finalize(survey.dated(receipt), in: slot))
            } else if hash != nil && hash != receipt.blockHash || isGone {
                findings.append(Finding(slot: slot, status: .open))
            }
        }
        return findings.sorted { $0.slot < $1.slot }
    }

    private mutating func findingsOfLookups(
        _ survey: EVMSurvey, _ view: ChainView, _ book: Book<Self>, _ now: Moment
    ) -> [Finding] {
        var findings: [Finding] = []
        var found: Set<Slot> = []
        let earlierAbsences = absences
        unjudged = survey.unjudged
        absences = absences.filter { slot, _ in
            let isOpen = book.unmined.contains(slot) || book.undecided.contains(slot)
            return slot < view.count && isOpen && survey.unjudged[slot] == nil
        }
        for (lookup, receipt) in survey.lookups where book.mined[lookup.slot] == nil {
            let (slot, ids) = (lookup.slot, book.occupants(of: lookup.slot).compactMap(\.attempt.id))
            if let receipt = receipt.map(survey.dated) {
                // The transaction can have been withdrawn meanwhile.
                guard ids.contains(receipt.transaction) else { continue }
                findings.append(Finding(slot: slot, status: .mined(receipt)))
                found.insert(slot)
                noteMined(slot)
                if isFinal(receipt, survey, view) { findings.append(finalize(receipt, in: slot)) }
            } else if Set(ids) == Set(lookup.candidates.map(\.id)),
                isLost(slot, since: earlierAbsences[slot], view, book, now)
            {
                findings.append(Finding(slot: slot, status: .unexplained))
            }
        }
        if let highest = found.max() { explain(upTo: highest, in: book, orMined: found) }
        // Receipts of later nonces show that the node's index is not behind.
        for slot in absences.keys where slot < stored.minedCount && slot >= stored.confirmedCount {
            if book.undecided.contains(slot), book.isTaken(slot) { stored.suspects.insert(slot) }
        }
        return findings
    }

    /// A reorg also frees the lower nonces whose transactions the signer never saw mined.
    private mutating func recountMined(after findings: [Finding], in book: Book<Self>) {
        var mined = Set(book.mined.keys)
        for finding in findings {
            if finding.status == .open { mined.remove(finding.slot) }
            if finding.status.receipt != nil { mined.insert(finding.slot) }
        }
        stored.minedCount = max(stored.finalCount, mined.max().map { $0 + 1 } ?? 0)
    }

    /// A reorg can undo the transaction that the signer never identified. Its nonce then holds up all later ones.
    private mutating func findingsOfFreedSlots(_ view: ChainView, _ book: Book<Self>, _ now: Moment) -> [Finding] {
        let used = max(view.count, stored.minedCount, stored.finalCount)
        let freed = book.undecided.filter { $0 >= used && book.hasAttempt(.unexplained, in: $0) }.sorted()
        unusedSince = Dictionary(uniqueKeysWithValues: freed.map { ($0, unusedSince[$0] ?? now) })
        return freed.filter { now.hasReached((unusedSince[$0] ?? now).adding(Self.longestLag)) }.map { slot in
            nextLookups[slot] = nil
            return Finding(slot: slot, status: .open)
        }
    }

    private mutating func noteMined(_ slot: Slot) {
        stored.minedCount = max(stored.minedCount, slot + 1)
        stored.suspects.remove(slot)
        absences[slot] = nil
        nextLookups[slot] = nil
    }

    /// Whether a used nonce without a receipt becomes unexplained now. Receipts can lag behind the count, so a sent
    /// transaction gets until its block would be final, and `--stuck-after`.
    private mutating func isLost(
        _ slot: Slot, since earlier: Absence?, _ view: ChainView, _ book: Book<Self>, _ now: Moment
    ) -> Bool {
        let absence = earlier ?? Absence(time: now, block: view.head)
        absences[slot] = absence
        guard book.unmined.contains(slot) else {
            // The signer keeps looking, but less and less often.
            let pause = nextLookups[slot].map { min($0.pause * 5 / 4, .seconds(3600)) } ?? .seconds(1)
            nextLookups[slot] = (now.adding(pause), pause)
            return book.hasAttempt(.open, in: slot)
        }
        guard earlier != nil, let lastFinal = view.lastFinalBlock else { return false }
        return absence.block <= lastFinal && now.hasReached(absence.time.adding(settings.stuckAfter))
    }

    package func mayBroadcast(in slot: Slot) -> Bool {
        // On a chain that was reset, they would wait in the pool until the nonces are used again.
        guard let count = lastSurvey?.count, count >= stored.finalCount else { return false }
        return slot >= count
    }

    package func obstacle(before slot: Slot, in book: Book<Self>) -> String? {
        guard let count = lastSurvey?.count else { return nil }
        if let cause = unjudged[slot] {
            return "It has a receipt without a Transfer event, so the signer needs its whole block to tell whether it "
                + "paid. Add a node that returns blocks with their transactions. \(cause.sentence)"
        }
        if count > slot { return "Its nonce has been used, but the node has no receipt for it yet." }
        guard count < slot, count >= stored.minedCount, !book.isTaken(count) else { return nil }
        return "It is waiting behind nonce \(count), which wasn't sent from this journal. To replace that "
            + "transaction, call eth_sendTransaction with that nonce and a higher fee, sending to the wallet's own "
            + "address."
    }
}

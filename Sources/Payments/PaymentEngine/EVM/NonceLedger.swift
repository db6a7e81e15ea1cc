// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
package import SignerAPI
package import TextFormats

/// How far the journal and the chain agree about the nonces of one address. This is the part of an EVM account that
/// the journal stores.
package struct NonceLedger: Equatable, Sendable {
    /// Why the journal may not know every id that was paid. Ids are refused until it is confirmed.
    package enum Discrepancy: String, Sendable {
        /// The chain has transactions of the address that are not in the journal.
        case ahead
        /// The chain has another first block.
        case reset
    }

    /// Why a new transaction would not be mined. Nothing is sent until the node catches up, or an operator confirms.
    package enum MissingTransactions: String, Sendable {
        /// The node doesn't have transactions that were final.
        case behind
        /// The node doesn't have transactions that went to another one, which may have been a copy of the chain.
        case otherNode = "other_node"
    }

    /// The hash of the chain's first block; nil while no node has told it.
    package var genesis: [UInt8]?
    /// The origins of the nodes that its transactions go to.
    package var nodes: [String]
    /// Once a node has named a finalized block, a block count never stands in for that.
    package var hasFinalizedTag = false
    /// Each lower nonce belongs to the journal, or was confirmed.
    package var explainedCount: Int64 = 0
    /// Each lower nonce was confirmed, so it is never suspect again.
    package var confirmedCount: Int64 = 0
    /// One more than the highest nonce that is mined, and than the highest that is final.
    package var minedCount: Int64 = 0
    package var finalCount: Int64 = 0
    /// Nonces of the journal that another sender seems to have used. A receipt clears each by itself.
    package var suspects: Set<Slot> = []
    /// The nonces from `explainedCount` on that the audit log accounts for.
    package var logged = RangeSet<Slot>()
    package var discrepancy: Discrepancy?
    /// With `ahead`: the highest count that a node has shown. The discrepancy ends once each lower nonce is explained.
    package var aheadCount: Int64?
    package var missing: MissingTransactions?

    package init(
        genesis: [UInt8]? = nil, nodes: [String], hasFinalizedTag: Bool = false, explainedCount: Int64 = 0,
        confirmedCount: Int64 = 0, minedCount: Int64 = 0, finalCount: Int64 = 0, suspects: Set<Slot> = [],
        discrepancy: Discrepancy? = nil, missing: MissingTransactions? = nil
    ) {
        self.genesis = genesis
        self.nodes = nodes
        self.hasFinalizedTag = hasFinalizedTag
        self.explainedCount = explainedCount
        self.confirmedCount = confirmedCount
        self.minedCount = minedCount
        self.finalCount = finalCount
        self.suspects = suspects
        self.discrepancy = discrepancy
        self.missing = missing
    }

    fileprivate mutating func recordAhead(count: Int64) {
        discrepancy = discrepancy ?? .ahead
        aheadCount = max(aheadCount ?? 0, count)
    }

    /// Whether ids, or all payments, are refused.
    package var needsConfirmation: Bool { discrepancy != nil || missing != nil || !suspects.isEmpty }
}

// Compares the journal with the chain.

extension EVMFamily {
    /// - Returns: findings that abandon every open slot, if the chain is another one with the same id.
    mutating func record(genesis: [UInt8], in book: Book<Self>) -> [Finding] {
        guard let known = stored.genesis, known != genesis else {
            stored.genesis = genesis
            return []
        }
        let findings = restart(genesis: genesis, in: book)
        stored.discrepancy = .reset
        return findings
    }

    /// - Parameter finalCount: the ledger's when the node was asked, because a reading can be older than the ledger.
    mutating func compare(pendingCount: Int64, minedCount: Int64, finalCount: Int64, in book: Book<Self>) {
        let explained = firstUnexplainedNonce(in: book)
        hasUnknownInPool = false
        if pendingCount <= explained, minedCount <= explained {
            hasAgreed = true
            // Earlier releases stored no count with this discrepancy.
            if stored.discrepancy == .ahead, stored.aheadCount == nil, explained > stored.explainedCount {
                stored.discrepancy = nil
            }
        } else if hasAgreed, minedCount <= explained {
            // Only a restart can bring an old journal. So this is another program, or a node's mistake, and may pass.
            hasUnknownInPool = true
        } else {
            stored.recordAhead(count: max(pendingCount, minedCount))
        }
        let holdsLaterNonces = stored.minedCount > pendingCount || book.unmined.contains { $0 >= pendingCount }
        if isOnKnownNode || !holdsLaterNonces { stored.nodes = settings.nodes }
        if pendingCount < min(finalCount, stored.finalCount) {
            stored.missing = .behind
        } else {
            stored.missing = isOnKnownNode ? nil : .otherNode
        }
    }

    var isOnKnownNode: Bool { stored.nodes.contains(where: settings.nodes.contains) }

    func firstFreeNonce(from start: Slot, in book: Book<Self>) -> Slot {
        var nonce = start
        while book.isTaken(nonce) { nonce += 1 }
        return nonce
    }

    private func firstUnexplainedNonce(in book: Book<Self>) -> Slot {
        var nonce = firstFreeNonce(from: stored.explainedCount, in: book)
        for range in stored.logged.ranges where range.contains(nonce) {
            nonce = firstFreeNonce(from: range.upperBound, in: book)
        }
        return nonce
    }

    package func unexplainedSlot(below count: Int64, in book: Book<Self>) -> String? {
        firstUnexplainedNonce(in: book) < count ? unknownTransactionsSentence : nil
    }

    /// A mined nonce shows that all lower ones are used.
    mutating func explain(upTo nonce: Slot, in book: Book<Self>, orMined mined: Set<Slot>) {
        while case let next = stored.explainedCount, next <= nonce,
            book.isTaken(next) || mined.contains(next) || stored.logged.contains(next)
        {
            stored.explainedCount += 1
        }
        stored.logged.remove(contentsOf: 0..<stored.explainedCount)
        if stored.explainedCount <= nonce { stored.recordAhead(count: nonce + 1) }
    }

    package mutating func record(loggedSlots: Set<Slot>, in book: Book<Self>, at now: Moment) {
        for slot in loggedSlots.sorted() where slot >= stored.explainedCount {
            stored.logged.insert(contentsOf: slot..<slot + 1)
        }
        // A program can sign any nonces. One that is left out only needs a confirmation.
        stored.logged = RangeSet(stored.logged.ranges.prefix(1000))
        let explained = firstUnexplainedNonce(in: book)
        if stored.discrepancy == .ahead, let count = stored.aheadCount, count <= explained {
            stored.discrepancy = nil
            stored.aheadCount = nil
        }
        if let count = newestReading?.pendingCount, count <= explained { hasUnknownInPool = false }
        nextLookups = [:]
        lastSurvey = nil
    }

    // MARK: Refusing and confirming

    package func requireMatchingChain(forID hasID: Bool) throws(SignerError) {
        if let missing = stored.missing {
            let hint =
                switch missing {
                case .behind:
                    """
                    if the node is lagging, try again later; if the chain was reset, run renclave payments confirm \
                    --reset
                    """
                case .otherNode:
                    """
                    to send them to this node, run renclave payments confirm --resend; if they were from a \
                    rehearsal, use --reset instead
                    """
                }
            throw SignerError(
                .needsConfirmation, words(for: missing), hint: hint, field: LackingTransactions.field,
                mayPass: missing == .behind)
        }
        guard hasID, let sentence = discrepancySentence else { return }
        throw SignerError(
            .needsConfirmation, sentence,
            hint: "if none of the IDs that you will send has been paid by them, run renclave payments confirm",
            mayPass: stored.discrepancy == nil
        ).marked(as: .unexplainedNonce)
    }

    /// A reorg can free a suspect nonce together with lower ones that only the audit log has. The suspect then gets no
    /// receipt until those are signed again. But that also lets the transaction in the suspect nonce be mined again. So
    /// the audit log must account for that nonce, which is all that ``compare`` asks of a nonce that isn't suspect.
    package func precedesUnknownTransactions(_ payment: Payment<Self>, in book: Book<Self>) -> Bool {
        guard stored.discrepancy == nil, !hasUnknownInPool, let lowestSuspect = stored.suspects.min(),
            stored.suspects.allSatisfy({ isLogged($0, in: book) }),
            case .only(let nonce) = payment.permittedSlots, nonce < lowestSuspect
        else { return false }
        return payment.attempts.contains { $0.slot == nonce && $0.id != nil }
    }

    /// The ledger forgets a logged nonce once a later one was mined, but the book keeps its transaction.
    private func isLogged(_ nonce: Slot, in book: Book<Self>) -> Bool {
        stored.logged.contains(nonce) || book.occupants(of: nonce).contains { !$0.attempt.isSent }
    }

    package mutating func confirm(
        lacking: LackingTransactions?, by quote: EVMQuote, in book: Book<Self>
    ) throws(SignerError) -> ConfirmationResult {
        let sentences = [stored.missing.map(words(for:)), discrepancySentence].compactMap(\.self)
        var result = ConfirmationResult(
            ended: sentences.isEmpty ? nil : sentences.joined(separator: " "),
            stopsWaitingPayments: discrepancySentence != nil)
        let count = max(quote.reading.pendingCount, quote.reading.minedCount)
        switch (lacking, stored.missing) {
        case (.reset, .some):
            result.findings = restart(genesis: quote.reading.genesis, in: book)
            // They can be the rest of a rehearsal.
            result.stopsWaitingPayments = true
        case (.resend, .otherNode):
            result.findings = book.mined.keys.filter { $0 >= count }.sorted().map { Finding(slot: $0, status: .open) }
            stored.minedCount = min(stored.minedCount, count)
        default:
            try requireMatchingChain(forID: false)
        }
        stored.explainedCount = max(stored.explainedCount, count)
        stored.confirmedCount = max(stored.confirmedCount, count)
        stored.nodes = settings.nodes
        stored.suspects = []
        stored.discrepancy = nil
        stored.aheadCount = nil
        stored.missing = nil
        hasUnknownInPool = false
        lastSurvey = nil
        return result
    }

    /// Begins again on a chain that was reset. Nothing is erased, and what was still open has an unknown outcome.
    private mutating func restart(genesis: [UInt8]?, in book: Book<Self>) -> [Finding] {
        stored = NonceLedger(genesis: genesis, nodes: settings.nodes)
        forgetChain()
        return book.watchedSlots.map { Finding(slot: $0, status: .abandoned) }
    }

    /// nil if the journal explains every nonce.
    package var discrepancySentence: String? {
        if stored.discrepancy == .reset {
            return "Chain \(chainID) has been reset since \(address) last sent a transaction."
        }
        guard stored.discrepancy == .ahead || hasUnknownInPool || !stored.suspects.isEmpty else { return nil }
        return unknownTransactionsSentence
    }

    private var unknownTransactionsSentence: String {
        "\(address) has sent transactions on chain \(chainID) that this signer has no record of, not "
            + "even in the audit log. So it can't tell which payment IDs they paid."
    }

    /// Explains to an operator which transactions the node doesn't have.
    package func words(for missing: NonceLedger.MissingTransactions) -> String {
        switch missing {
        case .behind:
            """
            The node is missing transactions from \(address) that were already final. Either the node is lagging, \
            or chain \(chainID) was reset.
            """
        case .otherNode:
            "The node is missing transactions from \(address) that were sent to "
                + "\(stored.nodes.joined(separator: " or ")). If that was a rehearsal, they must not be sent to this "
                + "node."
        }
    }
}

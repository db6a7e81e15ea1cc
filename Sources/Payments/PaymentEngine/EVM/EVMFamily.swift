// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent
import NodeCache
import SignerAPI
package import TextFormats

/// One address on an EVM chain. A slot is a nonce: two transactions with one nonce conflict, and an attempt is dead
/// once another transaction of the journal has its nonce in a finalized block.
package struct EVMFamily: ChainFamily {
    package typealias Transfer = EVMTransfer
    package typealias Transaction = EVMTransaction

    /// What the signer's options decide about an EVM chain.
    package struct Settings: Sendable {
        /// The origins of the signer's nodes.
        var nodes: [String]
        /// How many blocks make a transaction final, its own included; nil if the node's `finalized` decides.
        var confirmations: Int64?
        var stuckAfter = Duration.seconds(600)
        /// nil if the approvals of `eth_sendTransaction` cover the exact bytes.
        var maxFee: FeeCap?
        /// Whether the chain is known to have `finalized`, even if its node names no such block, as after a crash.
        package var hasFinalizedTag = false
        /// Whether the address is a deposit's, which only sweeps send from.
        package var isDeposit = false

        package init(
            nodes: [String], confirmations: Int64? = nil, stuckAfter: Duration = .seconds(600), maxFee: FeeCap? = nil
        ) {
            self.nodes = nodes
            self.confirmations = confirmations
            self.stuckAfter = stuckAfter
            self.maxFee = maxFee
        }
    }

    /// So many payments must follow each other closely before they count as a burst.
    private static let shortestBurst = 8
    /// The longer a list is, the less often it reads the account.
    private static let paymentsPerSecondOfLifetime = 100
    private static let mostOtherTokens = 4
    /// More than a usual token's transfer needs. Too much only costs a nearly empty wallet another reading.
    private static let ampleTokenGas: UInt64 = 200_000

    let address: EthereumAddress
    let chainID: Amount
    let settings: Settings
    package var stored: NonceLedger
    /// Whether this process has seen the journal explain all that the node counts.
    var hasAgreed = false
    /// Whether the last reading showed a pending transaction that the journal doesn't have.
    var hasUnknownInPool = false
    /// Since when the chain counts a nonce, although none of its transactions has a receipt.
    var absences: [Slot: Absence] = [:]
    /// The last survey's ``EVMSurvey/unjudged``.
    var unjudged: [Slot: SignerError] = [:]
    /// When to look again for the transactions of an unexplained nonce.
    var nextLookups: [Slot: (due: Moment, pause: Duration)] = [:]
    /// The last survey that was complete.
    var lastSurvey: SurveyMark?
    /// Since when the node's chain has ended below a block that it had shown.
    var shorterSince: Moment?
    /// Since when every survey has shown an unexplained nonce as unused.
    var unusedSince: [Slot: Moment] = [:]
    /// The lowest nonce first.
    var recentlyFinal: [(slot: Slot, transaction: EVMTransaction, seen: Moment)] = []
    /// The one that was requested last.
    private(set) var newestReading: AccountReading?
    /// The time of the reading that a quote has been asked to renew.
    private var renewedReading: Moment?
    private var hasAskedForGenesis = false
    private var burst: (length: Int, last: Moment)?

    package init(address: EthereumAddress, chainID: Amount, settings: Settings, stored: NonceLedger) {
        self.address = address
        self.chainID = chainID
        self.settings = settings
        self.stored = stored
    }

    package static var transactionsExpire: Bool { false }
    package static var finalityPause: Duration { .seconds(30) }
    package var accountDescription: String { "\(address) on chain \(chainID)" }

    package static func slot(namedIn transfer: EVMTransfer) -> Slot? { transfer.nonce }

    package func slot(forLogged attempt: Attempt<Self>, at now: Moment) -> Slot { attempt.slot }

    package func isCancellation(_ transfer: EVMTransfer) -> Bool { transfer.template.cancels(for: address) }

    package static func isPlainTransfer(_ transfer: EVMTransfer) -> Bool { transfer.template.isPlainTransfer }

    mutating func forgetChain() {
        absences = [:]
        nextLookups = [:]
        lastSurvey = nil
        shorterSince = nil
        unusedSince = [:]
        recentlyFinal = []
        newestReading = nil
    }

    // MARK: Quotes

    package mutating func quoteRequest(for goal: Goal<Self>?, in book: Book<Self>, at now: Moment) -> EVMQuoteRequest {
        var request = EVMQuoteRequest(
            address: address, time: now,
            expectedCount: firstFreeNonce(from: max(stored.explainedCount, stored.minedCount), in: book),
            minedCount: stored.minedCount, finalCount: stored.finalCount)
        request.wantsGenesis = goal == nil || !isOnKnownNode || stored.genesis == nil && !hasAskedForGenesis
        request.isOfIdleDeposit = settings.isDeposit && !book.hasWatchedSlots
        var mayShare = false
        switch goal {
        case .pay(let order, let earlier, _):
            request.price(order.transfer)
            request.fitting = order.continues ? .first : nil
            request.followsSweep = order.summary.toWallet != nil && earlier == nil
            if order.id != nil {
                request.assets = [nil] + (order.transfer.template.tokenTransfer.map { [$0.token] } ?? [])
                // Only the node knows whether its chain accepts so little gas.
                let template = order.transfer.template
                if order.transfer.hasGas, template.gas < Gas.least(for: template) { request.estimate = .optional }
            }
            mayShare =
                order.transfer.nonce == nil && earlier?.permittedSlots ?? .any == .any
                && !seemsShort(for: order.transfer.template, at: request.expectedCount, in: book)
        case .replace(let order, _):
            request.price(order.transfer)
        case .bump(_, let slot):
            request.pricing = sentTransactions(in: slot, book).last
            request.isReplacement = true
            // A rollup's data fee is part of the gas, and can have risen.
            request.estimate = .optional
            request.assets = [nil]
            mayShare = true
        case .reprice(let payment, let slot, let isRefused):
            request.pricing = sentTransactions(in: slot, book).last
            request.isReplacement = isRefused && payment.followsPrices
            request.estimate = payment.followsPrices ? .optional : .none
            request.fitting = payment.followsPrices ? .replacement : nil
            request.assets = [nil]
            mayShare = true
        case .cancel(let payment, _, _):
            request.pricing = cancellation?.template
            request.isReplacement = true
            request.fitting = payment.followsPrices ? .replacement : nil
            request.estimate = .required
            request.assets = [nil]
        case nil: break
        }
        mayShare = mayShare && !stored.needsConfirmation && !hasUnknownInPool
        // A sweep requests its top-ups in groups, with pauses that end a burst.
        request.joinsReading = mayShare && request.followsSweep && !settings.isDeposit
        if isInBurst(at: now), mayShare {
            request.sharedReading = reading(toShareWith: request, at: now)
            if request.sharedReading == nil, !request.assets.isEmpty { request.assets += tokens(beside: request) }
        }
        return request
    }

    /// One quote renews a reading that has become old. Those that are fetched beside it still use the old one.
    private mutating func reading(toShareWith request: EVMQuoteRequest, at now: Moment) -> AccountReading? {
        guard let reading = newestReading, reading.serves(request) else { return nil }
        let lifetime = renewedReading == reading.time ? readingLifetime * 2 : readingLifetime
        guard now.hasReached(reading.time.adding(lifetime)) else { return reading }
        renewedReading = reading.time
        return nil
    }

    /// Those of the last reading that a request doesn't need. With them, a list that has several tokens shares its
    /// readings too.
    private func tokens(beside request: EVMQuoteRequest) -> [EthereumAddress?] {
        guard let newestReading else { return [] }
        let others = newestReading.balances.keys.compactMap { $0 }.filter { !request.assets.contains($0) }
        return others.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }.prefix(Self.mostOtherTokens).map { $0 }
    }

    package mutating func record(quote: EVMQuote, in book: Book<Self>) -> [Finding] {
        let reading = quote.reading
        // A shared reading can be older than those of the jobs that were queued ahead.
        guard reading.time.hasReached(newestReading?.time ?? reading.time) else { return [] }
        hasAskedForGenesis = true
        if let genesis = reading.genesis {
            let abandoned = record(genesis: genesis, in: book)
            guard abandoned.isEmpty else { return abandoned }
        }
        compare(
            pendingCount: reading.pendingCount, minedCount: reading.minedCount, finalCount: reading.finalCountBefore,
            in: book)
        newestReading = reading
        if settings.isDeposit, !book.hasWatchedSlots, isOnKnownNode, let head = reading.head {
            // A survey would find no more until another block comes.
            lastSurvey = SurveyMark(time: reading.time, head: head, count: reading.minedCount, hasLooseEnds: false)
        }
        // Without a transaction ID there is nothing to look up, so a used nonce is unexplained at once.
        return book.undecided.filter {
            $0 < reading.minedCount && book.occupants(of: $0).isEmpty && book.hasAttempt(.open, in: $0)
        }
        .sorted().map { Finding(slot: $0, status: .unexplained) }
    }

    /// The payments of a burst share one reading of the account for this long, so that readings take little of a slow
    /// node's time. Safety never rests on its age, because any node can lag.
    private var readingLifetime: Duration {
        let shortest = Duration.seconds(max(1, (burst?.length ?? 0) / Self.paymentsPerSecondOfLifetime))
        return min(max((newestReading?.duration ?? .zero) * 10, shortest), .seconds(10))
    }

    /// A wallet that is short may have been funded since. A template has no fee yet, so the previous payment stands in.
    private func seemsShort(for template: EthereumTransaction, at nonce: Slot, in book: Book<Self>) -> Bool {
        guard let newestReading else { return false }
        let quote = addingFinalTransactions(to: EVMQuote(reading: newestReading))
        var samples = [EVMTransaction(template)]
        if let previous = book.newestTransactions(in: nonce - 1..<nonce).last {
            samples.append(previous)
            if template.tokenTransfer != nil, previous.tokenTransfer == nil {
                var priced = template.with(Prices(previous.unsigned))
                priced.gas = Amount(Self.ampleTokenGas)
                samples.append(EVMTransaction(priced))
            }
        }
        return samples.contains {
            (try? requireFunds(for: $0, at: nonce, quote, book)) == nil
        }
    }

    private mutating func isInBurst(at now: Moment) -> Bool {
        let continues = burst.map { !now.hasReached($0.last.adding(readingLifetime)) } ?? false
        let length = continues ? (burst?.length ?? 0) + 1 : 1
        burst = (length, now)
        return length > Self.shortestBurst
    }

    /// A transaction that pays nothing to the sender itself.
    var cancellation: EVMTransfer? { try? EVMTransfer(chainID: chainID, paying: .zero, of: nil, to: address) }

    /// The newest is last.
    func sentTransactions(in slot: Slot, _ book: Book<Self>) -> [EthereumTransaction] {
        book.occupants(of: slot).filter(\.attempt.isSent).compactMap(\.attempt.transaction?.unsigned)
    }

    // MARK: The node's reply

    package mutating func classify(_ reply: BroadcastReply, in slot: Slot, isNewPayment: Bool) -> Delivery {
        guard let error = reply.error else { return reply.nodeHasIt ? .alreadyKnown : .accepted }
        if reply.nodeHasIt { return .alreadyKnown }
        guard let rejection = error.nodeRejection else { return .unclear(error) }
        if rejection == .alreadyKnown { return .alreadyKnown }
        if rejection == .nonceTooLow {
            // A forwarder may have repeated our own broadcast. Then its receipt clears the suspicion.
            if isNewPayment, slot >= max(stored.confirmedCount, stored.minedCount) { stored.suspects.insert(slot) }
            lastSurvey = nil
            return .slotUsed(error)
        }
        guard !reply.mayHaveSpread else { return .unclear(error) }
        if rejection == .poolFull { return .poolFull(error) }
        return .refused(error, higherFeeHelps: rejection == .underpriced || rejection == .gasTooLow)
    }
}

/// The value of `--max-fee`.
package struct FeeCap: Sendable {
    package static let rule = #"must be an amount such as "0.02 ETH", or a whole number of wei"#
    /// Of the coin of every EVM chain.
    private static let decimals = 18

    /// As it was written. Only the enclave knows the symbol of the chain's coin.
    let text: String
    package let wei: Amount

    /// nil if the text breaks ``rule``.
    package init?(_ text: String) {
        let words = text.split(separator: " ")
        guard let number = words.first, words.count <= 2,
            let wei = Amount(String(number), decimals: words.count == 2 ? Self.decimals : 0)
        else { return nil }
        self.text = text
        self.wei = wei
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
package import SignerAPI
package import TextFormats

// Chooses the nonce, the gas and the prices of a transaction.

extension EVMFamily {
    /// Clients that number their transactions send them concurrently, so a lower nonce can arrive a moment later.
    private static let timeToFillGap = Duration.seconds(1)

    package func build(
        _ goal: Goal<Self>, from quote: EVMQuote, in book: Book<Self>, at now: Moment
    ) throws(SignerError) -> Draft<Self>? {
        let quote = addingFinalTransactions(to: quote)
        switch goal {
        case .pay(let order, let earlier, let age):
            let counts = newestReading ?? quote.reading
            guard let nonce = try nonce(for: order, after: earlier, age: age, counts, book) else { return nil }
            return try payment(order, after: earlier, at: nonce, quote, book)
        case .replace(let order, let payment):
            guard let nonce = order.transfer.nonce else { return nil }
            let transaction = awaitingApprovals(payment, for: order) ?? priced(order.transfer, at: nonce, quote, book)
            return replacement(EVMTransaction(transaction, sidecar: order.transfer.sidecar), of: payment, at: nonce)
        case .bump(let payment, let nonce): return try bump(payment, at: nonce, quote, book)
        case .reprice(let payment, let nonce, let isRefused):
            return try reprice(payment, at: nonce, isRefused: isRefused, quote, book)
        case .cancel(let payment, let nonce, let isPooled): return try cancel(payment, at: nonce, isPooled, quote, book)
        }
    }

    package static func id(ofUnsigned transaction: EVMTransaction) -> TransactionID? { nil }

    // MARK: The nonce

    /// - Returns: nil if an earlier attempt without an id has a nonce that may never be reached.
    private func nonce(
        for order: Order<Self>, after earlier: Payment<Self>?, age: Duration, _ reading: AccountReading,
        _ book: Book<Self>
    ) throws(SignerError) -> Slot? {
        let used = max(reading.minedCount, stored.minedCount, stored.finalCount)
        let free = firstFreeNonce(from: max(reading.pendingCount, used), in: book)
        guard let earlier, case .only(let last) = earlier.permittedSlots else {
            guard let named = order.transfer.nonce else { return book.yieldedSlots.first { $0 >= used } ?? free }
            try require(named, notBelow: used, norBehind: free, age: age, book)
            return named
        }
        if let named = order.transfer.nonce {
            guard named == last else { throw .mustWait(for: earlier, "hasn't been used yet") }
            try require(named, notBelow: used, norBehind: free, age: age, book)
            return named
        }
        if last > free {
            if order.id != nil { throw .mustWait(for: earlier, "comes after the unused nonce \(free)") }
            if earlier.transfer?.nonce != nil { return nil }
        }
        // A transaction that the audit log shows may be stuck in the pool, and can be signed again.
        let isOwnInPool = book.occupants(of: last).contains { $0.key == earlier.key }
        guard last >= used, last >= reading.pendingCount || isOwnInPool || book.yieldedSlots.contains(last) else {
            throw .mustWait(for: earlier, "has been used by a transaction that the signer hasn't identified yet")
        }
        return last
    }

    /// A transaction behind a gap would stay in the pool until some unrelated payment fills the gap.
    private func require(
        _ named: Slot, notBelow used: Int64, norBehind free: Slot, age: Duration, _ book: Book<Self>
    ) throws(SignerError) {
        guard named >= used || book.unmined.contains(named) else { throw .slotUsed(named) }
        guard named > free else { return }
        let isBlocked = book.payments(in: free).contains { $0.transfer?.nonce == free }
        guard isBlocked || age < Self.timeToFillGap else { return }
        throw SignerError(
            .noncePending,
            "Nonce \(named) comes after nonce \(free), whose transaction hasn't been signed. This transaction "
                + "was not sent, because it would be mined as soon as any other payment used nonce \(free).",
            hint: "send the transaction with nonce \(free) first; it may be waiting for approvals")
    }

    package func requireUnused(_ slot: Slot, by quote: EVMQuote, in book: Book<Self>) throws(SignerError) {
        let count = book.isTaken(slot) ? quote.reading.minedCount : quote.reading.pendingCount
        guard count > slot else { return }
        throw SignerError(
            .noncePending,
            "This payment was last requested with nonce \(slot). A transaction has used that nonce, but the "
                + "signer doesn't know which one yet.", hint: "try again in a moment")
    }

    // MARK: A payment

    private func payment(
        _ order: Order<Self>, after earlier: Payment<Self>?, at nonce: Slot, _ quote: EVMQuote, _ book: Book<Self>
    ) throws(SignerError) -> Draft<Self> {
        let isInDoubt = mayEqualUnknownTransaction(order, at: nonce, book)
        let offset = isInDoubt ? 1 : book.offset(for: order, after: earlier, in: nonce)
        var unsigned = priced(order.transfer, at: nonce, offset: offset, quote, book)
        let lowest = lowestPrices(for: order, like: unsigned, at: nonce, quote, book)
        if let lowest, let funds = Funds(at: nonce, quote, book) { unsigned = funds.fitting(unsigned, atLeast: lowest) }
        if order.continues, sentTransactions(in: nonce, book).isEmpty {
            unsigned = fittingFirstPrice(unsigned, of: order, after: earlier, quote)
        }
        // While approvals cover the exact bytes, these stay the same.
        if let earlier, earlier.maxFee == nil, earlier.transfer?.written == order.transfer.written,
            let exact = awaitingApprovals(earlier, for: order, offset: offset), exact.nonce == unsigned.nonce
        {
            unsigned = exact
        }
        let transaction = EVMTransaction(unsigned, sidecar: order.transfer.sidecar)
        // Once it is signed, a payment with an id keeps its nonce. So one that no node would take is refused before.
        if order.id != nil {
            try Self.requireEnoughGas(unsigned, quote)
            try requireFunds(for: transaction, at: nonce, lowest: lowest, quote, book)
        }
        return Draft(
            slot: nonce, transaction: transaction, isCancellation: false,
            maxFee: approvedFee(for: transaction, of: order, after: earlier, quote),
            lacksRoomToRise: lacksRoomToRise(unsigned, at: nonce, of: order, after: earlier, quote, book))
    }

    /// The book lacks a logged transaction that is unchecked, and an old one of the `sign` call after a restart.
    private func mayEqualUnknownTransaction(_ order: Order<Self>, at nonce: Slot, _ book: Book<Self>) -> Bool {
        guard order.id != nil, order.transfer.nonce == nil else { return false }
        return stored.logged.contains(nonce) && book.occupants(of: nonce).isEmpty
    }

    /// nil unless the signer manages the order's price.
    private func lowestPrices(
        for order: Order<Self>, like transaction: EthereumTransaction, at nonce: Slot, _ quote: EVMQuote,
        _ book: Book<Self>
    ) -> Prices? {
        guard order.continues, !order.transfer.hasPrice, !order.transfer.hasTip else { return nil }
        let current = quote.reading.market.currentPrices(forType: transaction.type)
        let rivals = sentTransactions(in: nonce, book)
        return rivals.isEmpty ? current : Prices(outbidding: rivals).raised(to: current)
    }

    /// - Parameter offset: added to the gas limit, also to a client's, only to change the bytes.
    private func priced(
        _ transfer: EVMTransfer, at nonce: Slot, offset: UInt64 = 0, _ quote: EVMQuote, _ book: Book<Self>
    ) -> EthereumTransaction {
        var transaction = transfer.transaction(nonce: nonce, estimate: quote.gasEstimate, market: quote.reading.market)
        if offset > 0, transaction.gas + Amount(offset) <= Gas.most {
            transaction.gas = transaction.gas + Amount(offset)
        } else if offset > 0, !transfer.hasPrice {
            transaction.price = transaction.price + Amount(offset)
        }
        let rivals = sentTransactions(in: nonce, book)
        guard !transfer.hasPrice, !transfer.hasTip, !rivals.isEmpty else { return transaction }
        return transaction.with(Prices(outbidding: rivals).raised(to: Prices(transaction)))
    }

    /// The payment's last transaction, if that is in the inbox and does what the order wants.
    private func awaitingApprovals(
        _ payment: Payment<Self>, for order: Order<Self>, offset: UInt64 = 0
    ) -> EthereumTransaction? {
        guard payment.refusal?.request != nil, let last = payment.attempts.last?.transaction?.unsigned,
            last.effect == order.effect
        else { return nil }
        let transfer = order.transfer
        let hasOtherPrice = transfer.hasPrice && transfer.template.price != last.price
        let hasOtherTip = transfer.hasTip && transfer.template.priorityFee != last.priorityFee
        let hasOtherGas = transfer.hasGas && transfer.template.gas + Amount(offset) != last.gas
        return hasOtherPrice || hasOtherTip || hasOtherGas ? nil : last
    }

    /// nil if approvals cover the exact bytes.
    private func approvedFee(
        for transaction: EVMTransaction, of order: Order<Self>, after earlier: Payment<Self>?, _ quote: EVMQuote
    ) -> String? {
        // Another limit would make another request, which no one has approved or rejected.
        var limit = settings.maxFee?.text
        if limit == nil, earlier?.keepsFeeLimit == true { limit = earlier?.maxFee }
        // A payment that waits by itself must outlive its nonce, and prices that rise meanwhile.
        if limit == nil, order.continues { limit = feeLimitForApprovers(of: transaction.unsigned, quote).description }
        return limit != nil && transaction.unsigned.canBeFlexible ? limit : nil
    }

    /// A node's estimate is always enough, because forks lower the intrinsic gas.
    private static func requireEnoughGas(_ transaction: EthereumTransaction, _ quote: EVMQuote) throws(SignerError) {
        let usual = Gas.least(for: transaction)
        let least = min(usual, quote.gasEstimate?.own ?? usual)
        guard transaction.gas < least else { return }
        throw SignerError(RequestError(.outOfRange, "transaction.gas", "must be at least \(least)"))
    }

    // MARK: Replacements

    private func replacement(_ transaction: EVMTransaction, of payment: Payment<Self>, at nonce: Slot) -> Draft<Self> {
        Draft(slot: nonce, transaction: transaction, isCancellation: transaction.unsigned.effect != payment.effect)
    }

    /// The payment's last replacement, if that is in the inbox and can still replace. Then its bytes must stay.
    private func waitingReplacement(of payment: Payment<Self>, covering least: Prices) -> EVMTransaction? {
        guard let transaction = payment.transactionInInbox, Prices(transaction.unsigned).covers(least) else {
            return nil
        }
        return transaction
    }

    private func bump(
        _ payment: Payment<Self>, at nonce: Slot, _ quote: EVMQuote, _ book: Book<Self>
    ) throws(SignerError) -> Draft<Self>? {
        let sent = sentTransactions(in: nonce, book)
        // A client that numbers its transactions also replaces them, and blobs need other prices.
        let isClientsOwn = payment.id == nil && payment.transfer?.nonce != nil
        guard var newest = sent.last, let maxFee = settings.maxFee, !isClientsOwn, newest.type != 3 else { return nil }
        let least = Prices(outbidding: sent)
        if let waiting = waitingReplacement(of: payment, covering: least) {
            return replacement(waiting, of: payment, at: nonce)
        }
        let isRejected = payment.refusal?.reason == Reason.rejected.rawValue
        if isRejected, payment.attempts.last?.transaction?.unsigned.effect == newest.effect { return nil }
        let market = quote.reading.market.prices(forType: newest.type)
        let isBelowMarket = newest.isBelow(quote.reading.market)
        let figures = newest.comparison(with: quote.reading.market)
        let needsMoreGas = quote.gasEstimate.map { $0.own > newest.gas } ?? false
        guard nonce <= quote.reading.minedCount || needsMoreGas || !Prices(newest).covers(market) else { return nil }
        if needsMoreGas, let estimate = quote.gasEstimate { newest.gas = estimate.limit(for: newest) }
        let wanted = least.raised(to: market).capped(at: maxFee.wei, for: newest.gas)
        guard wanted.covers(least) else { throw .feeLimitReached }
        var raised = newest.with(wanted)
        if let funds = Funds(at: nonce, quote, book) {
            raised = funds.fitting(raised, atLeast: least)
            guard funds.covers(raised) else {
                if isBelowMarket { throw shortage(raisingTo: raised, funds, after: figures) }
                return nil
            }
        }
        var draft = replacement(EVMTransaction(raised), of: payment, at: nonce)
        if Prices(raised) != least { draft.fallbacks = [EVMTransaction(newest.with(least))] }
        return draft
    }

    private func cancel(
        _ payment: Payment<Self>, at nonce: Slot, _ isPooled: Bool, _ quote: EVMQuote, _ book: Book<Self>
    ) throws(SignerError) -> Draft<Self>? {
        let sent = sentTransactions(in: nonce, book)
        guard let newest = sent.last, let cancellation else { throw .tooLate }
        guard newest.type != 3 || !isPooled else {
            throw SignerError(
                .failed, .notSupported,
                "Nodes only allow a blob transaction to be replaced by another blob transaction.",
                hint: "send a blob transaction with nonce \(nonce) and all three gas prices doubled")
        }
        let least = Prices(outbidding: sent)
        if let waiting = waitingReplacement(of: payment, covering: least), waiting.unsigned.cancels(for: address) {
            return replacement(waiting, of: payment, at: nonce)
        }
        let priced = cancellation.transaction(nonce: nonce, estimate: quote.gasEstimate, market: quote.reading.market)
        // To cancel twice does nothing, unless prices have risen.
        if newest.cancels(for: address), Prices(newest).covers(Prices(priced)) { return nil }
        var prices = least.raised(to: Prices(priced))
        let lowest = least.raised(to: quote.reading.market.currentPrices(forType: priced.type))
        // A fitted price has left room for this, but not for the usual margin.
        if let room = quote.feeLimitOfRule.map({ prices.capped(at: $0, for: priced.gas) }), room.covers(lowest) {
            prices = room
        }
        var fitted = priced.with(prices)
        if let funds = Funds(at: nonce, quote, book) {
            fitted = funds.fitting(fitted, atLeast: lowest)
            // It can't wait for earlier payments, because its own could be mined with them.
            if !funds.covers(fitted) { fitted = priced.with(lowest) }
            // The node would refuse it, and the earlier cancellation may still be mined.
            if newest.cancels(for: address), funds.shortfall(of: fitted, allowsRaises: false) != .zero { return nil }
        }
        return replacement(EVMTransaction(fitted), of: payment, at: nonce)
    }
}

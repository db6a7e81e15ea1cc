// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent
import Primitives
import SignerAPI

// A price is not part of a payment. For `POST payments`, `send` and sweeps, the signer chooses the first price within
// the limits, and replaces one that the node won't mine. A replacement has the same nonce, so it pays nothing again.

/// What one payment's fee may reach.
package struct FeeBounds: Sendable {
    /// The rule's `max_fee`.
    var ofRule: Amount?
    /// `--max-fee`, or the limit that approvers were shown.
    var own: Amount?

    package init(ofRule: Amount?, own: Amount?) {
        self.ofRule = ofRule
        self.own = own
    }

    /// nil if nothing limits it.
    func highestFee(of transaction: EthereumTransaction) -> Amount? {
        // A cancellation offers over a tenth more for each unit of gas. Only a transfer of coins has no gas to spare.
        let roomy = ofRule.map { transaction.data.isEmpty ? $0.outbiddable(by: transaction.gas) : $0 }
        return [roomy, own].compactMap(\.self).min()
    }

    /// The transaction as it is if no price that can be mined fits. The rules then make it wait.
    package func fitting(_ transaction: EthereumTransaction, in market: FeeMarket) -> EthereumTransaction {
        guard let limit = highestFee(of: transaction) else { return transaction }
        // If it can, it also leaves room for one raise.
        let fitting = [limit.outbiddable(by: transaction.gas), limit].lazy
            .map { Prices(transaction).capped(at: $0, for: transaction.gas) }
            .first { $0.covers(market.currentPrices(forType: transaction.type)) }
        return transaction.with(fitting ?? Prices(transaction))
    }

    /// Whether a replacement can outbid the transaction.
    func leavesRoom(above transaction: EthereumTransaction) -> Bool {
        guard let limit = highestFee(of: transaction) else { return true }
        return transaction.highestFee <= limit.outbiddable(by: transaction.gas)
    }
}

extension Amount {
    /// The highest fee that a transaction with this much gas can outbid within this one.
    fileprivate func outbiddable(by gas: Amount) -> Amount { reduced(by: gas).times(10).divided(by: 11).quotient }
}

/// What to do about the price of a transaction that isn't mined.
enum Repricing {
    case keep
    case replace(EthereumTransaction)
    /// The price is too low, and no better one is within the limits.
    case blocked
    /// The limits permit a better price, but the funds don't cover it.
    case unfunded(EthereumTransaction, Funds)

    /// - Parameters:
    ///   - sent: those with its nonce. The newest is last.
    ///   - isRefused: whether the node has refused the newest one for its price or its gas.
    init(after sent: [EthereumTransaction], isRefused: Bool, quote: EVMQuote, within bounds: FeeBounds, _ funds: Funds?)
    {
        let market = quote.reading.market
        guard var next = sent.last, isRefused || next.isBelow(market) else {
            self = .keep
            return
        }
        let (offered, current) = (Prices(next), market.currentPrices(forType: next.type))
        if let estimate = quote.gasEstimate, estimate.own > next.gas { next.gas = estimate.limit(for: next) }
        let limit = bounds.highestFee(of: next)
        func bounded(_ prices: Prices) -> Prices { limit.map { prices.capped(at: $0, for: next.gas) } ?? prices }
        let (usual, least) = (market.prices(forType: next.type), Prices(outbidding: sent))
        var choices = [(prices: bounded(least.raised(to: usual)), floor: least.raised(to: current))]
        if isRefused, !offered.covers(current) || next.gas != sent.last?.gas {
            // No pool has a refused transaction, so there is nothing to outbid.
            choices.append((prices: bounded(usual), floor: current))
        }
        var result = Repricing.blocked
        for (prices, floor) in choices where prices.covers(floor) {
            let candidate = funds?.fitting(next.with(prices), atLeast: floor) ?? next.with(prices)
            guard !sent.contains(candidate) else { continue }
            if let funds, !funds.covers(candidate) {
                result = .unfunded(candidate, funds)
            } else {
                result = .replace(candidate)
                break
            }
        }
        self = result
    }
}

extension EthereumTransaction {
    /// Whether it offers less than the node's current price.
    func isBelow(_ market: FeeMarket) -> Bool {
        Prices(self).effective(in: market) < market.currentPrices(forType: type).most
    }

    /// A sentence with its price and the node's.
    func comparison(with market: FeeMarket) -> String {
        func gwei(_ price: Amount) -> String { "\(price.text(decimals: 9)) gwei" }
        return "The transaction offers \(gwei(Prices(self).effective(in: market))), and the node's price is "
            + "\(gwei(market.currentPrices(forType: type).most))."
    }
}

extension EVMFamily {
    /// Where raises stop if nothing else limits them, as a multiple of the first fee.
    private static let raiseMultiple: UInt64 = 4

    /// - Returns: nil if its price is high enough.
    /// - Throws: both prices, if it isn't, and the signer may not raise it.
    func reprice(
        _ payment: Payment<Self>, at nonce: Slot, isRefused: Bool, _ quote: EVMQuote, _ book: Book<Self>
    ) throws(SignerError) -> Draft<Self>? {
        let sent = sentTransactions(in: nonce, book)
        guard let newest = sent.last else { return nil }
        let market = quote.reading.market
        let figures = newest.comparison(with: market)
        guard payment.followsPrices, newest.effect == payment.effect else {
            guard newest.isBelow(market) else { return nil }
            throw .lowPrice(figures)
        }
        let (bounds, limit) = raiseBounds(of: payment, above: newest, quote)
        let funds = Funds(at: nonce, quote, book)
        switch Repricing(after: sent, isRefused: isRefused, quote: quote, within: bounds, funds) {
        case .keep: return nil
        case .replace(let next):
            // Approvals cover a raise's exact bytes, so these must not follow the market.
            let transaction = payment.transactionInInbox ?? EVMTransaction(next)
            return Draft(slot: nonce, transaction: transaction, isCancellation: false)
        case .blocked: throw .lowPrice("\(figures) A higher price would exceed \(limit).")
        case .unfunded(let next, let funds): throw shortage(raisingTo: next, funds, after: figures)
        }
    }

    /// - Returns: also their name, for the end of a sentence.
    private func raiseBounds(
        of payment: Payment<Self>, above newest: EthereumTransaction, _ quote: EVMQuote
    ) -> (FeeBounds, String) {
        if payment.review.requiresApprovals {
            let signed = payment.maxFee.flatMap(FeeCap.init)?.wei ?? newest.highestFee
            let bounds = FeeBounds(
                ofRule: quote.feeLimit(permitting: newest, withApprovals: true),
                own: min(signed, settings.maxFee?.wei ?? signed))
            return (bounds, "what approvers have signed, or the rule's max_fee")
        }
        guard settings.maxFee == nil, quote.feeLimitOfRule == nil else {
            let bounds = FeeBounds(ofRule: quote.feeLimitOfRule, own: settings.maxFee?.wei)
            return (bounds, "--max-fee or the rule's max_fee")
        }
        let first = payment.attempts.first { $0.isSent && $0.status.isWatched }?.transaction?.unsigned ?? newest
        let bounds = FeeBounds(ofRule: nil, own: first.highestFee.times(Self.raiseMultiple))
        return (bounds, "four times its first fee. To allow more, set --max-fee")
    }
}

extension SignerError {
    /// Its payment reports the sentence while it isn't mined.
    static func lowPrice(_ sentence: String) -> SignerError {
        SignerError(.feeTooHigh, sentence).marked(as: .lowPrice)
    }
}

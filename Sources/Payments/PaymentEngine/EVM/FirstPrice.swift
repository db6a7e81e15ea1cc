// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent

// A signed payment has a nonce, and every later one waits until it's mined. So the signer asks approvers for a limit
// far above today's fee, and signs a payment only while its price can still be raised. Until then, it holds no nonce.

extension EVMFamily {
    /// Approvers see this multiple of the first fee as its limit, unless their rule or `--max-fee` sets a lower one.
    /// Budgets count only the fee that is signed. The rule's whole `max_fee` would inflate a long list's total.
    package static let approvedMultiple: UInt64 = 32
    /// How many times that limit must still cover the usual fee when the payment is signed.
    private static let leastMultiple: UInt64 = 2

    /// The transaction of a payment that the signer continues, with a price within its limits if there is one.
    func fittingFirstPrice(
        _ usual: EthereumTransaction, of order: Order<Self>, after earlier: Payment<Self>?, _ quote: EVMQuote
    ) -> EthereumTransaction {
        let (market, own) = (quote.reading.market, (settings.maxFee ?? earlier?.keptFeeLimit)?.wei)
        // Within the first rule's limit, a cancellation needs no approvals.
        let fitted = FeeBounds(ofRule: quote.feeLimitOfRule, own: own).fitting(usual, in: market)
        guard order.requiresApprovals(after: earlier) else { return fitted }
        return FeeBounds(ofRule: quote.feeLimitOfApprovals, own: own).fitting(fitted, in: market)
    }

    /// The limit for a new request to approvers, without `--max-fee`.
    func feeLimitForApprovers(of transaction: EthereumTransaction, _ quote: EVMQuote) -> Amount {
        let wanted = transaction.highestFee.times(Self.approvedMultiple)
        return min(wanted, quote.feeLimit(permitting: transaction, withApprovals: true) ?? wanted)
    }

    /// Whether a payment's first transaction must wait for fees to drop, although the rules may permit it.
    func lacksRoomToRise(
        _ transaction: EthereumTransaction, at nonce: Slot, of order: Order<Self>, after earlier: Payment<Self>?,
        _ quote: EVMQuote, _ book: Book<Self>
    ) -> Bool {
        // A deposit address makes no other payments, and those behind a used nonce are waiting already.
        let isAwaited = !book.occupants(of: nonce).isEmpty || book.isTaken(nonce + 1)
        guard order.continues, !quote.isDeposit, !isAwaited else { return false }
        let isApproved = order.requiresApprovals(after: earlier)
        let ofRule = quote.feeLimit(permitting: transaction, withApprovals: isApproved)
        guard FeeBounds(ofRule: ofRule, own: settings.maxFee?.wei).leavesRoom(above: transaction) else { return true }
        // Those limits stop other payments too. A lower one that approvers have signed would stop only this one.
        guard isApproved, settings.maxFee == nil, let signed = earlier?.keptFeeLimit?.wei else { return false }
        if let ofRule, ofRule <= signed { return false }
        let usual = transaction.with(quote.reading.market.prices(forType: transaction.type))
        return usual.highestFee.times(Self.leastMultiple) > signed
    }
}

extension EVMQuote {
    /// The `max_fee` of a transaction's rule. nil also if the fee is higher, which only a later rule can permit.
    func feeLimit(permitting transaction: EthereumTransaction, withApprovals: Bool) -> Amount? {
        guard let limit = withApprovals ? feeLimitOfApprovals : feeLimitOfRule else { return nil }
        return transaction.highestFee <= limit ? limit : nil
    }
}

extension Payment {
    /// The limit that approvers may have seen.
    fileprivate var keptFeeLimit: FeeCap? { keepsFeeLimit ? maxFee.flatMap(FeeCap.init) : nil }
}

extension Order {
    fileprivate func requiresApprovals(after earlier: Payment<Chain>?) -> Bool {
        earlier?.accepting(self).review.requiresApprovals ?? review.requiresApprovals
    }
}

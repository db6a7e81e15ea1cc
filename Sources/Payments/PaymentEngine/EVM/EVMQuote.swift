// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent
import TextFormats

/// What to ask a node before a transaction is built.
package struct EVMQuoteRequest: Sendable {
    enum Estimate: Sendable {
        case none
        case required
        /// The transaction has its gas already, so a failure changes nothing.
        case optional
    }

    /// Which price is fitted.
    package enum Fitting: Sendable {
        case first, replacement
    }

    package let address: EthereumAddress
    let time: Moment
    /// The pending count if the journal has every transaction.
    let expectedCount: Int64
    let minedCount: Int64
    package let finalCount: Int64
    var wantsGenesis = false
    /// The transaction that needs gas and prices; nil to ask only about the account.
    package var pricing: EthereumTransaction?
    var estimate = Estimate.none
    var needsPrices = true
    /// Whether the price is fitted to the rules, and so needs their limit.
    package var fitting: Fitting?
    /// Whether a replacement is expected, even if the sent price is high enough.
    var isReplacement = false
    /// Whose balances to read. nil stands for the coin.
    var assets: [EthereumAddress?] = []
    /// A recent reading, so that only the estimate is left to ask for.
    var sharedReading: AccountReading?
    /// Whether it's for a deposit address without a transaction under way. Its balances and count then need not come
    /// from one block.
    var isOfIdleDeposit = false
    /// Whether a sweep may have just read its estimate and balances.
    var followsSweep = false
    /// Whether it may use the reading of a quote that is fetched beside it.
    var joinsReading = false

    mutating func price(_ transfer: EVMTransfer) {
        pricing = transfer.template
        estimate = transfer.hasGas ? .none : .required
        let hasAllPrices = transfer.hasPrice && (transfer.hasTip || transfer.template.type < 2)
        needsPrices = !hasAllPrices || transfer.template.type == 3 && !transfer.hasBlobPrice
    }
}

/// What a node says about an account and about prices.
package struct AccountReading: Sendable {
    /// When it was requested.
    let time: Moment
    /// The journal's at that time.
    let finalCountBefore: Int64
    package var pendingCount: Int64 = 0
    /// In the same block as the balances.
    var minedCount: Int64 = 0
    /// A block that the chain had reached by then; nil unless it was read.
    var head: Int64?
    /// nil unless it was read.
    var genesis: [UInt8]?
    package var market = FeeMarket()
    var hasPrices = false
    /// How long the node took.
    var duration = Duration.zero
    /// nil stands for the coin. A token that tells no balance has no entry.
    package var balances: [EthereumAddress?: Amount] = [:]

    func serves(_ request: EVMQuoteRequest) -> Bool {
        guard hasPrices, !request.wantsGenesis, let type = request.pricing?.type, type != 3 else { return false }
        return (type >= 2 || market.gasPrice != nil) && request.assets.allSatisfy { balances[$0] != nil }
    }
}

/// What a node says about fees and the account, for one transaction.
package struct EVMQuote: Sendable {
    package let reading: AccountReading
    package var gasEstimate: Gas.Estimate?
    /// The `max_fee` of the rule for the transaction; nil if it has none, or it's far away.
    package var feeLimitOfRule: Amount?
    /// The same for the rule under which people would approve it.
    package var feeLimitOfApprovals: Amount?
    /// What a rollup charges beside gas; zero also if the price doesn't depend on it.
    package var rollupFee = Amount.zero
    /// Whether the address is a deposit's, which makes no other payments.
    package var isDeposit = false
    /// The transactions that have become final after the reading, the lowest nonce first. The book no longer has them.
    var finalSinceReading: [EVMTransaction] = []

    /// The transaction of a request, with its gas and the usual prices.
    package func sample(for request: EVMQuoteRequest) -> EthereumTransaction? {
        guard let template = request.pricing else { return nil }
        var sample = template.with(reading.market.prices(forType: template.type))
        sample.gas = gasEstimate?.limit(for: sample) ?? sample.gas
        return sample
    }

    /// Whether the price may be lowered to the balance. Asking for a rollup's fee takes more calls.
    package func needsRollupFee(for request: EVMQuoteRequest) -> Bool {
        guard let balance = reading.balances[nil], let offered = request.pricing, let usual = sample(for: request)
        else { return false }
        if request.isReplacement { return true }
        // Only a transaction that was sent, or whose client has chosen its price, has one already.
        guard offered.price == .zero else { return request.estimate == .optional && offered.isBelow(reading.market) }
        return request.fitting != nil && (isDeposit || balance < usual.value + usual.highestFee.times(2))
    }
}

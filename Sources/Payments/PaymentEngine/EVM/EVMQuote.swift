// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent
import NodeCache
package import SignerAPI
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

extension EVMNode {
    /// Makes the calls that the request needs.
    package func quote(_ request: EVMQuoteRequest) async throws(SignerError) -> EVMQuote {
        let reading = if let shared = request.sharedReading { shared } else { try await reading(request) }
        guard let transaction = request.pricing, request.estimate != .none else { return EVMQuote(reading: reading) }
        do {
            var estimate = Gas.Estimate(try await estimateGas(of: transaction, from: request.address))
            if transaction.tokenTransfer != nil {
                estimate.toNewAccount = await gas(ofPayingNewAccountLike: transaction, from: request.address)
            }
            return EVMQuote(reading: reading, gasEstimate: estimate)
        } catch {
            guard request.estimate == .optional, error.isOfNode else { throw error }
            return EVMQuote(reading: reading)
        }
    }

    /// All payments of an asset share it for a minute; nil if the node can't tell.
    package func gas(ofPayingNewAccountLike payment: EthereumTransaction, from sender: EthereumAddress) async -> Amount?
    {
        let token = payment.tokenTransfer
        let fact = NodeView.Fact.gasForNewAccount(ofToken: token?.token.bytes ?? [])
        // Zero stands for a failure, so that it isn't repeated for each payment.
        let gas: Amount? = try? await shared.read(fact, youngerThan: .seconds(60)) {
            guard let unused = try? EthereumAddress(unusedAddress()),
                let trial = try? EVMTransfer(
                    chainID: payment.chainID, paying: token?.amount ?? payment.value, of: token?.token, to: unused
                ).template
            else { return .zero }
            return (try? await estimateGas(of: trial, from: sender)) ?? .zero
        }
        return gas == .zero ? nil : gas
    }

    /// - Parameter type: of the transaction that needs the prices.
    package func market(at header: BlockHeader?, forType type: UInt8) async throws(SignerError) -> FeeMarket {
        var market = FeeMarket(baseFee: header?.baseFee)
        if type >= 2, let baseFee = market.baseFee {
            market.tip = try await suggestedTip(over: baseFee)
        } else {
            market.gasPrice = try await gasPrice()
        }
        if type == 3 { market.blobFee = try await blobBaseFee() }
        return market
    }

    private func reading(_ request: EVMQuoteRequest) async throws(SignerError) -> AccountReading {
        var reading = AccountReading(time: request.time, finalCountBefore: request.finalCount)
        let (start, ages) = (shared.now, shared.beginQuote(of: request.address.bytes))
        defer { shared.endQuote(of: request.address.bytes) }
        let pricing = request.needsPrices ? request.pricing : nil
        let latest = pricing == nil && request.assets.isEmpty ? nil : try await header(of: .latest)
        if let pricing {
            // Prices belong to a block, so the addresses of a sweep share them.
            let fact = NodeView.Fact.prices(of: [pricing.type] + (latest?.hash ?? []))
            reading.market = try await shared.read(fact, youngerThan: ages.chain / 5) { () throws(SignerError) in
                try await market(at: latest, forType: pricing.type)
            }
            reading.hasPrices = true
        }
        // With balances and count from one block, a payment is counted either as mined or as in flight.
        var block = BlockTag.latest
        if let latest, !request.assets.isEmpty { block = .number(latest.number) }
        do {
            try await readAccount(into: &reading, request, at: block)
        } catch {
            // Behind a balancer, one node can be asked about a block that only another one has so far.
            guard error.isOfNode, NodeReply.lacksBlock(message: error.nodeMessage ?? "") else { throw error }
            throw SignerError(.nodeUnavailable, "The node doesn't have the newest block yet.", hint: "try again")
        }
        reading.pendingCount = max(try await pendingCount(request), reading.minedCount)
        if request.wantsGenesis || reading.pendingCount < request.minedCount {
            reading.genesis = try await header(of: .number(0))?.hash
        }
        reading.duration = .milliseconds(shared.now.milliseconds - start.milliseconds)
        return reading
    }

    private func readAccount(
        into reading: inout AccountReading, _ request: EVMQuoteRequest, at block: BlockTag
    ) async throws(SignerError) {
        reading.minedCount = try await count(of: request.address, at: block)
        for asset in request.assets {
            if let token = asset {
                reading.balances[token] = try await balance(of: request.address, in: token, at: block)
            } else {
                reading.balances[nil] = try await balance(of: request.address, at: block)
            }
        }
    }

    /// A count that would stop payments is read three times, because one node behind a balancer can be wrong.
    private func pendingCount(_ request: EVMQuoteRequest) async throws(SignerError) -> Int64 {
        var counts = [try await count(of: request.address, at: .pending)]
        guard counts[0] > request.expectedCount || counts[0] < request.finalCount else { return counts[0] }
        for _ in 1...2 { counts.append(try await count(of: request.address, at: .pending)) }
        return counts.sorted()[1]
    }
}

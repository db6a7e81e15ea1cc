// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent
import NodeCache
package import SignerAPI
import TextFormats

// A quote takes two trips to the node: for the newest block and the gas, and then for the prices and the account.

extension EVMNode {
    /// Makes the calls that the request needs.
    package func quote(_ request: EVMQuoteRequest) async throws(SignerError) -> EVMQuote {
        if let reading = request.sharedReading {
            return EVMQuote(reading: reading, gasEstimate: try await gasEstimate(for: request))
        }
        let (reading, estimate) = try await both(
            { node throws(SignerError) -> AccountReading in try await node.accountReading(for: request) },
            { node throws(SignerError) -> Gas.Estimate? in try await node.gasEstimate(for: request) })
        return EVMQuote(reading: reading, gasEstimate: estimate)
    }

    // MARK: Gas

    private func gasEstimate(for request: EVMQuoteRequest) async throws(SignerError) -> Gas.Estimate? {
        guard let transaction = request.pricing, request.estimate != .none else { return nil }
        do throws(SignerError) {
            var known: Amount?
            if request.followsSweep {
                known = shared.known(
                    .gas(of: request.address.bytes, effect: transaction.effect), youngerThan: .sameStep)
            }
            let own = if let known { known } else { try await estimateGas(of: transaction, from: request.address) }
            guard transaction.tokenTransfer != nil else { return Gas.Estimate(own) }
            let toNewAccount = await gas(ofPayingNewAccountLike: transaction, from: request.address)
            return Gas.Estimate(own, toNewAccount: toNewAccount)
        } catch {
            guard request.estimate == .optional, error.isOfNode else { throw error }
            return nil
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

    // MARK: Prices

    /// The prices and the gas of a transfer that has no payment yet. The transfers of a sweep share the prices.
    ///
    /// - Returns: no estimate if the node expects the transfer to fail.
    package func terms(
        for transaction: EthereumTransaction, from sender: EthereumAddress
    ) async throws(SignerError) -> (market: FeeMarket, estimate: Gas.Estimate?) {
        let (age, type) = (shared.beginQuote(of: sender.bytes).chain, transaction.type)
        defer { shared.endQuote(of: sender.bytes) }
        let (market, estimate) = try await both(
            { node throws(SignerError) -> FeeMarket in
                let latest = try await node.newestHeader(youngerThan: age)
                return try await node.sharedMarket(at: latest, forType: type, chainAge: age)
            },
            { node throws(SignerError) -> Gas.Estimate? in try await node.trial(of: transaction, from: sender) })
        return (market, estimate)
    }

    private func trial(
        of transaction: EthereumTransaction, from sender: EthereumAddress
    ) async throws(SignerError) -> Gas.Estimate? {
        do throws(SignerError) {
            let own = try await estimateGas(of: transaction, from: sender)
            shared.record(own, as: .gas(of: sender.bytes, effect: transaction.effect))
            return Gas.Estimate(own, toNewAccount: await gas(ofPayingNewAccountLike: transaction, from: sender))
        } catch {
            guard error.isOfNode, error.isOfExecution || error.lacksFunds else { throw error }
            return nil
        }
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

    /// Prices belong to a block, so the addresses of a sweep share them.
    private func sharedMarket(
        at header: BlockHeader?, forType type: UInt8, chainAge: Duration
    ) async throws(SignerError) -> FeeMarket {
        let fact = NodeView.Fact.prices(of: [type] + (header?.hash ?? []))
        return try await shared.read(fact, youngerThan: chainAge / 5) { () throws(SignerError) -> FeeMarket in
            try await market(at: header, forType: type)
        }
    }

    /// A header lasts for its whole age only while surveys show that no block has followed.
    private func newestHeader(youngerThan age: Duration) async throws(SignerError) -> BlockHeader? {
        let head: Int64? = shared.known(.head, youngerThan: .seconds(2))
        return try await shared.read(.newestHeader(atHead: head), youngerThan: head == nil ? age / 5 : age) {
            () throws(SignerError) -> BlockHeader? in try await header(of: .latest)
        }
    }

    // MARK: The account

    private func genesisHash(youngerThan age: Duration) async throws(SignerError) -> [UInt8]? {
        let first = try await shared.read(.genesis, youngerThan: age) {
            () throws(SignerError) -> BlockHeader? in try await header(of: .number(0))
        }
        return first?.hash
    }

    private func accountReading(for request: EVMQuoteRequest) async throws(SignerError) -> AccountReading {
        // Quotes that can't use each other's readings must not wait for each other.
        guard request.joinsReading, request.needsPrices, request.assets == [nil], request.pricing?.type != 3 else {
            return try await newReading(for: request)
        }
        let serves = { (known: AccountReading) -> Bool in
            var rest = request
            if known.genesis != nil { rest.wantsGenesis = false }
            return known.serves(rest)
        }
        return try await shared.read(.account(request.address.bytes), youngerThan: .sameSurvey, where: serves) {
            () throws(SignerError) -> AccountReading in try await newReading(for: request)
        }
    }

    private func newReading(for request: EVMQuoteRequest) async throws(SignerError) -> AccountReading {
        let (start, age) = (shared.now, shared.beginQuote(of: request.address.bytes).chain)
        defer { shared.endQuote(of: request.address.bytes) }
        let type = request.needsPrices ? request.pricing?.type : nil
        // Any other address is read in that very block, so an older one could miss coins that it has just received.
        let headerAge = request.isOfIdleDeposit ? age : Duration.zero
        let (latest, genesis) = try await both(
            { node throws(SignerError) -> BlockHeader? in
                guard type != nil || !request.assets.isEmpty else { return nil }
                return try await node.newestHeader(youngerThan: headerAge)
            },
            { node throws(SignerError) -> [UInt8]? in
                guard request.wantsGenesis else { return nil }
                return try await node.genesisHash(youngerThan: headerAge)
            })
        let (market, account) = try await both(
            { node throws(SignerError) -> FeeMarket? in
                guard let type else { return nil }
                return try await node.sharedMarket(at: latest, forType: type, chainAge: age)
            },
            { node throws(SignerError) -> AccountReading in
                if request.isOfIdleDeposit { return try await node.readDeposit(request) }
                // With balances and count from one block, a payment is counted either as mined or as in flight.
                guard let latest, !request.assets.isEmpty else {
                    return try await node.readAccount(request, at: .latest)
                }
                return try await node.readAccount(request, at: .number(latest.number))
            })
        var reading = account
        reading.head = latest?.number
        if let market {
            reading.market = market
            reading.hasPrices = true
        }
        reading.genesis = genesis
        if reading.pendingCount < request.minedCount { reading.genesis = try await genesisHash(youngerThan: .zero) }
        reading.duration = shared.now.time(since: start)
        return reading
    }

    private func readAccount(_ request: EVMQuoteRequest, at block: BlockTag) async throws(SignerError) -> AccountReading
    {
        let (state, pendingCount) = try await both(
            { node throws(SignerError) -> AccountReading in try await node.minedState(request, at: block) },
            { node throws(SignerError) -> Int64 in try await node.pendingCount(request) })
        var reading = state
        reading.pendingCount = max(pendingCount, state.minedCount)
        return reading
    }

    private func minedState(_ request: EVMQuoteRequest, at block: BlockTag) async throws(SignerError) -> AccountReading
    {
        var reading = AccountReading(time: request.time, finalCountBefore: request.finalCount)
        do throws(SignerError) {
            let (count, balances) = try await both(
                { node throws(SignerError) -> Int64 in try await node.count(of: request.address, at: block) },
                { node throws(SignerError) -> Balances in
                    try await node.balances(in: request.assets, request, at: block)
                })
            reading.minedCount = count
            reading.balances = balances
        } catch {
            // Behind a balancer, one node can be asked about a block that only another one has so far.
            guard error.isOfNode, NodeReply.lacksBlock(message: error.nodeMessage ?? "") else { throw error }
            throw SignerError(.nodeUnavailable, "The node doesn't have the newest block yet.", hint: "try again")
        }
        return reading
    }

    private func readDeposit(_ request: EVMQuoteRequest) async throws(SignerError) -> AccountReading {
        var reading = AccountReading(time: request.time, finalCountBefore: request.finalCount)
        let (balances, pendingCount) = try await both(
            { node throws(SignerError) -> Balances in try await node.balances(in: request.assets, request, at: .latest)
            },
            { node throws(SignerError) -> Int64 in try await node.pendingCount(request) })
        reading.balances = balances
        // If even the pool has nothing beyond the final transactions, then no block has.
        reading.minedCount = pendingCount
        if pendingCount != request.finalCount { reading.minedCount = try await count(of: request.address, at: .latest) }
        reading.pendingCount = max(pendingCount, reading.minedCount)
        return reading
    }

    /// Asks for all at once.
    private func balances(
        in assets: [EthereumAddress?], _ request: EVMQuoteRequest, at block: BlockTag
    ) async throws(SignerError) -> Balances {
        guard !assets.isEmpty else { return [:] }
        guard assets.count > 1 else { return try await holding(of: assets[0], request, at: block) }
        let (one, others) = try await both(
            { node throws(SignerError) -> Balances in try await node.holding(of: assets[0], request, at: block) },
            { node throws(SignerError) -> Balances in
                try await node.balances(in: Array(assets.dropFirst()), request, at: block)
            })
        return one.merging(others) { amount, _ in amount }
    }

    /// Empty if the token tells no balance.
    private func holding(
        of asset: EthereumAddress?, _ request: EVMQuoteRequest, at block: BlockTag
    ) async throws(SignerError) -> Balances {
        if request.followsSweep, request.isOfIdleDeposit {
            let fact = NodeView.Fact.balance(of: request.address.bytes, token: asset?.bytes ?? [])
            if let known: Amount = shared.known(fact, youngerThan: .sameStep) { return [asset: known] }
        }
        guard let token = asset else { return [asset: try await balance(of: request.address, at: block)] }
        guard let amount = try await balance(of: request.address, in: token, at: block) else { return [:] }
        return [asset: amount]
    }

    /// A count that would stop payments is read three times, because one node behind a balancer can be wrong.
    private func pendingCount(_ request: EVMQuoteRequest) async throws(SignerError) -> Int64 {
        let first = try await count(of: request.address, at: .pending)
        guard first > request.expectedCount || first < request.finalCount else { return first }
        let (second, third) = try await both(
            { node throws(SignerError) -> Int64 in try await node.count(of: request.address, at: .pending) },
            { node throws(SignerError) -> Int64 in try await node.count(of: request.address, at: .pending) })
        return [first, second, third].sorted()[1]
    }
}

/// As in ``AccountReading/balances``.
private typealias Balances = [EthereumAddress?: Amount]

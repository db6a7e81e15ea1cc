// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import GatewayAccess
import Intent
import NodeAccess
import PaymentEngine
import Rules
import SignerAPI
import TextFormats

// What a transfer would cost, before it has a payment.

extension EVMService {
    /// The `max_fee` of the rule that would decide, and of the one under which people would approve. Each is nil if
    /// there is none, or a first price is far below every rule's.
    ///
    /// They only choose a price. The enclave still checks the fee.
    func feeLimits(
        for transaction: EthereumTransaction, from payer: Payer, _ fitting: EVMQuoteRequest.Fitting
    ) async throws -> (ofRule: Amount?, ofApprovals: Amount?) {
        guard context.client.trust != nil else { return (nil, nil) }
        let (rules, chain) = (try await context.rules.recentOrLast(), ChainID.number(transaction.chainID))
        let limits = rules.rules.lazy.compactMap { $0.fee.limit.ceiling(on: chain) }.filter { $0 != .zero }
        let reach = transaction.highestFee.times(EVMFamily.approvedMultiple)
        guard let lowest = limits.min(), fitting == .replacement || reach > lowest else { return (nil, nil) }
        let free = transaction.with(Prices(most: .zero, tip: .zero))
        let use = try await payer.use(signing: .data(free.encoded()), walletID: context.client.walletID(of: payer))
        guard let first = rules.match(use, by: context.caller) else {
            // A sweep's rule needs its destination wallet, which the transaction doesn't show.
            let limit = rules.nearest(to: use, by: context.caller)?.rule.fee.limit.ceiling(on: chain)
            return (limit, limit)
        }
        let approving = rules.fallbacks(from: first, use, by: context.caller, requiringApprovals: true)
            .first { _ in true }
        return (first.rule.fee.limit.ceiling(on: chain), approving?.rule.fee.limit.ceiling(on: chain))
    }

    /// Another row may pay an address that the chain doesn't have yet.
    func feeSample(for transfer: EVMTransfer, from payer: Payer) async throws -> FeeSample {
        let (market, estimate) = try await terms(for: transfer, from: EthereumAddress(payer.address.bytes))
        var sample = transfer.transaction(
            nonce: 0, estimate: estimate ?? Gas.Estimate(Gas.ofPlainTransfer), market: market)
        let bounds = FeeBounds(ofRule: try await feeLimits(for: sample, from: payer, .first).ofRule, own: maxFee?.wei)
        sample = bounds.fitting(sample, in: market)
        let mostGas = estimate.map {
            Gas.Estimate(max($0.own, $0.toNewAccount ?? .zero), toNewAccount: $0.toNewAccount)
        }
        return FeeSample(
            limit: sample.gas, price: sample.price,
            highestFee: mostGas.map { sample.price.times($0.limit(for: sample).low) },
            lowestPrice: market.currentPrices(forType: sample.type).most)
    }

    /// A node estimates gas without a price, so it doesn't notice that the fee is missing.
    func objection(
        to transfer: EVMTransfer, from payer: Payer, having coins: Amount, like sample: FeeSample
    ) async throws -> SignerError? {
        let (sender, template) = (try EthereumAddress(payer.address.bytes), transfer.template)
        let estimate: Gas.Estimate
        do throws(SignerError) {
            estimate = try await nodes.withFailover { node throws(SignerError) in
                var estimate = Gas.Estimate(try await node.estimateGas(of: template, from: sender))
                if template.tokenTransfer != nil {
                    estimate.toNewAccount = await node.gas(ofPayingNewAccountLike: template, from: sender)
                }
                return estimate
            }
        } catch {
            guard error.isOfNode else { throw error }
            return error
        }
        guard coins < template.value + sample.lowestPrice.times(estimate.limit(for: template).low) else { return nil }
        return SignerError(
            .insufficientFunds, "insufficient funds: \(payer.address) can't cover this payment and its fee.",
            hint: "fund that address with the chain's coin")
    }

    /// The estimate is nil if the node expects the transfer to fail.
    private func terms(
        for transfer: EVMTransfer, from sender: EthereumAddress
    ) async throws -> (market: FeeMarket, estimate: Gas.Estimate?) {
        try await nodes.withFailover { node throws(SignerError) in
            try await node.terms(for: transfer.template, from: sender)
        }
    }

    func content(of transfer: EVMTransfer, like sample: FeeSample, from payer: Payer) -> WrittenJSON {
        var transaction = transfer.template.with(Prices(most: sample.price, tip: .zero))
        transaction.gas = sample.limit
        return .data(transaction.encoded())
    }

    func reserve(for transfer: EVMTransfer, from payer: Payer) async throws -> FeeReserve {
        let sender = try EthereumAddress(payer.address.bytes)
        guard case (let market, let estimate?) = try await terms(for: transfer, from: sender) else {
            throw SignerError(expectedToFail: "the transfer reverts when the node simulates it")
        }
        let usual = transfer.transaction(nonce: 0, estimate: estimate, market: market)
        let rollupFee = try await nodes.withFailover { node throws(SignerError) in
            try await node.rollupFee(of: usual, from: sender, isOfDeposit: payer.isDeposit)
        }
        let least = usual.with(market.leastPrices(forType: usual.type))
        return FeeReserve(usual: usual.highestFee + rollupFee.highest, least: least.highestFee + rollupFee.current) {
            coins in
            let lowest = market.currentPrices(forType: usual.type)
            let sample = usual.fitted(to: coins.reduced(by: rollupFee.highest), atLeast: lowest)
            return FeeSample(limit: sample.gas, price: sample.price, highestFee: sample.highestFee)
        }
    }
}

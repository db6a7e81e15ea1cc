// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Primitives
import TextFormats

/// Payments on Tron.
struct TronService: ExpiringService {
    typealias Chain = TronChain
    typealias Family = ExpiringFamily<TronChain>

    /// About those of a token transfer.
    private static let transferBytes: Int64 = 350

    let context: ChainContext

    func chain(of payer: Payer) -> TronChain { TronChain(address: payer.address) }

    func reader(of node: Node, for payer: Payer) -> TronNode<Node> { TronNode(calls: node, chain: chain(of: payer)) }

    func content(of transaction: TronTransaction) -> WrittenJSON { .text(Hex.encode(transaction.rawData)) }

    func signed(_ transaction: TronTransaction, with signature: [UInt8], by payer: Payer) -> SignedBytes? {
        guard EthereumKey(signing: transaction.id, with: signature)?.address.bytes == payer.address.bytes else {
            return nil
        }
        return SignedBytes(id: transaction.id, bytes: transaction.rawData.asField(1) + signature.asField(2))
    }

    func send(_ signed: SignedBytes, to node: Node) async throws(SignerError) { try await node.send(toTron: signed) }

    func head(of node: Node) async throws(SignerError) -> Int64 { try await node.newestBlock(solid: false).number }

    // MARK: People's terms

    static func effect(of transfer: TronTransfer) -> [UInt8] { transfer.effect }

    static func money(of transfer: TronTransfer) -> MovedAmount { (transfer.token, transfer.amount) }

    static func recovered(_ logged: LoggedTransfer, on chain: ChainName) -> (effect: [UInt8], transfer: TronTransfer?) {
        let transfer = TronTransfer(
            recipient: logged.recipient.bytes, amount: logged.amount, token: logged.token?.bytes)
        return (transfer.effect, transfer)
    }

    func resolve(_ transfers: [NamedTransfer], from payer: Payer) -> [Result<TronTransfer, SignerError>] {
        transfers.map { named in
            Result {
                try named.requireAmount(fitsBits: named.asset.contract == nil ? 63 : 256)
                guard named.recipient != payer.address else {
                    throw RequestError(.outOfRange, "to", "is the sender's own address, which Tron doesn't allow")
                }
                return TronTransfer(
                    recipient: named.recipient.bytes, amount: named.amount, token: named.asset.contract?.bytes,
                    isNamed: named.isInRules)
            }.mapError(SignerError.init)
        }
    }

    func feeSample(for transfer: TronTransfer, from payer: Payer) async throws -> FeeSample {
        let terms = try await nodes.withFailover { node throws(SignerError) in
            try await reader(of: node, for: payer).terms(for: transfer, paymentID: "")
        }
        let (prices, resources, feeLimit) = (terms.prices, terms.resources, TronChain.feeLimit(on: terms))
        // Another row of TRX may go to a new account.
        let others = transfer.token == nil ? prices.activation : Self.transferBytes * prices.bandwidth
        let highestFee = terms.token?.trial.failure == nil ? Amount(feeLimit + UInt64(others)) : nil
        let energy = Amount(UInt64(resources.energy)).times(UInt64(prices.energy))
        return FeeSample(
            limit: Amount(feeLimit), highestFee: highestFee, credit: transfer.token == nil ? .zero : energy)
    }

    func content(of transfer: TronTransfer, like sample: FeeSample, from payer: Payer) -> WrittenJSON {
        let (block, now) = (
            TronBlock(id: [UInt8](repeating: 1, count: 32), number: 1, time: 0), Moment.now.milliseconds
        )
        let rawData = transfer.rawData(
            from: payer.address.bytes, reference: block, expiration: now, timestamp: now, feeLimit: sample.limit.low)
        return .text(Hex.encode(rawData))
    }

    func reserve(for transfer: TronTransfer, from payer: Payer) async throws -> Amount {
        let terms = try await nodes.withFailover { node throws(SignerError) in
            try await reader(of: node, for: payer).terms(for: transfer, paymentID: "")
        }
        if let failure = terms.token?.trial.failure { throw SignerError(expectedToFail: failure) }
        let energy = max(0, (terms.token?.trial.energy ?? 0) - terms.resources.energy)
        let activation = transfer.token == nil && terms.recipient == nil ? terms.prices.activation : 0
        return Amount(UInt64(energy * terms.prices.energy + Self.transferBytes * terms.prices.bandwidth + activation))
    }
}

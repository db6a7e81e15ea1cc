// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import Networks
import NodeAccess
import PaymentEngine
import Primitives
import SignerAPI
import TextFormats
import Timing

/// Payments on Tron.
struct TronService: ExpiringService {
    typealias Chain = TronChain
    typealias Family = ExpiringFamily<TronChain>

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

    func isID(_ id: TransactionID, of transaction: TronTransaction, by payer: Payer) -> Bool { transaction.id == id }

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
        // Another row may go to a new account, or use all the energy that its limit allows.
        let energy = Int64(TronChain.feeLimit(on: terms)) / max(1, terms.prices.energy)
        let sample = Self.sample(of: transfer, energy: energy, isToNewAccount: true, on: terms)
        let highestFee = terms.token?.trial.failure == nil ? Self.fees(of: [sample], on: terms) : nil
        return FeeSample(limit: Amount(sample.feeLimit), highestFee: highestFee, tron: (sample, terms))
    }

    func content(of transfer: TronTransfer, like sample: FeeSample, from payer: Payer) -> WrittenJSON {
        let (block, now) = (
            TronBlock(id: [UInt8](repeating: 1, count: 32), number: 1, time: 0), context.clock.now.milliseconds
        )
        let rawData = transfer.rawData(
            from: payer.address.bytes, reference: block, expiration: now, timestamp: now, feeLimit: sample.limit.low)
        return .text(Hex.encode(rawData))
    }

    func reserve(for transfer: TronTransfer, from payer: Payer) async throws -> FeeReserve {
        let terms = try await nodes.withFailover { node throws(SignerError) in
            try await reader(of: node, for: payer).terms(for: transfer, paymentID: "")
        }
        if let failure = terms.token?.trial.failure { throw SignerError(expectedToFail: failure) }
        let sample = Self.sample(
            of: transfer, energy: terms.token?.trial.energy ?? 0, isToNewAccount: terms.recipient == nil, on: terms)
        let fee = Self.fees(of: [sample], on: terms)
        return FeeReserve(fee, sample: FeeSample(limit: Amount(sample.feeLimit), highestFee: fee))
    }

    /// What the transactions burn, by the formula that decides whether each may be signed.
    static func fees(of transactions: [TronTransaction], on terms: TronChain.Terms) -> Amount {
        let paid = transactions.map(\.transfer).filter { $0.token == nil }.map(\.amount)
        return TronChain.sun(for: transactions, terms).reduced(by: paid.reduce(.zero, +))
    }

    /// A transaction that takes at least the bandwidth of any payment of this asset. It's never signed.
    private static func sample(
        of transfer: TronTransfer, energy: Int64, isToNewAccount: Bool, on terms: TronChain.Terms
    ) -> TronTransaction {
        let longest = TronTransfer(
            recipient: transfer.recipient, amount: Amount(UInt64(Int64.max)), token: transfer.token)
        let (time, feeLimit) = (terms.head.time, TronChain.feeLimit(on: terms))
        let rawData = longest.rawData(
            from: transfer.recipient, reference: terms.solid, expiration: time, timestamp: time, feeLimit: feeLimit)
        return TronTransaction(
            transfer: transfer, rawData: rawData, referenceBlock: terms.solid.number, expiration: time,
            feeLimit: feeLimit, energy: energy, activates: transfer.token == nil && isToNewAccount)
    }
}

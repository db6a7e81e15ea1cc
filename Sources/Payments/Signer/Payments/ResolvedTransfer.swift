// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// A ``NamedTransfer`` in the terms of its chain.
protocol ResolvedTransfer: AnyObject, Sendable {
    var effect: [UInt8] { get }

    func feeSample() async throws -> FeeSample
    /// Why the signer or the node would refuse it now.
    func objection(having coins: Amount, like sample: FeeSample) async throws -> SignerError?
    /// The coins that the payer must have beside the amount.
    func reserve() async throws -> FeeReserve
    /// A transaction that the rules judge as they would the real one.
    func content(_ sample: FeeSample) -> WrittenJSON
    /// If it returns, the payment is signed, has ended, or continues by itself.
    ///
    /// - Parameter following: the rows that its client sends next.
    /// - Returns: nil if only the journal has the payment.
    func pay(
        _ id: PaymentID, _ note: String?, _ summary: PaymentSummary, _ review: ReviewTerms, following: [ResolvedRow]
    ) async throws -> PaymentReport?
}

/// The check of a list holds one for each row, so it has only one copy of its transfer.
final class ChainTransfer<Service: ChainService>: ResolvedTransfer {
    let effect: [UInt8]
    private let transfer: Service.Family.Transfer
    private let payer: Payer
    private let chain: ChainPayments<Service>

    init(_ transfer: Service.Family.Transfer, from payer: Payer, on chain: ChainPayments<Service>) {
        effect = Service.effect(of: transfer)
        self.transfer = transfer
        self.payer = payer
        self.chain = chain
    }

    func feeSample() async throws -> FeeSample { try await chain.service.feeSample(for: transfer, from: payer) }

    func objection(having coins: Amount, like sample: FeeSample) async throws -> SignerError? {
        try await chain.service.objection(to: transfer, from: payer, having: coins, like: sample)
    }

    func reserve() async throws -> FeeReserve { try await chain.service.reserve(for: transfer, from: payer) }

    func content(_ sample: FeeSample) -> WrittenJSON { chain.service.content(of: transfer, like: sample, from: payer) }

    func pay(
        _ id: PaymentID, _ note: String?, _ summary: PaymentSummary, _ review: ReviewTerms, following: [ResolvedRow]
    ) async throws -> PaymentReport? {
        let order = Order<Service.Family>(
            id: id.text, note: note, transfer: transfer, effect: effect, summary: summary, continues: true,
            review: review)
        let next = following.compactMap { row -> Order<Service.Family>? in
            guard let resolved = row.transfer as? ChainTransfer<Service> else { return nil }
            return Order(
                id: row.id.text, note: nil, transfer: resolved.transfer, effect: resolved.effect, summary: row.summary,
                continues: true)
        }
        return try await chain.request(order, withID: id, from: payer, .init(following: next), for: nil).report
    }
}

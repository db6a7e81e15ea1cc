// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import TextFormats

@testable import Signer

/// An enclave with its audit log, behind a gateway that can fail, or keep a signature and claim a refusal.
final class SimulatedGateway {
    /// What the rules and the approvers make of a payment.
    enum Ruling {
        case permitted
        case approved(at: Moment)
        case rejected
    }

    private static let request = String(repeating: "ab", count: 16)
    private static let needsApprovals = refusal(403, "approval_required", #","request":"\#(request)""#)
    private static let rejected = refusal(403, "rejected")
    private static let frozen = refusal(403, "frozen")
    private static let locked = refusal(403, "rules_required")
    private static let lies = [refusal(403, "not_permitted"), refusal(503, "busy"), needsApprovals, frozen]

    var dice: Dice
    var isFrozen = false
    var isLocked = false
    /// The percentage of signatures that it keeps.
    var keeps = 0.0
    var rulings: [String: Ruling] = [:]
    /// What the chain will do with the payment of an amount.
    var results: [UInt64: Receipt.Result] = [:]
    /// The signatures that it has kept, and can send at any time.
    var kept: [ChainTransaction] = []
    private(set) var signed: [TransactionID: ChainTransaction] = [:]
    private(set) var log: [LoggedSignature<EVMFamily>] = []
    private var ids: [[UInt8]: TransactionID] = [:]

    init(dice: Dice) {
        self.dice = dice
    }

    private static func refusal(_ status: Int, _ reason: String, _ more: String = "") -> SignerError {
        let body = #"{"error":"It is refused.","code":\#(status),"reason":"\#(reason)"\#(more)}"#
        return SignerError(
            refused: GatewayAnswer(status: status, requestIdentifier: nil, body: Array(body.utf8)), by: .standard)
    }

    private func objection(to order: SignatureOrder<EVMFamily>, at now: Moment) -> SignerError? {
        if isFrozen { return Self.frozen }
        if isLocked { return Self.locked }
        switch order.id.flatMap({ rulings[$0] }) ?? .permitted {
        case .permitted: return nil
        case .approved(let time): return now.hasReached(time) ? nil : Self.needsApprovals
        case .rejected: return Self.rejected
        }
    }

    func dryRun(_ order: SignatureOrder<EVMFamily>, at now: Moment) -> Result<DryRun, SignerError> {
        guard let error = objection(to: order, at: now) else { return .success(.wouldSign) }
        guard error.openRequest != nil else { return .failure(error) }
        return .success(.needsApprovals(entry: Refusal(error, after: nil)))
    }

    /// - Parameter orders: by their ids, for the audit log.
    func sign(
        _ request: SignatureOrder<EVMFamily>, orders: [String: Order<EVMFamily>], at now: Moment
    ) -> Result<SignedBytes, SignerError> {
        if let error = objection(to: request, at: now) { return .failure(error) }
        let unsigned = request.transaction.unsigned
        // As with real signatures, the same transaction always gets the same ID.
        let key = unsigned.encoded()
        let id = ids[key] ?? Amount(UInt64(ids.count + 1)).bytes
        ids[key] = id
        let amount = (request.transaction.tokenTransfer?.amount ?? unsigned.value).low
        let transaction = ChainTransaction(
            id: id, nonce: Int64(unsigned.nonce.low), price: unsigned.price.low, amount: amount,
            token: request.transaction.tokenTransfer, result: amount == 0 ? .cancellation : results[amount] ?? .paid)
        signed[id] = transaction
        log.append(
            LoggedSignature(
                id: request.id, note: nil, time: now, slot: transaction.nonce, transaction: id,
                isCancellation: amount == 0,
                order: amount == 0 ? nil : request.id.flatMap { orders[$0] }, summary: PaymentSummary()))
        guard dice.chance(keeps) else { return .success(SignedBytes(id: id, bytes: id)) }
        kept.append(transaction)
        return .failure(Self.lies[dice.number(0...Self.lies.count - 1)])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Intent
import TextFormats

@testable import PaymentEngine
@testable import Signer
@testable import SignerAPI

/// The simulated gateway, with the refusals that a test chooses.
final class ScriptedGateway<World: SimulatedWorld> {
    typealias Family = World.Family

    /// The response to every request for a signature, and to every dry run.
    var failure: SignerError?
    /// What the rules have against an amount.
    var objections: [UInt64: SignerError] = [:]
    /// If set, it has each transaction signed, and responds with this instead.
    var lie: SignerError?
    /// The response to the next request for a signature only.
    var nextRefusal: SignerError?
    var withdraws = true
    /// The response to every stop.
    var failureOfStops: SignerError?
    private(set) var stops: [PaymentStop] = []
    /// The requests for a signature, without dry runs.
    private(set) var requests: [SignatureOrder<Family>] = []
    /// Also what it has kept.
    private(set) var signed: [ChainTransaction] = []
    private let honest: SimulatedGateway<World>
    private let chain: SimulatedChain

    init(_ chain: SimulatedChain) {
        self.chain = chain
        honest = SimulatedGateway(chain, dice: Dice(seed: 0))
        honest.checksPositions = false
    }

    /// What the chain will do with the transactions for an amount that are signed from now on.
    func setResult(_ result: Receipt.Result, of amount: UInt64) { honest.results[amount] = result }

    /// From now on, a payment with an ID needs their approval unless a budget covers it.
    @discardableResult
    func addPeople(hasBudget: Bool) -> SimulatedPeople {
        let people = SimulatedPeople()
        people.hasBudget = hasBudget
        honest.people = people
        return people
    }

    private func failure(of order: SignatureOrder<Family>) -> SignerError? {
        let fee = World.highestFee(of: order.transaction)
        let exceedsItsTerms = order.maxFee.flatMap(FeeCap.init).map { fee > $0.wei } ?? false
        return failure ?? (exceedsItsTerms ? .ofGateway(400, "out_of_range", #","field":"flexible.max_fee""#) : nil)
    }

    private func objection(to order: SignatureOrder<Family>) -> SignerError? {
        objections.isEmpty ? nil : objections[World.sign(order.transaction).amount]
    }

    func dryRun(_ order: SignatureOrder<Family>, at now: Moment) -> Result<DryRun, SignerError> {
        if let error = failure(of: order) { return .failure(error) }
        guard let error = objection(to: order) else { return honest.dryRun(order, at: now) }
        return .success(DryRun(verdict: error.openRequest == nil ? .refused(error) : .needsApprovals(entry: nil)))
    }

    func sign(_ order: SignatureOrder<Family>, at now: Moment) -> Event<Family> {
        requests.append(order)
        if let error = nextRefusal.take() ?? failure(of: order) ?? objection(to: order) {
            return .signed(.failure(error))
        }
        let response = honest.answer(to: order, orders: [:], at: now)
        guard case .signed(.success(let bytes), _, _) = response, let transaction = chain.signed[bytes.id] else {
            return response
        }
        signed.append(transaction)
        return lie.map { .signed(.failure($0)) } ?? response
    }

    func record(_ new: [PaymentStop]) -> Result<String?, SignerError> {
        if let failureOfStops { return .failure(failureOfStops) }
        stops += new
        _ = withdraw(new.filter { $0.kind == .correct }.map(\.paymentID))
        return .success(nil)
    }

    func hints(about requests: [String]) -> [String: InboxHint]? { honest.hints(about: requests) }

    func withdraw(_ ids: [String]) -> [String]? { withdraws ? honest.withdraw(ids) : nil }
}

extension SignerError {
    static let notPermitted = ofGateway(403, "not_permitted")
    static let approvalRequired = ofGateway(
        403, "approval_required", #","request":"\#(String(repeating: "ab", count: 16))""#)

    /// - Parameter more: other fields of the response, each after a comma.
    static func ofGateway(_ status: Int, _ reason: String, _ more: String = "") -> SignerError {
        let body = #"{"error":"It is refused.","code":\#(status),"reason":"\#(reason)"\#(more)}"#
        return SignerError(
            refused: GatewayAnswer(status: status, requestIdentifier: nil, body: Array(body.utf8)), by: .standard)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
@testable import NodeCache
@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer
@testable import SignerAPI
import TextFormats

/// An enclave with its audit log, behind a gateway that can fail, or keep a signature and claim a refusal.
final class SimulatedGateway<World: SimulatedWorld> {
    typealias Family = World.Family

    /// What the rules and the approvers make of a payment.
    enum Ruling {
        case permitted
        case approved(at: Moment)
        case rejected
    }

    /// How it responds to `POST /inbox/states`.
    enum Hints {
        case honest, unsupported, lies
    }

    /// What a reading of its audit log gets.
    enum LogState {
        case complete
        /// Every entry that matters, but a peer is silent.
        case partial
        /// A refusal that lasts.
        case hidden
        case unreachable
    }

    var logState = LogState.complete
    /// The places in ``log`` that no reading gets any more.
    var lostEntries = 0..<0
    /// How far the enclave's clock is ahead of the signers'.
    var clockSkew = Duration.zero
    var checksPositions = true
    private var floors = LogFloors(gateway: "0")
    private var startCount = 0
    var hints = Hints.honest
    /// The calls that count against the caller's rate.
    private(set) var callCount = 0
    var dice: Dice
    var isFrozen = false
    var isLocked = false
    /// The percentage of signatures that it keeps.
    var keeps = 0.0
    var rulings: [String: Ruling] = [:]
    /// If set, they decide instead of ``rulings``.
    var people: SimulatedPeople?
    /// What the chain will do with the payment of an amount.
    var results: [UInt64: Receipt.Result] = [:]
    /// The signatures that it has kept, and can send at any time.
    var kept: [ChainTransaction] = []
    private(set) var log: [LoggedSignature<Family>] = []
    /// It enforces none of them, as after they have left its inbox.
    private(set) var stops: [PaymentStop] = []
    /// Whether no reading gets the stops, as with a release that logged none.
    var hidesStops = false
    /// The first signatures that a budget has given, although a stop or a rejection came before them.
    private(set) var unapproved: Set<TransactionID> = []
    private var expensive: Set<TransactionID> = []
    private let chain: SimulatedChain

    init(_ chain: SimulatedChain, dice: Dice) {
        self.chain = chain
        self.dice = dice
    }

    func restart() {
        startCount += 1
        floors = LogFloors(gateway: "\(startCount)")
    }

    private func claim(in request: SignatureOrder<Family>) -> LogClaim? {
        request.positions.map { LogClaim(chain: World.name, address: "payer", positions: $0) }
    }

    func admits(_ request: SignatureOrder<Family>) -> Bool {
        !checksPositions || claim(in: request).map(floors.accepts) ?? true
    }

    private var unread: SignerError { Refusals.refusal(409, "log_unread", #","position":"\#(floors.position)""#) }

    func hasSigned(_ id: String) -> Bool { log.contains { $0.id == id } }

    func requests(for order: SignatureOrder<Family>) -> [PaymentRequest] {
        people?.requests(for: order.id ?? "") ?? [
            PaymentRequest(Hex.decode(Refusals.request) ?? [], note: nil, rejection: nil, isPassing: true)
        ]
    }

    func hints(about requests: [String]) -> [String: InboxHint]? {
        switch hints {
        case .honest: return people?.hints(about: requests)
        case .unsupported: return nil
        case .lies:
            let all: [InboxHint] = [.approved, .rejected, .gone]
            return requests.sorted().reduce(into: [:]) { $0[$1] = all[dice.number(0...2)] }
        }
    }

    /// A transaction keeps its fee after the spike has ended.
    private func hasHighFee(_ order: SignatureOrder<Family>) -> Bool {
        if let limit = chain.feeLimit, World.highestFee(of: order.transaction) > limit { return true }
        guard let people, people.isFeeHigh || !expensive.isEmpty else { return false }
        let id = World.sign(order.transaction).id
        if people.isFeeHigh { expensive.insert(id) }
        return expensive.contains(id)
    }

    private func passingCondition(of order: SignatureOrder<Family>) -> PassingCondition? {
        if hasHighFee(order) { return .highFee }
        return people?.lacksGrant == true ? .noGrant : nil
    }

    func rejections(for order: SignatureOrder<Family>) -> Rejections {
        Rejections(among: requests(for: order), ofList: order.list.flatMap { people?.listRejections[$0] })
    }

    /// A stop is admitted like a signature, also during a freeze.
    func record(_ new: [PaymentStop], at positions: [String]) -> Result<String?, SignerError> {
        let claim = LogClaim(chain: World.name, address: "payer", positions: positions)
        guard !checksPositions || floors.accepts(claim) else { return .failure(unread) }
        guard !isLocked else { return .failure(Refusals.locked) }
        stops += new
        for stop in new where [.cancel, .correct, .reject].contains(stop.kind) { people?.withdraw(stop.paymentID) }
        _ = floors.raise(for: "payer", under: claim)
        return .success(floors.position)
    }

    private func noteApprovals(of transaction: TransactionID, for request: SignatureOrder<Family>) {
        guard let id = request.id, !request.requiresApprovals else {
            unapproved.remove(transaction)
            return
        }
        let isHeld = stops.contains { $0.paymentID == id && [.hold, .correct, .cancel].contains($0.kind) }
        if isHeld || people?.barred.contains(id) == true, !hasSigned(id) { unapproved.insert(transaction) }
    }

    /// - Returns: nil if it has failed.
    func withdraw(_ ids: [String]) -> [String]? {
        guard !isLocked else { return nil }
        for id in ids { people?.withdraw(id) }
        return ids
    }

    private func objection(to order: SignatureOrder<Family>, isDryRun: Bool, at now: Moment) -> SignerError? {
        if isFrozen { return Refusals.frozen }
        if isLocked { return Refusals.locked }
        if let people, let id = order.id {
            let condition = passingCondition(of: order)
            switch people.judge(
                id, note: order.note, list: order.list, requiresApprovals: order.requiresApprovals,
                isPassing: condition != nil, isDryRun: isDryRun, at: now.adding(clockSkew))
            {
            case .sign: return nil
            case .waits(let request):
                let cause = condition.map { $0 == .highFee ? Refusals.highFee : Refusals.noGrant } ?? ""
                return Refusals.refusal(403, "approval_required", #","request":"\#(request)"\#(cause)"#)
            case .rejected(let time):
                let list = time.map { #","rejected_by":"approver","list_rejected_ms":\#($0.milliseconds)"# }
                return Refusals.refusal(403, "rejected", list ?? "")
            case nil: return Refusals.refusal(403, "approval_required")
            }
        }
        switch order.id.flatMap({ rulings[$0] }) ?? .permitted {
        case .permitted: return nil
        case .approved(let time): return now.hasReached(time) ? nil : Refusals.needsApprovals
        case .rejected: return Refusals.rejected
        }
    }

    func dryRun(_ order: SignatureOrder<Family>, at now: Moment) -> Result<DryRun, SignerError> {
        guard admits(order) else { return .failure(unread) }
        callCount += 1
        var verdict = DryRun.Verdict.wouldSign
        if let error = objection(to: order, isDryRun: true, at: now) {
            let needsApprovals = [.needsApprovals, .inboxFull].contains(error.setback)
            if order.opensRequest, needsApprovals {
                return .failure(objection(to: order, isDryRun: false, at: now) ?? error)
            }
            let entry = error.openRequest == nil ? nil : Refusal(error, after: nil)
            verdict = needsApprovals ? .needsApprovals(entry: entry) : .refused(error)
        }
        let needsApprovals = if case .needsApprovals = verdict { true } else { false }
        var run = DryRun(
            verdict: verdict, requests: requests(for: order),
            passingCondition: needsApprovals ? passingCondition(of: order) : nil,
            listRejection: order.list.flatMap { people?.listRejections[$0] })
        if case .wouldSign = verdict, let claim = claim(in: order) {
            run.position = floors.raise(for: "payer", under: claim)
        }
        return .success(run)
    }

    /// - Parameter orders: by their ids, for the audit log.
    func answer(to request: SignatureOrder<Family>, orders: [String: Order<Family>], at now: Moment) -> Event<Family> {
        guard admits(request) else { return .signed(.failure(unread)) }
        let count = log.count
        let result = sign(request, orders: orders, at: now)
        if log.count > count, request.id != nil { _ = floors.raise(for: "payer", under: claim(in: request)) }
        return .signed(
            result, rejections: rejections(for: request), position: (try? result.get()).map { _ in floors.position })
    }

    private func sign(
        _ request: SignatureOrder<Family>, orders: [String: Order<Family>], at now: Moment
    ) -> Result<SignedBytes, SignerError> {
        callCount += 1
        if let error = objection(to: request, isDryRun: false, at: now) { return .failure(error) }
        var transaction = World.sign(request.transaction)
        let (id, isCancellation) = (transaction.id, transaction.amount == 0)
        transaction.result = isCancellation ? .cancellation : results[transaction.amount] ?? .paid
        transaction.paymentID = request.id
        if Family.transactionsExpire { transaction.nonce = chain.signed[id]?.nonce ?? Int64(chain.signed.count) }
        chain.noteSignature(of: transaction)
        noteApprovals(of: id, for: request)
        let order = isCancellation ? nil : request.id.flatMap { orders[$0] }
        log.append(
            LoggedSignature(
                id: request.id, note: nil, time: now.adding(clockSkew),
                slot: Family.transactionsExpire ? nil : transaction.nonce,
                transaction: id, isCancellation: isCancellation, effect: order?.effect, transfer: order?.transfer,
                summary: PaymentSummary()))
        // It can also send what it has passed on, long after the signer's node has dropped that.
        if Family.transactionsExpire, dice.chance(keeps) { kept.append(transaction) }
        guard dice.chance(keeps) else { return .success(SignedBytes(id: id, bytes: id)) }
        kept.append(transaction)
        return .failure(Refusals.lies[dice.number(0...Refusals.lies.count - 1)])
    }
}

/// What the gateway can respond with.
private enum Refusals {
    static let request = String(repeating: "ab", count: 16)
    static let needsApprovals = refusal(403, "approval_required", #","request":"\#(request)""#)
    static let highFee = #","because":{"reason":"not_permitted","rule":"daily","condition":"max_fee","text":"No."}"#
    static let noGrant = #","because":{"reason":"no_grant","rule":"daily","text":"No."}"#
    static let rejected = refusal(403, "rejected")
    static let frozen = refusal(403, "frozen")
    static let locked = refusal(403, "rules_required")
    static let lies = [refusal(403, "not_permitted"), refusal(503, "busy"), needsApprovals, frozen]

    static func refusal(_ status: Int, _ reason: String, _ more: String = "") -> SignerError {
        let body = #"{"error":"It is refused.","code":\#(status),"reason":"\#(reason)"\#(more)}"#
        return SignerError(
            refused: GatewayAnswer(status: status, requestIdentifier: nil, body: Array(body.utf8)), by: .standard)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol

/// The parts of the gateway that a wallet call may need on its way.
final class WalletServices: Sendable {
    let timeout: TimeAmount
    /// nil without peers.
    let holder: GrantHolder?
    let restartGate: RestartGate
    let inbox: SharedInbox
    let webhook: Webhook?
    /// nil without an audit log.
    let fence: LogFence?

    init(
        timeout: TimeAmount, holder: GrantHolder?, restartGate: RestartGate, inbox: SharedInbox, webhook: Webhook?,
        fence: LogFence?
    ) {
        self.fence = fence
        self.timeout = timeout
        self.holder = holder
        self.restartGate = restartGate
        self.inbox = inbox
        self.webhook = webhook
    }
}

/// The way of a single call or a batch through the gateway. Usually the enclave answers at once. Two answers lead
/// further: one that lacks the grant goes to the peer that holds it, and one that lacks approvals to the inbox.
///
/// The caller's signature covers all requests of a batch, so they stay together on that way.
struct WalletPassage: Sendable {
    typealias RoundHandler = @Sendable (Result<Round, any Error>) throws -> Answer

    let services: WalletServices
    let kind: WalletCallKind
    let received: Received
    /// How far a signer has read the audit log; nil for any other client.
    let claim: LogClaim?
    /// Set once no peer can be asked for the grant.
    private var missing: MissingGrant?
    /// Whether the grant or the floor has come here since the enclave first had this call.
    private var hasReturned = false

    init(_ kind: WalletCallKind, _ received: Received, _ services: WalletServices) {
        self.kind = kind
        self.received = received
        self.services = services
        switch kind {
        case .single(.sign), .single(.stop): claim = received.position.map(LogClaim.init)
        case .single, .batch: claim = nil
        }
        missing = services.holder == nil && !received.isPassed ? .lost : nil
    }

    /// Asks the enclave, and follows its answer.
    ///
    /// - Parameter repeats: as for ``ask(repeats:_:)``.
    func step(repeats: [BatchRequest.Repeat]? = nil) throws -> Step {
        try ask(repeats: repeats) { round in
            switch try round.get() {
            case .judged(var results):
                if case .single(.stop) = kind { return try answer(ofStops: results) }
                results.parts = results.parts.map { release($0, entry: nil) }
                guard inboxKeys(of: results).isEmpty else {
                    return .continued { [results] in await stepToInbox(results) }
                }
                return try answer(results)
            case .needsGrant(let otherwise):
                return .continued { await stepToGrant(otherwise: otherwise) }
            case .needsFloor(let refusal):
                guard !hasReturned else { throw refusal }
                return .continued { await services.restartGate.resumeWithoutPeers() ? stepAgain() : .refusing(refusal) }
            }
        }
    }

    /// For a call that has come before the grant, or before this gateway let a restarted server resume.
    private func stepAgain() -> Step {
        var passage = self
        passage.hasReturned = true
        return Step { try passage.step() }
    }

    /// The only way to the enclave. A request with a claim takes its turn at the fence each time.
    ///
    /// - Parameter repeats: if set, only these requests are judged, and only approvals can permit them.
    func ask(repeats: [BatchRequest.Repeat]?, _ answer: @escaping RoundHandler) throws -> Step {
        guard let claim, let fence = services.fence else { return try call(repeats: repeats, in: nil, answer) }
        switch fence.admit(claim) {
        case .admitted(let turn): return try call(repeats: repeats, in: turn, answer)
        case .unread: return .after(fence.refusal)
        case .waits(let key):
            return .after {
                await fence.awaitEnd(ofTurn: key)
                return Step { try ask(repeats: repeats, answer) }
            }
        }
    }

    private func call(
        repeats: [BatchRequest.Repeat]?, in turn: LogFence.Turn?, _ answer: @escaping RoundHandler
    ) throws -> Step {
        let body = try CarriedBody(received.body, of: kind.declaration, beside: repeats?.map(\.approvals) ?? [])
        let request = kind.request(body, received.context, repeats: repeats, seeksGrant: missing == nil)
        // The enclave may still sign after the client has left, so the next request must wait until it has responded.
        return body.call(request, within: services.timeout, outlivesClient: turn != nil) { [kind] outcome in
            let round = Result { try kind.round(in: outcome.get(), isRepeat: repeats != nil) }
            defer { turn?.end(isUnanswered: round.isUnanswered) }
            return try answer(round.mapError(body.explained))
        }
    }

    /// Withholds a signature for a rejected or stopped payment ID. Otherwise, it tells the fence, the inbox and the
    /// webhook what has become of the request.
    ///
    /// - Parameter entry: the one in the inbox whose approvals it had.
    func release(_ part: CallResults.Part, entry: [UInt8]?) -> CallResults.Part {
        switch part {
        case .answered(let result):
            guard let decision = result.decision, decision.operation != nil else {
                guard let claim, let fence = services.fence else { break }
                return .answered(fence.record(dryRun: result, under: claim))
            }
            let objection = result.callersPayment.flatMap {
                services.inbox.own.release(decision, of: $0, used: entry, hasReadLog: claim != nil)
            }
            switch objection {
            case .rejection(let request):
                guard let rejection = request.rejection else { break }
                var refusal = Refusal(rejection, of: request.identifier, decision)
                refusal.hint = "to request approval again, change the note and set require_approvals"
                return .refused(refusal)
            case .stop(let stop): return .refused(Refusal(stoppedBy: stop, decision))
            case nil: break
            }
            let signed = services.inbox.noteSignature(result, decision, used: entry)
            if let signed { services.inbox.notices?.announce(.signed, signed) }
            return .answered(services.fence?.record(signature: result, under: claim) ?? result)
        case .refused(let refusal):
            if let short = refusal.budget { services.webhook?.note(short) }
        case .waits:
            break
        }
        return part
    }

    /// - Throws: the refusal of a single call.
    func answer(_ results: CallResults) throws -> Answer {
        try addingPaymentRequests(to: results).answer(to: kind, requestIdentifier: received.requestIdentifier) {
            refusal in
            if let missing { return missing.explain(refusal) }
            // The grant has left in the middle of a batch.
            return refusal.reason == Reason.noGrant.rawValue ? Refusal(RequestError.grantMoves) : refusal
        }
    }

    // MARK: The grant

    /// Most calls that lack the grant are payments within a budget, which must not wait for a look into every peer's
    /// inbox. One that is in this inbox goes there first, because approvals without budgets need no grant.
    ///
    /// - Parameter otherwise: the results if no instance holds the grant; nil for a batch, which has stopped.
    private func stepToGrant(otherwise: CallResults?) async -> Step {
        if let otherwise, isInOwnInbox(otherwise) {
            let sorted = await sort(otherwise)
            if !sorted.approved.isEmpty { return await stepToRepeat(sorted) }
        }
        guard !received.isPassed else { return .refusing(RequestError.notTheHolder) }
        switch await services.holder?.pass(received, kind.declaration, mayReturn: !hasReturned) ?? .missing(.lost) {
        case .answered(let answer): return .answer(answer)
        case .isHere: return stepAgain()
        case .unavailable(let error): return .refusing(error)
        case .missing(let missing):
            var passage = self
            passage.missing = missing
            return Step { try passage.stepWithoutGrant(otherwise) }
        }
    }

    private func isInOwnInbox(_ results: CallResults) -> Bool {
        !services.inbox.own.entries(withKeys: Set(results.waitingKeys)).isEmpty
    }

    /// The enclave enters a wait for lack of the grant only when the call comes again: until then, the holder might
    /// have signed it. The same goes for stops.
    private func stepWithoutGrant(_ results: CallResults?) throws -> Step {
        guard let results else { return try step() }
        let isStop = if case .single(.stop) = kind { true } else { false }
        if isStop || !results.waitingKeys.isEmpty { return try step(repeats: [.init(place: 0, approvals: .empty)]) }
        return .outcome(.success(try answer(results)))
    }
}

extension Step {
    /// The step of some work, or its refusal.
    init(of work: () throws -> Step) {
        do {
            self = try work()
        } catch {
            self = .refusing(error)
        }
    }

    static func refusing(_ error: any Error) -> Step { .outcome(.failure(error)) }
}

extension Result<Round, any Error> {
    /// Whether the enclave may have signed without responding.
    fileprivate var isUnanswered: Bool {
        if case .failure(let error) = self { error is EnclaveCallError } else { false }
    }
}

extension RequestError {
    /// For a call that a peer has passed on. That peer then looks for the holder again.
    fileprivate static let notTheHolder = RequestError(.noGrant, message: "This peer does not hold the budget grant.")
}

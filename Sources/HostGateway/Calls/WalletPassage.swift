// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol

/// The way of a wallet call through the gateway. Usually the enclave answers at once. Two answers lead further: one
/// that lacks approvals goes to the inbox, and one that lacks the grant to the peer that holds it.
struct WalletPassage: Sendable {
    let timeout: TimeAmount
    /// nil without peers.
    let holder: GrantHolder?
    let resumption: Resumption
    let inbox: SharedInbox
    let webhook: Webhook?

    /// - Parameter isRepeat: whether the grant or the floor has come here since the enclave had this call.
    func step(_ received: Received, _ call: WalletRequest.Call, isRepeat: Bool = false) throws -> Step {
        try ask(received, call, approvals: nil) { result in
            if !isRepeat, let refusal = result.refusal, refusal.reason == Reason.floorUnknown.rawValue {
                return afterResuming(or: Refusal(refusal, result.decision)) { try step(received, call, isRepeat: true) }
            }
            // A later rule without budgets may have permitted it, although the grant is elsewhere.
            let isSigned = result.refusal == nil && (result.decision?.receipt != nil || result.decision?.chain != nil)
            guard !isSigned, result.refusal?.wanted?.request != nil || result.decision?.lacksGrant == true else {
                return try answer(result, entry: nil)
            }
            return .continued { await step(after: result, received, call, isRepeat: isRepeat) }
        }
    }

    /// Repeats a call that has reached a restarted server before this gateway let it resume.
    func afterResuming(or refusal: Refusal, _ repeated: @escaping @Sendable () throws -> Step) -> Answer {
        .continued {
            guard await resumption.resumeWithoutPeers(), let step = try? repeated() else {
                return .outcome(.failure(refusal))
            }
            return step
        }
    }

    private func answer(_ result: WalletResult, entry: [UInt8]?) throws -> Answer {
        note(result, entry: entry)
        return try Answer(result)
    }

    /// Tells the inbox and the webhook of a result.
    ///
    /// - Parameter entry: the one in the inbox whose approvals the call had.
    func note(_ result: WalletResult, entry: [UInt8]?) {
        if let short = result.refusal?.budget { webhook?.note(short) }
        guard result.refusal == nil, let decision = result.decision, decision.operation != nil,
            let signed = inbox.noteSignature(result.answer, decision, used: entry)
        else { return }
        webhook?.send(.signed(signed))
    }

    /// Most calls that lack the grant are payments within a budget, which must not wait for a look into every peer's
    /// inbox. One that is in the inbox goes there first, because approvals need no grant.
    private func step(
        after result: WalletResult, _ received: Received, _ call: WalletRequest.Call, isRepeat: Bool
    ) async -> Step {
        let (request, lacksGrant) = (result.refusal?.wanted?.request, result.decision?.lacksGrant == true)
        let isInInbox = !inbox.own.entries { $0.key == request?.key }.isEmpty
        var missing = MissingGrant.lost
        /// nil if no instance holds the grant.
        func stepToGrant() async -> Step? {
            guard !received.isPassed else { return .outcome(.failure(RequestError.notTheHolder)) }
            switch await holder?.pass(received, call.declaration, mayReturn: !isRepeat) {
            case .answered(let answer): return .answer(answer)
            case .isHere: return try? step(received, call, isRepeat: true)
            case .unavailable(let error): return .outcome(.failure(error))
            case .missing(let found): missing = found
            case nil: break
            }
            return nil
        }
        if lacksGrant, !isInInbox, let step = await stepToGrant() { return step }
        guard let refusal = result.refusal else { return .outcome(Result { try Answer(result) }) }
        guard let request else { return .outcome(.failure(missing.explain(Refusal(refusal, result.decision)))) }
        let view = await inbox.view(key: request.key, requestIdentifier: received.requestIdentifier)
        let waiting = WaitingCall(Refusal(refusal, result.decision), request, in: inbox, as: view, webhook: webhook)
        if let entry = waiting.claimApproved() { return await step(with: entry, of: waiting, received, call) }
        if lacksGrant, isInInbox, let step = await stepToGrant() { return step }
        return .outcome(.failure(missing.explain(await waiting.wait())))
    }

    /// Repeats a call with its approvals: here, or at the peer whose run they name.
    private func step(
        with entry: InboxEntry, of waiting: WaitingCall, _ received: Received, _ call: WalletRequest.Call
    ) async -> Step {
        if let peer = waiting.peer(for: entry) {
            if let answer = await holder?.answer(of: peer, to: received, call.declaration) { return .answer(answer) }
            let busy = RequestError(.busy, message: "The run that must sign this does not answer.", hint: "try again")
            return .outcome(.failure(busy))
        }
        do {
            return try ask(received, call, approvals: InboxApprovals(entry)) { result in
                guard let second = result.refusal?.wanted?.request else {
                    return try answer(result, entry: entry.identifier)
                }
                waiting.learn(from: second, of: entry)
                return .continued { .outcome(.failure(await waiting.wait())) }
            }
        } catch {
            return .outcome(.failure(error))
        }
    }

    private func ask(
        _ received: Received, _ call: WalletRequest.Call, approvals: InboxApprovals?,
        _ answer: @escaping @Sendable (WalletResult) throws -> Answer
    ) throws -> Step {
        let body = try CarriedBody(received.body, of: call.declaration, beside: approvals.map { [$0] } ?? [])
        var context = received.context
        context?.approvals = approvals
        let request = WalletRequest(call, body: body.secretField, largeBody: body.largeBody, context: context)
        return body.call(Payload(.wallet, request: request), within: timeout) { outcome in
            do {
                return try answer(outcome.get().result(of: .wallet))
            } catch {
                throw body.explained(error)
            }
        }
    }
}

extension RequestError {
    /// For a call that a peer has passed on. That peer then looks for the holder again.
    static let notTheHolder = RequestError(.noGrant, message: "This peer does not hold the grant.")
}

extension InboxApprovals {
    init(_ entry: InboxEntry) {
        self.init(validUntil: entry.text.validUntil, signatures: entry.signatures)
    }
}

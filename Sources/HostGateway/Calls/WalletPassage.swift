// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOCore
import Protocol

/// The way of a wallet call through the gateway. Usually the enclave answers at once. Two answers lead further: one
/// that lacks approvals goes to the inbox, and one that lacks the grant to the peer that holds it.
struct WalletPassage: Sendable {
    let timeout: TimeAmount
    /// nil without peers.
    let holder: GrantHolder?
    let inbox: SharedInbox
    let webhook: Webhook?

    /// - Parameter isRepeat: whether the grant has come here since the enclave had this call.
    func step(_ received: Received, _ call: WalletRequest.Call, isRepeat: Bool = false) throws -> Step {
        try ask(received, call, approvals: nil) { result in
            // A later rule without budgets may have permitted it, although the grant is elsewhere.
            let isSigned = result.refusal == nil && (result.decision?.receipt != nil || result.decision?.chain != nil)
            guard !isSigned, result.refusal?.wanted?.request != nil || result.decision?.lacksGrant == true else {
                return try answer(result, entry: nil)
            }
            return .continued { await step(after: result, received, call, isRepeat: isRepeat) }
        }
    }

    private func answer(_ result: WalletResult, entry: [UInt8]?) throws -> Answer {
        if let short = result.refusal?.budget { webhook?.note(short) }
        let answer = try Answer(result)
        if let decision = result.decision, decision.operation != nil,
            let signed = inbox.noteSignature(result.answer, decision, used: entry)
        {
            webhook?.send(.signed(signed))
        }
        return answer
    }

    /// Most calls that lack the grant are payments within a budget, which must not wait for a look into every peer's
    /// inbox. One that is in the inbox goes there first, because approvals need no grant.
    private func step(
        after result: WalletResult, _ received: Received, _ call: WalletRequest.Call, isRepeat: Bool
    ) async -> Step {
        let (request, lacksGrant) = (result.refusal?.wanted?.request, result.decision?.lacksGrant == true)
        let isInInbox = !inbox.own.entries { $0.key == request?.key }.isEmpty
        if lacksGrant, !isInInbox, let step = await stepToGrant(received, call, isRepeat: isRepeat) { return step }
        guard let refusal = result.refusal, let request else { return .outcome(Result { try Answer(result) }) }
        let waiting = await WaitingCall(
            Refusal(refusal, result.decision), request, in: inbox, webhook: webhook,
            requestIdentifier: received.requestIdentifier)
        if let entry = waiting.approved { return await step(with: entry, of: waiting, received, call) }
        if lacksGrant, isInInbox, let step = await stepToGrant(received, call, isRepeat: isRepeat) { return step }
        return .outcome(.failure(await waiting.wait()))
    }

    /// nil if no instance holds the grant.
    private func stepToGrant(_ received: Received, _ call: WalletRequest.Call, isRepeat: Bool) async -> Step? {
        guard !received.isPassed else {
            return .outcome(.failure(RequestError(.noGrant, message: "This peer does not hold the grant.")))
        }
        switch await holder?.pass(received, mayReturn: !isRepeat) {
        case .answered(let answer): return .answer(answer)
        case .isHere: return try? step(received, call, isRepeat: true)
        case .nowhere, nil: return nil
        }
    }

    /// Repeats a call with its approvals: here, or at the peer whose run they name.
    private func step(
        with entry: InboxEntry, of waiting: WaitingCall, _ received: Received, _ call: WalletRequest.Call
    ) async -> Step {
        if let peer = waiting.peer(for: entry) {
            if let answer = await holder?.answer(of: peer, to: received) { return .answer(answer) }
            let busy = RequestError(.busy, message: "The run that must sign this does not answer.", hint: "try again")
            return .outcome(.failure(busy))
        }
        let approvals = InboxApprovals(validUntil: entry.text.validUntil, signatures: entry.signatures)
        do {
            return try ask(received, call, approvals: approvals) { result in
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

    /// Gives the enclave the body as it came, so that it does what the client wrote.
    private func ask(
        _ received: Received, _ call: WalletRequest.Call, approvals: InboxApprovals?,
        _ answer: @escaping @Sendable (WalletResult) throws -> Answer
    ) throws -> Step {
        let body = received.body
        var context = received.context
        context?.approvals = approvals
        let beside = approvals?.signatures.map(\.byteCount).reduce(0, +) ?? 0
        let isLarge = body.count + beside > Limits.secretBodyBytes
        if isLarge { try Self.refuseSecrets(in: body, call) }
        let request = WalletRequest(
            call, body: isLarge ? nil : SecretField(count: body.count), largeBody: isLarge ? body : nil,
            context: context)
        return .call(
            EnclaveCall(
                Payload(.wallet, request: request), secrets: isLarge ? [] : [RedactedText(body)], timeout: timeout
            ) { outcome in
                do {
                    return try answer(outcome.get().result(of: .wallet))
                } catch let error as EnclaveError where error.code == .badBody {
                    // The enclave has sent only a code. The same reader finds the same fault here.
                    throw Refusal(error) { () throws(RequestError) in try call.declaration.check(body) }
                } catch let error as EnclaveError where error.code == .unknownOperation {
                    throw EnclaveCallError.olderEnclave
                }
            })
    }

    /// A large body does not fit into the enclave's locked memory, so its secrets must not get there. This reads only
    /// the names of its fields.
    private static func refuseSecrets(in bytes: [UInt8], _ call: WalletRequest.Call) throws(RequestError) {
        let body = try JSONBody(bytes, call.declaration.request)
        guard let field = [WalletCalls.source.phrase, WalletCalls.source.passphrase].first(where: body.has) else {
            return
        }
        throw RequestError(
            .bodyTooLarge, field: field.name,
            message: "A body with \"\(field.name)\" must have at most \(Limits.secretBodyBytes) bytes.",
            hint: "spend fewer inputs at a time, or use a sealed wallet without a passphrase")
    }
}

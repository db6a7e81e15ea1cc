// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// What the enclave has said to one asking.
enum Round: Sendable {
    case judged(CallResults)
    /// The holder of the grant must decide. A single call has results all the same; a batch has stopped.
    case needsGrant(otherwise: CallResults?)
    /// The enclave of a restarted server must resume first.
    case needsFloor(Refusal)
}

/// A single call or a batch. They travel to the enclave in different messages, and both give a ``Round``.
enum WalletCallKind: Sendable {
    case single(WalletRequest.Call)
    case batch

    var declaration: Call {
        switch self {
        case .single(let call): call.declaration
        case .batch: SignBatch.call
        }
    }

    /// - Parameter seeksGrant: whether a peer can still be asked for the grant.
    func request(
        _ body: CarriedBody, _ context: CallContext?, repeats: [BatchRequest.Repeat]?, seeksGrant: Bool
    ) -> Payload {
        switch self {
        case .single(let call):
            var context = context
            context?.approvals = repeats?.first?.approvals
            let request = WalletRequest(call, body: body.secretField, largeBody: body.largeBody, context: context)
            return Payload(.wallet, request: request)
        case .batch:
            let request = BatchRequest(
                body: body.secretField, largeBody: body.largeBody, context: context,
                stopsWithoutGrant: seeksGrant && repeats == nil, repeats: repeats)
            return Payload(.batch, request: request)
        }
    }

    /// - Parameter isRepeat: a repeat stays with the run that the approvals are for, so it never seeks the grant.
    /// - Throws: a refusal of the whole call that leads no further.
    func round(in answer: EnclaveAnswer, isRepeat: Bool) throws -> Round {
        switch self {
        case .single:
            let result = try answer.result(of: .wallet)
            let part = CallResults.Part(result)
            if case .refused(let refusal) = part, refusal.needsFloor { return .needsFloor(refusal) }
            let results = CallResults(parts: [part], decision: nil)
            return result.decision?.lacksGrant == true && !isRepeat ? .needsGrant(otherwise: results) : .judged(results)
        case .batch:
            let result = try answer.result(of: .batch)
            guard let message = result.refusal else {
                let parts = result.outcomes.map(CallResults.Part.init(inBatch:))
                return .judged(CallResults(parts: parts, decision: result.decision))
            }
            let refusal = Refusal(message, result.decision)
            if refusal.needsFloor { return .needsFloor(refusal) }
            guard result.decision?.lacksGrant == true else { throw refusal }
            return .needsGrant(otherwise: nil)
        }
    }
}

extension Refusal {
    fileprivate var needsFloor: Bool { reason == Reason.floorUnknown.rawValue }
}

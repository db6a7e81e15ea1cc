// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOCore
import Protocol

/// The way of a batch through the gateway. The caller's signature covers all its requests, so they stay together: a
/// batch that lacks the grant goes to the holder as a whole, and one with approved requests to the enclave again.
struct BatchPassage: Sendable {
    /// A request of the batch for which the inbox has enough approvals.
    private struct Approved: Sendable {
        let place: Int
        let waiting: WaitingCall
        let entry: InboxEntry
    }

    private static let forAnotherRun = RequestError(
        .busy, message: "The approvals of this request are for another instance, which a batch cannot reach.",
        hint: "send it alone to POST /sign")

    private let passage: WalletPassage
    private let received: Received

    init(_ passage: WalletPassage, _ received: Received) {
        self.passage = passage
        self.received = received
    }

    func step() throws -> Step {
        try step(seeksGrant: passage.holder != nil || received.isPassed, isRepeat: false)
    }

    /// - Parameter isRepeat: whether the grant has come here since the enclave had this batch.
    private func step(seeksGrant: Bool, isRepeat: Bool) throws -> Step {
        try ask(stopsWithoutGrant: seeksGrant, repeats: nil) { outcome in
            let result = try outcome.get()
            if let refusal = result.refusal {
                guard seeksGrant, result.decision?.lacksGrant == true else { throw Refusal(refusal, result.decision) }
                guard !received.isPassed else { throw RequestError.notTheHolder }
                return .continued { await stepToGrant(isRepeat: isRepeat) }
            }
            for case let result? in result.outcomes.map(\.result) { passage.note(result, entry: nil) }
            let batch = BatchAnswer(result)
            guard result.outcomes.contains(where: { $0.inboxRequest != nil }) else { return answer(batch) }
            return .continued { await stepToInbox(batch) }
        }
    }

    private func answer(_ batch: BatchAnswer) -> Answer { batch.answer(requestIdentifier: received.requestIdentifier) }

    private func stepToGrant(isRepeat: Bool) async -> Step {
        do {
            switch await passage.holder?.pass(received, SignBatch.call, mayReturn: !isRepeat) {
            case .answered(let answer): return .answer(answer)
            case .isHere: return try step(seeksGrant: true, isRepeat: true)
            case .nowhere, nil: return try step(seeksGrant: false, isRepeat: true)
            }
        } catch {
            return .outcome(.failure(error))
        }
    }

    // MARK: Approvals

    /// Enters the requests that lack approvals in the inbox, and repeats those that have enough there.
    private func stepToInbox(_ first: BatchAnswer) async -> Step {
        let view = await passage.inbox.view(requestIdentifier: received.requestIdentifier)
        var batch = first
        var approved: [Approved] = []
        for (place, part) in first.parts.enumerated() {
            guard case .refused(let refusal) = part, let request = refusal.wanted?.request else { continue }
            let waiting = WaitingCall(refusal, request, in: passage.inbox, as: view, webhook: passage.webhook)
            guard let entry = waiting.approved else {
                batch.parts[place] = .refused(await waiting.wait())
                continue
            }
            if waiting.peer(for: entry) == nil {
                approved.append(Approved(place: place, waiting: waiting, entry: entry))
            } else {
                batch.parts[place] = .refused(Refusal(Self.forAnotherRun))
            }
        }
        return approved.isEmpty ? .outcome(.success(answer(batch))) : stepToRepeat(approved, of: batch)
    }

    private func stepToRepeat(_ approved: [Approved], of batch: BatchAnswer) -> Step {
        let repeats = approved.map { BatchRequest.Repeat(place: UInt16($0.place), approvals: InboxApprovals($0.entry)) }
        do {
            return try ask(stopsWithoutGrant: false, repeats: repeats) { outcome in
                .continued { await step(after: outcome, approved, of: batch) }
            }
        } catch {
            return step(refusing: approved, of: batch, Refusal(error))
        }
    }

    private func step(
        after outcome: Result<BatchResult, any Error>, _ approved: [Approved], of first: BatchAnswer
    ) async -> Step {
        let second: BatchResult
        do {
            second = try outcome.get()
            if let refusal = second.refusal { throw Refusal(refusal, second.decision) }
            guard second.outcomes.count == approved.count else { throw EnclaveError(.internalFailure) }
        } catch {
            return step(refusing: approved, of: first, Refusal(error))
        }
        var batch = first
        for (request, outcome) in zip(approved, second.outcomes) {
            if let lack = outcome.inboxRequest {
                request.waiting.learn(from: lack, of: request.entry)
                batch.parts[request.place] = .refused(await request.waiting.wait())
            } else {
                if let result = outcome.result { passage.note(result, entry: request.entry.identifier) }
                batch.parts[request.place] = BatchAnswer.Part(outcome)
            }
        }
        return .outcome(
            Result {
                try batch.follow(with: second.decision?.receipt)
                return answer(batch)
            })
    }

    /// The signatures of the first round stand, whatever becomes of the second.
    private func step(refusing approved: [Approved], of first: BatchAnswer, _ refusal: Refusal) -> Step {
        var (batch, refusal) = (first, refusal)
        refusal.decision?.receipt = nil
        for request in approved { batch.parts[request.place] = .refused(refusal) }
        return .outcome(.success(answer(batch)))
    }

    private func ask(
        stopsWithoutGrant: Bool, repeats: [BatchRequest.Repeat]?,
        _ answer: @escaping @Sendable (Result<BatchResult, any Error>) throws -> Answer
    ) throws -> Step {
        let body = try CarriedBody(received.body, of: SignBatch.call, beside: repeats?.map(\.approvals) ?? [])
        let request = BatchRequest(
            body: body.secretField, largeBody: body.largeBody, context: received.context,
            stopsWithoutGrant: stopsWithoutGrant, repeats: repeats)
        return body.call(Payload(.batch, request: request), within: passage.timeout) { outcome in
            try answer(Result { try outcome.get().result(of: .batch) }.mapError(body.explained))
        }
    }
}

extension BatchResult.Outcome {
    /// Set if the request lacks approvals, and can wait for them in the inbox.
    fileprivate var inboxRequest: InboxRequest? { result?.refusal?.wanted?.request }
}

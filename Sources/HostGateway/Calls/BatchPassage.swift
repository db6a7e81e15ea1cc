// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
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

    /// The results of the first round, with the requests that lacked approvals in it.
    private struct Sorted: Sendable {
        var batch: BatchAnswer
        var approved: [Approved] = []
        var waiting: [(place: Int, call: WaitingCall)] = []
    }

    private static let forAnotherRun = RequestError(
        .busy, message: "The approvals of this request are for another instance, which a batch cannot reach.",
        hint: "send it alone to POST /sign")

    private let passage: WalletPassage
    private let received: Received
    /// Set once no peer can be asked for the grant.
    private var missing: MissingGrant?

    init(_ passage: WalletPassage, _ received: Received) {
        self.passage = passage
        self.received = received
        missing = passage.holder == nil && !received.isPassed ? .lost : nil
    }

    /// - Parameter isRepeat: whether the grant or the floor has come here since the enclave had this batch.
    func step(isRepeat: Bool = false) throws -> Step {
        let seeksGrant = missing == nil
        return try ask(stopsWithoutGrant: seeksGrant, repeats: nil) { outcome in
            let result = try outcome.get()
            if let refusal = result.refusal {
                if !isRepeat, refusal.reason == Reason.floorUnknown.rawValue {
                    return passage.afterResuming(or: Refusal(refusal, result.decision)) { try step(isRepeat: true) }
                }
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

    private func answer(_ batch: BatchAnswer) -> Answer {
        var batch = batch
        for case (let place, .refused(let refusal)) in batch.parts.enumerated() {
            if let missing {
                batch.parts[place] = .refused(missing.explain(refusal))
            } else if refusal.reason == Reason.noGrant.rawValue {
                // The grant has left in the middle of the batch.
                batch.parts[place] = .refused(Refusal(RequestError.grantMoves))
            }
        }
        return batch.answer(requestIdentifier: received.requestIdentifier)
    }

    private func stepToGrant(isRepeat: Bool) async -> Step {
        do {
            switch await passage.holder?.pass(received, SignBatch.call, mayReturn: !isRepeat) ?? .missing(.lost) {
            case .answered(let answer): return .answer(answer)
            case .isHere: return try step(isRepeat: true)
            case .unavailable(let error): throw error
            case .missing(let missing):
                var withoutGrant = self
                withoutGrant.missing = missing
                return try withoutGrant.step()
            }
        } catch {
            return .outcome(.failure(error))
        }
    }

    // MARK: Approvals

    /// Repeats the requests that have enough approvals in the inbox, and enters the others there.
    private func stepToInbox(_ batch: BatchAnswer) async -> Step {
        let view = await passage.inbox.view(requestIdentifier: received.requestIdentifier)
        var sorted = Sorted(batch: batch)
        for (place, part) in batch.parts.enumerated() {
            guard case .refused(let refusal) = part, let request = refusal.wanted?.request else { continue }
            let call = WaitingCall(refusal, request, in: passage.inbox, as: view, webhook: passage.webhook)
            guard let entry = call.claimApproved() else {
                sorted.waiting.append((place, call))
                continue
            }
            if call.peer(for: entry) == nil {
                sorted.approved.append(Approved(place: place, waiting: call, entry: entry))
            } else {
                sorted.batch.parts[place] = .refused(Refusal(Self.forAnotherRun))
            }
        }
        return sorted.approved.isEmpty ? await lastStep(sorted) : await stepToRepeat(sorted)
    }

    private func stepToRepeat(_ sorted: Sorted) async -> Step {
        let repeats = sorted.approved.map {
            BatchRequest.Repeat(place: UInt16($0.place), approvals: InboxApprovals($0.entry))
        }
        do {
            return try ask(stopsWithoutGrant: false, repeats: repeats) { outcome in
                .continued { await step(after: outcome, sorted) }
            }
        } catch {
            return await step(after: .failure(error), sorted)
        }
    }

    private func step(after outcome: Result<BatchResult, any Error>, _ first: Sorted) async -> Step {
        var sorted = first
        let second: BatchResult
        do {
            second = try outcome.get()
            if let refusal = second.refusal { throw Refusal(refusal, second.decision) }
            guard second.outcomes.count == sorted.approved.count else { throw EnclaveError(.internalFailure) }
        } catch {
            // The signatures of the first round stand, whatever becomes of the second.
            var refusal = Refusal(error)
            refusal.decision?.receipt = nil
            for request in sorted.approved { sorted.batch.parts[request.place] = .refused(refusal) }
            return await lastStep(sorted)
        }
        for (request, outcome) in zip(sorted.approved, second.outcomes) {
            if let lack = outcome.inboxRequest {
                request.waiting.learn(from: lack, of: request.entry)
                sorted.waiting.append((request.place, request.waiting))
            } else {
                if let result = outcome.result { passage.note(result, entry: request.entry.identifier) }
                sorted.batch.parts[request.place] = BatchAnswer.Part(outcome)
            }
        }
        do {
            try sorted.batch.follow(with: second.decision?.receipt)
        } catch {
            return .outcome(.failure(error))
        }
        return await lastStep(sorted)
    }

    /// Enters the waiting requests in the inbox, and answers.
    private func lastStep(_ sorted: Sorted) async -> Step {
        var (batch, new) = (sorted.batch, [InboxEntry]())
        for (place, call) in sorted.waiting { batch.parts[place] = .refused(call.enter(adding: &new)) }
        await passage.inbox.publish(new)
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

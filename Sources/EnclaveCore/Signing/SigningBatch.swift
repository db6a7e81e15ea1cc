// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Primitives
import Protocol
import SecretMemory
import Synchronization

/// `POST /sign/batch`. Each request takes the way of a single call, one after the other. They share only the caller's
/// signature, and the enclave's signature over their entries.
///
/// Nothing leaves before all entries are made. A batch that ends otherwise gives back what budgets have counted.
final class SigningBatch: Sendable {
    private struct Request: Sendable {
        let call: Result<WalletCall, any Error>
        let byteCount: Int
        /// From the inbox, if the gateway repeats the request.
        let approvals: InboxApprovals?
    }

    /// What the requests so far have led to.
    private struct Harvest {
        var outcomes: [BatchResult.Outcome] = []
        var byteCount = 0
        var entries: [EntryFields] = []
        var reservations: [HeldReservation] = []
        var hasSignature = false
        /// The requests that have met the caller's rate, without the first, which has as the call itself.
        var counted: [SigningPipeline] = []

        /// An answer is seldom more than three times as long as its request.
        func hasRoom(for request: Request) -> Bool {
            byteCount == 0 || byteCount + 3 * request.byteCount <= Limits.batchResultBytes
        }

        mutating func add(_ outcome: BatchResult.Outcome, of pipeline: SigningPipeline) {
            outcomes.append(outcome)
            let wanted = outcome.result?.refusal?.wanted
            byteCount += (outcome.result?.answer.count ?? 0) + (wanted?.json.count ?? 0)
            byteCount += wanted?.request?.text.count ?? 0
            pipeline.progress.withLock { progress in
                entries += progress.entries
                if let reservation = progress.reservation { reservations.append(reservation) }
                if progress.decision.chain != nil { hasSignature = true }
            }
        }
    }

    private static let noRoom = RequestError(
        .bodyTooLarge, message: "The results before this one fill the answer, so it was not judged.",
        hint: "send it in another batch, or alone")

    /// That of the whole call, which has found the caller.
    private let whole: SigningPipeline
    private let requests: [Request]
    private let stopsWithoutGrant: Bool
    private let secrets: SecretsShare
    private let harvest = Mutex(Harvest())
    private var enclave: Enclave { whole.enclave }

    /// Finds the caller, and then reads the requests.
    ///
    /// - Parameter arena: receives the secrets; nil if the text is not in locked memory, and so must not have any.
    init(_ batch: BatchRequest, _ text: Span<UInt8>, arena: SecretArena?, _ whole: SigningPipeline) throws {
        guard !whole.isRepeat, batch.repeats == nil || batch.context != nil else {
            throw EnclaveError(.malformedMessage)
        }
        let digest = SHA256.digest(text)
        try whole.authenticate(SignBatch.call, bodyDigest: digest, counts: batch.repeats == nil)
        try whole.enclave.store?.requireFitToSign()
        let body = try JSONBody(locked: text, SignBatch.call.request, bodies: SignBatch.requests)
        let places = try body.places(of: SignBatch.requests, in: text)
        var shared: WalletSource?
        if WalletSource.isNamed(in: body) { shared = try WalletSource(body, in: text, arena: arena, mayBeNew: false) }
        let secrets = SecretsShare(of: whole.enclave)
        if shared?.hasSecret == true { try secrets.addOne() }
        var requests: [Request] = []
        for (place, approvals) in try Self.chosen(among: places, by: batch.repeats) {
            let call: Result<WalletCall, any Error>
            do {
                call = .success(
                    try WalletCall(.sign, text.extracting(place), digest: digest, arena: arena, shared: shared))
            } catch {
                call = .failure(error)
            }
            if case .success(let call) = call, call.source.hasSecret, !call.sharesSource { try secrets.addOne() }
            requests.append(Request(call: call, byteCount: place.count, approvals: approvals))
        }
        self.requests = requests
        self.whole = whole
        self.secrets = secrets
        stopsWithoutGrant = batch.stopsWithoutGrant
    }

    private static func chosen(
        among places: [Range<Int>], by repeats: [BatchRequest.Repeat]?
    ) throws(EnclaveError) -> [(place: Range<Int>, approvals: InboxApprovals?)] {
        guard let repeats else { return places.map { ($0, nil) } }
        let rises = zip(repeats, repeats.dropFirst()).allSatisfy { $0.place < $1.place }
        guard rises, let last = repeats.last, last.place < places.count else { throw EnclaveError(.malformedMessage) }
        return repeats.map { (places[Int($0.place)], $0.approvals) }
    }

    /// Judges and signs the requests in their order, and makes their entries.
    ///
    /// - Parameters:
    ///   - isAwaited: false ends the batch early. What it has signed by then is entered, but does not leave.
    ///   - answer: does the work of a request; nil if this thread must not do it.
    /// - Returns: nil if it has paused before such a request. The next run goes on there, or ``abandon()`` ends it.
    /// - Throws: the refusal of the whole batch.
    func run(while isAwaited: () -> Bool, _ answer: (WalletWork) throws -> WalletResult?) throws -> BatchResult? {
        var harvest = self.harvest.withLock { exchange(&$0, with: Harvest()) }
        do {
            while harvest.outcomes.count < requests.count, isAwaited() {
                guard try judgeNext(into: &harvest, answer) else {
                    self.harvest.withLock { $0 = harvest }
                    return nil
                }
            }
            try enter(harvest)
        } catch {
            release(harvest)
            throw error
        }
        guard harvest.outcomes.count == requests.count else { throw EnclaveError(.deadlineExceeded) }
        return BatchResult(outcomes: harvest.outcomes, refusal: nil, decision: whole.decision)
    }

    /// Ends a batch that has paused, and cannot go on.
    func abandon() { release(harvest.withLock { exchange(&$0, with: Harvest()) }) }

    private func release(_ harvest: Harvest) {
        for reservation in harvest.reservations.reversed() { reservation.release(enclave.clocks) }
    }

    private func enter(_ harvest: Harvest) throws {
        // A freeze must also stop the signatures that the batch has made before it.
        guard try !harvest.hasSignature || !enclave.read({ $0.holdings.isFrozen }) else { throw RequestError.frozen }
        if let last = whole.context?.lastEntry, !harvest.entries.isEmpty {
            let receipt = try enclave.enter(harvest.entries, signing: .last, after: last)
            whole.progress.withLock { $0.decision.receipt = receipt }
        }
        for reservation in harvest.reservations { reservation.noteEntry(enclave.clocks) }
    }

    /// - Returns: false if `answer` has left the request to another thread.
    private func judgeNext(into harvest: inout Harvest, _ answer: (WalletWork) throws -> WalletResult?) throws -> Bool {
        let index = harvest.outcomes.count
        let request = requests[index]
        let pipeline = SigningPipeline(inBatchOf: whole, approvals: request.approvals)
        let result: Result<WalletResult, any Error>
        do {
            if harvest.counted.count < index {
                harvest.counted.append(pipeline)
                try pipeline.requireWithinRate()
            }
            guard harvest.hasRoom(for: request) else { throw Self.noRoom }
            guard let answered = try answer(WalletWork(request.call.get(), pipeline)) else { return false }
            result = .success(answered)
        } catch {
            result = .failure(error)
        }
        let lacksGrant = pipeline.progress.withLock { $0.decision.lacksGrant == true && $0.decision.chain == nil }
        // If the grant has left in the middle of the batch, it has taken the counts so far with it.
        if lacksGrant, stopsWithoutGrant, harvest.reservations.isEmpty {
            whole.progress.withLock { $0.decision.lacksGrant = true }
            // The batch comes again, here or at the holder, and counts then.
            for counted in [whole] + harvest.counted { counted.withdrawFromRate() }
            throw NoGrant(endedAt: nil)
        }
        harvest.add(outcome(result, pipeline), of: pipeline)
        return true
    }

    private func outcome(_ result: Result<WalletResult, any Error>, _ pipeline: SigningPipeline) -> BatchResult.Outcome
    {
        do {
            return BatchResult.Outcome(result: try result.get(), failure: nil)
        } catch {
            pipeline.recordRefusal(Reason(of: error))
            if let refusal = RefusalMessage(error) {
                return BatchResult.Outcome(result: WalletResult(refusal, pipeline.decision), failure: nil)
            }
            var failure = EnclaveError(any: error)
            failure.entered = pipeline.decision
            return BatchResult.Outcome(result: nil, failure: failure)
        }
    }
}

/// A batch's part of ``Limits/batchSecrets``. Without that limit, batches could leave no slot to open a wallet.
private final class SecretsShare: Sendable {
    private let enclave: Enclave
    private let count = Atomic(0)

    init(of enclave: Enclave) {
        self.enclave = enclave
    }

    deinit { enclave.batchSecrets.subtract(count.load(ordering: .relaxed), ordering: .relaxed) }

    func addOne() throws(EnclaveError) {
        count.add(1, ordering: .relaxed)
        guard enclave.batchSecrets.add(1, ordering: .relaxed).newValue <= Limits.batchSecrets else {
            throw EnclaveError(.busy)
        }
    }
}

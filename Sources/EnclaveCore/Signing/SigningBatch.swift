// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Intent
import Primitives
import Protocol
import SecretMemory
import Synchronization

/// `POST /sign/batch`. Each request takes the way of a single call, one after the other. They share only the caller's
/// signature, and the enclave's signature over their entries.
///
/// Nothing leaves before all entries are made. A batch that ends otherwise gives back what budgets have counted.
final class SigningBatch: Sendable {
    /// Does the work of a request; nil if this thread must not do it.
    typealias Answering = (WalletWork) throws -> CallOutcome<WalletResult>?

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
        /// How many requests have met the caller's rate. The first has, as the call itself.
        var ratedCount = 1
        /// When they counted against it, without the first.
        var countedAt: [Int64] = []

        /// An answer is seldom more than three times as long as its request.
        func hasRoom(for request: Request) -> Bool {
            byteCount == 0 || byteCount + 3 * request.byteCount <= Limits.batchResultBytes
        }

        mutating func add(_ outcome: CallOutcome<WalletResult>) {
            let record = outcome.record
            switch outcome.reply {
            case .done(let result):
                outcomes.append(BatchResult.Outcome(result: result, failure: nil))
                byteCount += result.answer.count
            case .inWords(let refusal):
                outcomes.append(BatchResult.Outcome(result: WalletResult(refusal, record.summary), failure: nil))
                if let wanted = refusal.wanted {
                    byteCount += wanted.json.count + (wanted.request?.text.count ?? 0)
                    byteCount += wanted.because?.text.utf8.count ?? 0
                }
            case .asCode(let failure):
                outcomes.append(BatchResult.Outcome(result: nil, failure: failure))
            }
            entries += record.entries
            if let reservation = record.reservation { reservations.append(reservation) }
            if record.decision.chain != nil { hasSignature = true }
        }
    }

    private static let noRoom = RequestError(
        .bodyTooLarge,
        message: "This request wasn't processed, because earlier results in the batch filled the response.",
        hint: "send it in another batch, or on its own")

    /// That of the whole call, which has found the caller.
    let whole: SigningPipeline
    private let requests: [Request]
    private let stopsWithoutGrant: Bool
    private let secrets: SecretsShare
    private let harvest = Mutex(Harvest())
    private var enclave: Enclave { whole.enclave }

    /// Finds the caller, and then reads the requests.
    ///
    /// - Parameter arena: receives the secrets; nil if the text is not in locked memory, and so must not have any.
    init(_ batch: BatchRequest, _ text: Span<UInt8>, arena: SecretArena?, _ whole: inout SigningPipeline) throws {
        guard !whole.isRepeat, batch.repeats == nil || batch.context != nil else {
            throw EnclaveError(.malformedMessage)
        }
        let digest = SHA256.digest(text)
        try whole.authenticate(SignBatch.call, bodyDigest: digest, counts: batch.repeats == nil)
        try whole.enclave.store?.requireFitToSign()
        let body = try JSONBody(locked: text, SignBatch.call.request, bodies: SignBatch.requests)
        let places = try body.places(of: SignBatch.requests, in: text)
        var shared: WalletSource?
        let names = try whole.names()
        if WalletSource.isNamed(in: body) {
            shared = try WalletSource(body, in: text, arena: arena, names: names, mayBeNew: false)
        }
        let secrets = SecretsShare(of: whole.enclave)
        if shared?.hasSecret == true { try secrets.addOne() }
        var requests: [Request] = []
        for (place, approvals) in try Self.chosen(among: places, by: batch.repeats) {
            let call: Result<WalletCall, any Error>
            do {
                call = .success(
                    try WalletCall(
                        .sign, text.extracting(place), digest: digest, arena: arena, names: names, shared: shared))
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
    ///   - answer: does the work of each request.
    /// - Returns: nil if it has paused before a request that `answer` has left to another thread.
    ///   The next run goes on there, or ``abandon()`` ends it.
    /// - Throws: a failure of the whole batch.
    func run(while isAwaited: () -> Bool, _ answer: Answering) throws -> CallOutcome<[BatchResult.Outcome]>? {
        var harvest = self.harvest.withLock { exchange(&$0, with: Harvest()) }
        while harvest.outcomes.count < requests.count, isAwaited() {
            guard let outcome = judgeNext(after: &harvest, answer) else {
                self.harvest.withLock { $0 = harvest }
                return nil
            }
            // If the grant has left in the middle of the batch, it has taken the counts so far with it.
            if outcome.record.decision.lacksGrant == true, stopsWithoutGrant, harvest.reservations.isEmpty {
                return stopForGrant(after: harvest)
            }
            harvest.add(outcome)
        }
        var record = CallRecord(decision: whole.bareDecision)
        do {
            record.decision.receipt = try enter(harvest)
        } catch {
            release(harvest)
            throw error
        }
        guard harvest.outcomes.count == requests.count else { throw EnclaveError(.deadlineExceeded) }
        return CallOutcome(end: .done(harvest.outcomes), record: record)
    }

    /// The batch comes again, here or at the holder. It counts against the rate then, and gets its entries.
    private func stopForGrant(after harvest: Harvest) -> CallOutcome<[BatchResult.Outcome]> {
        whole.withdrawFromRate([whole.countedAt].compactMap(\.self) + harvest.countedAt)
        var decision = whole.bareDecision
        decision.lacksGrant = true
        return CallOutcome(end: .refused(NoGrant(endedAt: nil)), record: CallRecord(decision: decision))
    }

    /// Ends a batch that has paused, and cannot go on.
    func abandon() { release(harvest.withLock { exchange(&$0, with: Harvest()) }) }

    private func release(_ harvest: Harvest) {
        for reservation in harvest.reservations.reversed() { reservation.release(enclave.clocks) }
    }

    /// - Returns: the receipt of the last entry; nil if none was made.
    private func enter(_ harvest: Harvest) throws -> Receipt? {
        // A freeze must also stop the signatures that the batch has made before it.
        guard try !harvest.hasSignature || !enclave.read({ $0.holdings.isFrozen }) else { throw RequestError.frozen }
        var receipt: Receipt?
        if let last = whole.context?.lastEntry, !harvest.entries.isEmpty {
            receipt = try enclave.enter(harvest.entries, signing: .last, after: last)
        }
        for reservation in harvest.reservations { reservation.noteEntry(enclave.clocks) }
        return receipt
    }

    /// - Returns: nil if `answer` has left the request to another thread.
    private func judgeNext(after harvest: inout Harvest, _ answer: Answering) -> CallOutcome<WalletResult>? {
        let index = harvest.outcomes.count
        let request = requests[index]
        let pipeline = whole.forRequest(approvals: request.approvals)
        do {
            if harvest.ratedCount <= index {
                harvest.ratedCount += 1
                if let time = try pipeline.countAgainstRate() { harvest.countedAt.append(time) }
            }
            guard harvest.hasRoom(for: request) else { throw Self.noRoom }
            return try answer(WalletWork(request.call.get(), pipeline))
        } catch {
            let refusal: CallOutcome<WalletResult> = pipeline.refusal(error)
            return refusal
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

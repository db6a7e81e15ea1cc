// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol
import Synchronization
import TextFormats

/// Signs for a journal only if that has read the audit log. ``LogFloors`` decides.
final class LogFence: Sendable {
    /// See `LogFloors.Verdict`.
    enum Entry {
        case admitted(Turn)
        case waits(LogFloors.Key)
        case unread
    }

    /// Lasts for one call to the enclave, so no request has it while it waits for a peer or for people. If that call
    /// is dropped before it starts, the turn ends with it.
    final class Turn: Sendable {
        private let key: LogFloors.Key
        private let fence: LogFence
        private let hasEnded = Atomic(false)

        fileprivate init(_ key: LogFloors.Key, at fence: LogFence) {
            self.key = key
            self.fence = fence
        }

        deinit { end(isUnanswered: false) }

        func end(isUnanswered: Bool) {
            guard !hasEnded.exchange(true, ordering: .relaxed) else { return }
            fence.endTurn(key, isUnanswered: isUnanswered)
        }
    }

    private typealias Waiter = CheckedContinuation<Void, Never>

    private struct State {
        var floors: LogFloors
        var waiters: [LogFloors.Key: [Waiter]] = [:]
    }

    private static let address = Fields([WalletCalls.answer.address.optional])
    private static let decision = Fields([WalletCalls.answer.decision])
    private static let unread = RequestError(
        .logUnread, message: "The audit log may have entries for this address that the signer hasn't read.",
        hint: "read every log to its end, and then send the position from this response")

    private let state: Mutex<State>
    private let audit: AuditWriter
    private let loops: any EventLoopGroup

    init(gateway: String, audit: AuditWriter, loops: any EventLoopGroup) {
        state = Mutex(State(floors: LogFloors(gateway: gateway)))
        self.audit = audit
        self.loops = loops
    }

    func admit(_ claim: LogClaim) -> Entry {
        let verdict = state.withLock { state in
            state.floors.outdateOldPositions(at: Moment.now.milliseconds)
            return state.floors.admit(claim)
        }
        switch verdict {
        case .admitted(let key): return .admitted(Turn(key, at: self))
        case .waits(let key): return .waits(key)
        case .unread: return .unread
        }
    }

    /// Returns once the present turn has ended, which the enclave's time limit ensures.
    func awaitEnd(ofTurn key: LogFloors.Key) async {
        await withCheckedContinuation { (waiter: Waiter) in
            let isWaiting = state.withLock { state in
                guard state.floors.turns.contains(key) else { return false }
                state.waiters[key, default: []].append(waiter)
                return true
            }
            if !isWaiting { waiter.resume() }
        }
    }

    func awaitAdmittedRequests() async {
        for key in state.withLock({ $0.floors.turns }) { await awaitEnd(ofTurn: key) }
    }

    private func endTurn(_ key: LogFloors.Key, isUnanswered: Bool) {
        let waiters = state.withLock { state in
            state.floors.endTurn(key, isUnanswered: isUnanswered)
            return state.waiters.removeValue(forKey: key)
        }
        for waiter in waiters ?? [] { waiter.resume() }
    }

    /// For a signature that is released.
    ///
    /// - Returns: the result with the signer's next position, if it has one.
    func record(signature result: WalletResult, under claim: LogClaim?) -> WalletResult {
        guard result.paymentID != nil else { return result }
        // A PSBT has no single address, and no journal pays with one.
        let named = try? JSONBody(answer: result.answer, Self.address)[WalletCalls.answer.address.optional]
        return raise(for: named ?? claim?.address ?? "", under: claim).map { result.adding(position: $0) } ?? result
    }

    /// For a signature or for stops.
    ///
    /// - Returns: the signer's next position, if it has one.
    func raise(for address: String, under claim: LogClaim?) -> String? {
        state.withLock { $0.floors.raise(for: address, under: claim) }
    }

    /// A dry run that would be signed counts like its signature. So of two journals that ask at once, the second is
    /// refused before it has stored an attempt, and the first has the time of that one's reading to get its signature.
    func record(dryRun result: WalletResult, under claim: LogClaim) -> WalletResult {
        let decision = try? JSONBody(answer: result.answer, Self.decision)[WalletCalls.answer.decision]
        return decision == "sign" ? record(signature: result, under: claim) : result
    }

    /// Call it before the enclave gets a grant.
    func raiseAll() { state.withLock { $0.floors.raiseAll() } }

    /// The signer takes the position first, and then reads. So every entry up to there must be readable by then.
    func refusal() async -> Step {
        var refusal = Refusal(Self.unread)
        refusal.position = state.withLock { $0.floors.position }
        do {
            try await audit.written(nil, on: loops.any()).get()
            return .refusing(refusal)
        } catch {
            // If the file is writable, the enclave didn't give its entries, as just after this gateway has started.
            return .refusing(audit.isWritable ? EnclaveCallError.unavailable : error)
        }
    }
}

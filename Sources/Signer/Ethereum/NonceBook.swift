// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Primitives
import Synchronization

/// The last transactions that one account has sent, and the queue of those that wait.
final class NonceBook: Sendable {
    struct Sent {
        let nonce: UInt64
        let hash: [UInt8]
        let time = ContinuousClock.now
    }

    /// A transaction that the gateway was asked to sign.
    struct Attempt: Equatable {
        let nonce: UInt64
        /// The same for the same receiver, value and data, whatever the prices are.
        fileprivate let effect: [UInt8]

        init(_ transaction: EthereumTransaction) {
            nonce = transaction.nonce.low
            effect = SHA256.digest((transaction.to?.bytes ?? []) + transaction.value.word + transaction.data)
        }
    }

    private struct State {
        var isBusy = false
        var waiting: [CheckedContinuation<Void, Never>] = []
        /// The oldest first.
        var sent: [Sent] = []
        /// Those at whose nonce the signer has sent nothing since. The oldest first.
        var unsettled: [Attempt] = []
    }

    /// Nodes keep fewer waiting transactions of one account.
    private static let mostRemembered = 1024
    private let state = Mutex(State())

    /// Returns when all earlier callers have ended their turns.
    func waitForTurn() async {
        await withCheckedContinuation { turn in
            let isFirst = state.withLock { state in
                if state.isBusy { state.waiting.append(turn) }
                return !exchange(&state.isBusy, with: true)
            }
            if isFirst { turn.resume() }
        }
    }

    func endTurn() {
        let next = state.withLock { state in
            state.isBusy = !state.waiting.isEmpty
            return state.isBusy ? state.waiting.removeFirst() : nil
        }
        next?.resume()
    }

    // MARK: Attempts

    func begin(_ attempt: Attempt) {
        state.withLock { state in
            guard !state.unsettled.contains(attempt) else { return }
            if state.unsettled.count == Self.mostRemembered { state.unsettled.removeFirst() }
            state.unsettled.append(attempt)
        }
    }

    /// The node has taken a transaction with this nonce, so no failed attempt had used it.
    func settle(_ nonce: UInt64) {
        state.withLock { $0.unsettled.removeAll { $0.nonce == nonce } }
    }

    /// The lower nonce of a failed attempt with the same effect, which is then forgotten.
    func takeFailure(repeatedBy attempt: Attempt) -> UInt64? {
        state.withLock { state in
            state.unsettled.firstIndex { $0.effect == attempt.effect && $0.nonce < attempt.nonce }
                .map { state.unsettled.remove(at: $0).nonce }
        }
    }

    // MARK: What the node was sent

    func record(_ hash: [UInt8], at nonce: UInt64) {
        state.withLock { state in
            state.sent.removeAll { $0.nonce == nonce }
            if state.sent.count == Self.mostRemembered { state.sent.removeFirst() }
            state.sent.append(Sent(nonce: nonce, hash: hash))
        }
    }

    func sent(at nonce: UInt64) -> Sent? { state.withLock { $0.sent.last { $0.nonce == nonce } } }

    func firstFreeNonce(from first: UInt64) -> UInt64 {
        let used = state.withLock { Set($0.sent.map(\.nonce)) }
        var nonce = first
        while used.contains(nonce) { nonce += 1 }
        return nonce
    }
}

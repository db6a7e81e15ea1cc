// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Synchronization

/// The flexible approvals that this run has used. Their text names the run, so no other run needs to know them.
final class UsedApprovals: Sendable {
    /// The transaction that an approval has paid for.
    struct Use: Sendable {
        /// The hash of the operation.
        let operation: [UInt8]
        /// Equal for transactions of which the chain executes at most one.
        let replacementKey: [UInt8]?
        /// The end of the approval, in milliseconds since 1970.
        let validUntil: Int64

        fileprivate func permits(_ other: Use) -> Bool {
            operation == other.operation || replacementKey != nil && replacementKey == other.replacementKey
        }
    }

    private struct State {
        var uses: [[UInt8]: Use] = [:]
        /// The latest end of those that are forgotten. A clock that goes back must not bring them to life.
        var forgottenUntil = Int64.min
    }

    private let capacity: Int
    private let state = Mutex(State())

    init(capacity: Int = 16_384) {
        self.capacity = capacity
    }

    /// Binds an approval to a transaction, for good: a signature that fails afterwards frees nothing.
    ///
    /// - Parameters:
    ///   - text: the hash of the approved text.
    ///   - binds: false for a dry run, which only looks.
    /// - Returns: false if it is bound to a transaction that could be mined beside this one.
    func take(_ text: [UInt8], for use: Use, at now: Int64, binds: Bool) throws(RequestError) -> Bool {
        try state.withLock { state throws(RequestError) in
            if let earlier = state.uses[text] { return earlier.permits(use) }
            guard use.validUntil > state.forgottenUntil else { return false }
            if state.uses.count >= capacity {
                let ended = state.uses.values.map(\.validUntil).filter { $0 <= now }
                guard let latest = ended.max() else {
                    throw RequestError(
                        .busy,
                        message:
                            "The enclave is already tracking \(capacity) flexible approvals, which is the maximum.",
                        hint: #"retry after one of them expires, or retry without "flexible""#)
                }
                state.uses = state.uses.filter { $0.value.validUntil > latest }
                state.forgottenUntil = max(state.forgottenUntil, latest)
            }
            if binds { state.uses[text] = use }
            return true
        }
    }
}

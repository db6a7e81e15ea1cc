// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// The progress of joining, for `/readyz?verbose`.
final class JoinStatus: Sendable {
    /// The state of joining, and the reason.
    struct Report: Equatable, Sendable {
        /// The `state` in the answer.
        enum State: String, Sendable {
            /// There is nothing to do.
            case idle
            /// Peers are being asked.
            case joining
            /// No peer gave the key; the gateway will ask again.
            case waiting
            /// The instance does not join, because a setting is missing.
            case refused
        }

        let state: State
        /// For people.
        let reason: String
    }

    private let current = Mutex(Report(state: .idle, reason: "the enclave has not been checked yet"))

    var report: Report {
        get { current.withLock { $0 } }
        set { current.withLock { $0 = newValue } }
    }
}

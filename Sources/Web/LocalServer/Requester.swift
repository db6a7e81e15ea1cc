// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// The sender of one request, and whether its response has reached it, as far as a server can know.
package final class Requester: Sendable {
    private enum Stage {
        case waiting
        /// The response is being written, or is written.
        case answered
        case missed
    }

    private struct State {
        var stage = Stage.waiting
        var sequels: [@Sendable () async -> Void] = []
    }

    private let isConnected: @Sendable () -> Bool
    private let state = Mutex(State())

    init(isConnected: @escaping @Sendable () -> Bool) {
        self.isConnected = isConnected
    }

    /// False once it has closed its connection.
    package func isWaiting() -> Bool { isConnected() }

    /// Whether it has left without its response. To close the connection after the response does not count.
    package var hasMissedResponse: Bool {
        state.withLock { $0.stage == .missed || $0.stage == .waiting && !isConnected() }
    }

    /// Runs the work when the response is written or has failed, before the connection's next request.
    package func afterResponse(_ work: @escaping @Sendable () async -> Void) {
        state.withLock { $0.sequels.append(work) }
    }

    func respond(_ write: () async throws -> Void) async throws {
        state.withLock { $0.stage = isConnected() ? .answered : .missed }
        var failure: (any Error)?
        do {
            try await write()
        } catch {
            state.withLock { $0.stage = .missed }
            failure = error
        }
        for sequel in state.withLock({ exchange(&$0.sequels, with: []) }) { await sequel() }
        if let failure { throw failure }
    }
}

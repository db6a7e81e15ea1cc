// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// Lets one task at a time work on an account, in the order of their arrival.
final class Turns: Sendable {
    private struct State {
        var isBusy = false
        var waiting: [CheckedContinuation<Void, Never>] = []
    }

    private let state = Mutex(State())

    func take<Value>(_ work: () async throws -> Value) async rethrows -> Value {
        await begin()
        defer { end() }
        return try await work()
    }

    private func begin() async {
        await withCheckedContinuation { turn in
            let isFirst = state.withLock { state in
                if state.isBusy { state.waiting.append(turn) }
                return !exchange(&state.isBusy, with: true)
            }
            if isFirst { turn.resume() }
        }
    }

    private func end() {
        let next = state.withLock { state in
            state.isBusy = !state.waiting.isEmpty
            return state.isBusy ? state.waiting.removeFirst() : nil
        }
        next?.resume()
    }
}

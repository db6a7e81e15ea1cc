// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// A queue with one receiver, which gets all that has arrived at once.
final class Mailbox<Message: Sendable>: Sendable {
    /// nil once the receiver has stopped.
    private let messages = Mutex<[Message]?>([])
    private let bell = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// - Returns: false if the receiver will never get it.
    @discardableResult
    func send(_ message: Message) -> Bool {
        guard messages.withLock({ $0?.append(message) != nil }) else { return false }
        bell.continuation.yield()
        return true
    }

    /// Runs until its task is cancelled, and then handles the last messages.
    nonisolated(nonsending) func receive(_ handle: ([Message]) async -> Void) async {
        for await _ in bell.stream { await handle(messages.withLock { exchange(&$0, with: []) } ?? []) }
        await handle(messages.withLock { $0.take() } ?? [])
    }
}

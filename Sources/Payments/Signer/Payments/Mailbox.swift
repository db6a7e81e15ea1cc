// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization
import Timing

/// A queue with one receiver, which gets all that has arrived at once.
final class Mailbox<Message: Sendable>: Sendable {
    /// nil once the receiver has stopped.
    private let messages = Mutex<[Message]?>([])
    private let bell = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private let clock: any SignerClock

    /// - Parameter clock: counts each message as work until it has been handled.
    init(clock: any SignerClock) { self.clock = clock }

    /// - Returns: false if the receiver will never get it.
    @discardableResult
    func send(_ message: Message) -> Bool {
        clock.beginWork()
        guard messages.withLock({ $0?.append(message) != nil }) else {
            clock.endWork(count: 1)
            return false
        }
        bell.continuation.yield()
        return true
    }

    /// Ends ``receive(_:)``.
    func close() { bell.continuation.finish() }

    /// Runs until it's closed or its task is cancelled, and then handles the last messages.
    nonisolated(nonsending) func receive(_ handle: ([Message]) async -> Void) async {
        for await _ in bell.stream {
            let arrived = messages.withLock { exchange(&$0, with: []) } ?? []
            await handle(arrived)
            clock.endWork(count: arrived.count)
        }
        let last = messages.withLock { $0.take() } ?? []
        await handle(last)
        clock.endWork(count: last.count)
    }
}

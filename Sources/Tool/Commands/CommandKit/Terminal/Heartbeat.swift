// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
import Synchronization

/// A command that can work for long, and so says what it's doing whenever it has been silent for some seconds.
package protocol LongCommand: ToolCommand {}

/// The shell around the ``Silence`` of this process. All its standard streams pass through it.
final class Heartbeat: Sendable {
    private let silence = Mutex(Silence())
    private let epoch = ContinuousClock.now

    private var now: Duration { ContinuousClock.now - epoch }

    func record(_ activity: Activity) { silence.withLock { $0.record(activity, at: now) } }

    /// Call ``endTransfer()`` after the read or the write.
    func beginTransfer() { silence.withLock { $0.beginTransfer() } }

    func endTransfer() { silence.withLock { $0.endTransfer(at: now) } }

    /// The lines come from a task of their own, so they continue while the command waits for one slow call.
    func run(_ command: any LongCommand, in session: CommandSession) async throws -> CommandStatus {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { [output = session.output] in
                while (try? await Task.sleep(for: .milliseconds(500))) != nil {
                    if let line = self.silence.withLock({ $0.line(at: self.now) }) { output.remark(line) }
                }
            }
            defer { group.cancelAll() }
            return try await command.run(in: session)
        }
    }
}

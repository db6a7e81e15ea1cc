// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
package import Session
import Synchronization
import UnixSignals

/// A value that a ``Reloader`` can replace while it is in use.
final class Reloadable<Value: Sendable>: Sendable {
    private let value: Mutex<Value>

    init(_ first: Value) { value = Mutex(first) }

    var current: Value { value.withLock { $0 } }

    fileprivate func replace(with new: Value) { value.withLock { $0 = new } }
}

/// Reads the signer's credentials again on each SIGHUP. One that cannot be read stays as it was, and delays no other.
package struct Reloader: Sendable {
    private struct Step {
        let name: String
        let reload: @Sendable () throws -> Void
    }

    let session: any ToolSession
    private let signals: UnixSignalsSequence
    private var steps: [Step] = []

    /// From now on, SIGHUP doesn't end the process. One that arrives during the start is handled after it.
    package init(in session: any ToolSession) async {
        self.session = session
        signals = await UnixSignalsSequence(trapping: .sighup)
    }

    mutating func add(_ name: String, _ reload: @escaping @Sendable () throws -> Void) {
        steps.append(Step(name: name, reload: reload))
    }

    /// Reads a value now, and on each signal.
    mutating func load<Value: Sendable>(
        _ name: String, _ read: @escaping @Sendable (any ToolSession) throws -> Value
    ) throws -> Reloadable<Value> {
        let session = session
        let value = Reloadable(try read(session))
        add(name) { value.replace(with: try read(session)) }
        return value
    }

    /// Runs until its task is cancelled.
    func run(logger: Logger) async {
        for await _ in signals {
            var failures = 0
            for step in steps {
                do {
                    try step.reload()
                } catch {
                    failures += 1
                    let cause = (error as? CommandFailure)?.sentence ?? "\(error)"
                    logger.error(
                        "cannot reload the \(step.name), so the previous version stays in use",
                        metadata: ["error": "\(cause)", "hint": "fix the file, and send SIGHUP again"])
                }
            }
            logger.info("reload finished", metadata: ["failures": "\(failures)"])
        }
    }
}

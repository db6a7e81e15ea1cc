// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Logging
package import Session
import Synchronization
import Timing
import UnixSignals

/// A value that a ``Reloader`` can replace while it is in use.
final class Reloadable<Value: Sendable>: Sendable {
    private let value: Mutex<Value>

    init(_ first: Value) { value = Mutex(first) }

    var current: Value { value.withLock { $0 } }

    fileprivate func replace(with new: Value) { value.withLock { $0 = new } }
}

/// Reads the signer's credentials again on each SIGHUP, and some also when their files change. One that cannot be
/// read stays as it was, and delays no other.
package struct Reloader: Sendable {
    private struct Step {
        let name: String
        let watched: [String]
        let first: [[Int]?]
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

    mutating func add(_ name: String, watching files: [String] = [], _ reload: @escaping @Sendable () throws -> Void) {
        steps.append(Step(name: name, watched: files, first: Self.versions(of: files), reload: reload))
    }

    /// Reads a value now, and on each signal.
    mutating func load<Value: Sendable>(
        _ name: String, watching files: [String] = [], _ read: @escaping @Sendable (any ToolSession) throws -> Value
    ) throws -> Reloadable<Value> {
        let session = session
        let value = Reloadable(try read(session))
        add(name, watching: files) { value.replace(with: try read(session)) }
        return value
    }

    /// Handles the signals until its task is cancelled.
    func run(logger: Logger) async {
        for await _ in signals {
            let failures = steps.count { !reload($0, logger) }
            logger.info("reload finished", metadata: ["failures": "\(failures)"])
        }
    }

    /// They watch the files.
    func timers(logger: Logger) -> [SignerTimer] {
        steps.filter { !$0.watched.isEmpty }.map { step in
            let known = Reloadable(step.first)
            return TimerName.credentials.timer { Self.reload(step, ifChangedFrom: known, logger) }
        }
    }

    private static func reload(_ step: Step, ifChangedFrom known: Reloadable<[[Int]?]>, _ logger: Logger) {
        guard case let present = versions(of: step.watched), present != known.current else { return }
        known.replace(with: present)
        // Its files may be replaced one after the other.
        guard let cause = failure(of: step) else { return logger.info("reloaded the \(step.name)") }
        logger.warning("the changed \(step.name) isn't usable yet", metadata: ["error": "\(cause)"])
    }

    /// Equal as long as the files are unchanged. It keeps no key in memory.
    private static func versions(of files: [String]) -> [[Int]?] {
        files.map { path in
            var status = stat()
            // The path is copied for the call.
            guard unsafe stat(path, &status) == 0 else { return nil }
            return [
                Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_mtim.tv_sec, status.st_mtim.tv_nsec,
            ]
        }
    }

    private func reload(_ step: Step, _ logger: Logger) -> Bool {
        guard let cause = Self.failure(of: step) else { return true }
        logger.error(
            "cannot reload the \(step.name), so the previous version stays in use",
            metadata: ["error": "\(cause)", "hint": "fix the file, and send SIGHUP again"])
        return false
    }

    /// Reloads it; nil if that has succeeded.
    private static func failure(of step: Step) -> String? {
        do {
            try step.reload()
            return nil
        } catch {
            return (error as? CommandFailure)?.sentence ?? "\(error)"
        }
    }
}

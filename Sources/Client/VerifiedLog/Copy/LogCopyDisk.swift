// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Dispatch
package import GatewayAccess
package import Session
import Synchronization
package import TextFormats

/// Does all of a ``LogCopy``'s disk work on a thread of its own, so a volume that hangs takes no thread from payments.
///
/// Cancelling a task ends its wait, and the work then continues without it. Use it from one task at a time.
package final class LogCopyDisk: Sendable {
    /// How a reading has ended for the copy.
    package struct Outcome: Sendable {
        /// As ``LogCopyWriter/failure``.
        package let failure: CommandFailure?
        /// As ``LogCopyWriter/hasMetChange``.
        package let hasMetChange: Bool
    }

    private let copy: LogCopy
    private let queue = DispatchQueue(label: "renclave.log-copy")
    /// Only the queue takes this lock.
    private let writer = Mutex<LogCopyWriter?>(nil)
    private let jobs = Mutex((begun: 0, ended: 0))

    /// It doesn't touch the disk yet.
    package init(_ copy: LogCopy) { self.copy = copy }

    /// The number of the job that the disk is working on; nil while it's idle. It stays the same if the disk hangs.
    package var unfinishedJob: Int? { jobs.withLock { $0.begun > $0.ended ? $0.ended : nil } }

    func run<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        let (results, sink) = AsyncStream.makeStream(of: Result<Value, any Error>.self)
        jobs.withLock { $0.begun += 1 }
        queue.async { [self] in
            let result = Result<Value, any Error> { try work() }
            jobs.withLock { $0.ended += 1 }
            sink.yield(result)
            sink.finish()
        }
        for await result in results { return try result.get() }
        throw CancellationError()
    }

    // MARK: Entries

    /// Locks the folder for one reading. End that with ``close(currentAt:continuingFrom:)``.
    ///
    /// - Returns: the position from which a reading finds all that the copy lacks; nil while another signer writes.
    package func open() async throws -> LogPosition? {
        try await run { [self] in
            try writer.withLock { writer -> LogPosition? in
                writer = try copy.openWriter()
                return writer?.position
            }
        }
    }

    /// Takes verified entries, in whole batches.
    ///
    /// - Throws: if the copy can't be written.
    package func add(_ entries: [AuditEntry]) async throws {
        let failure = try await run { [self] in
            writer.withLock { writer -> CommandFailure? in
                writer?.add(entries)
                return writer?.failure
            }
        }
        if let failure { throw failure }
    }

    /// Releases the folder.
    ///
    /// - Parameters:
    ///   - time: when the reading reached the enclave's latest entry; nil if it didn't.
    ///   - position: as for ``LogCopyWriter/markAsCurrent(at:continuingFrom:)``.
    /// - Returns: nil if the task is cancelled.
    package func close(currentAt time: Moment?, continuingFrom position: LogPosition?) async -> Outcome? {
        try? await run { [self] in
            writer.withLock { writer -> Outcome in
                if let time { writer?.markAsCurrent(at: time, continuingFrom: position) }
                writer?.close()
                let outcome = Outcome(failure: writer?.failure, hasMetChange: writer?.hasMetChange ?? false)
                writer = nil
                return outcome
            }
        }
    }

    // MARK: Rules and changes

    /// Saves the quorum's changes that a gateway keeps, and each version of the rules. Readers verify them.
    package func addRecords(from gateway: GatewayClient, withRules: Bool) async throws {
        let uploads = try await gateway.quorumUploads()
        try await run { [copy] in try copy.add(uploads) }
        guard withRules else { return }
        try await gateway.forEachKeptLine { line in
            try await run { [copy] in try copy.add(rules: line) }
        }
    }
}

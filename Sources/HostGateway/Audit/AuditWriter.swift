// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Prometheus
import Contract
import Logging
import NIOCore
import NIOPosix
import Protocol
import ServiceLifecycle
import Synchronization

/// Fetches the enclave's entries in their order, and writes them to the disk. All answers that wait meanwhile share the
/// next flush.
final class AuditWriter: ServiceLifecycle.Service {
    private struct State {
        /// The last entry that was fetched, and the last one on the disk.
        var fetched: Receipt?
        var written: Receipt?
        var problem: FileProblem?
        /// When the file last had all entries.
        var completeAt = NIODeadline.now()
        var waiting: [(receipt: Receipt?, done: EventLoopPromise<Void>)] = []
        var hasFetched = false
        var hasStopped = false
    }

    static let unavailable = RequestError(
        .auditUnavailable, message: "The audit log cannot be written.",
        hint: "check the gateway's log for the cause, such as a full disk or a second gateway connected to this enclave"
    )
    private static let noRoom = FileProblem(LockSettings.audit, "is on a disk with less than 4 MiB free")
    private static let secondWriter = FileProblem(
        LockSettings.audit,
        """
        is not receiving entries because another gateway is writing this enclave's audit log; stop one of the two \
        gateways
        """)
    private static let gap = FileProblem(
        LockSettings.audit,
        """
        is missing entries that this enclave wrote to another file; keep both files, set AUDIT_FILE to a new file, \
        and restart the gateway
        """)

    /// Tells the enclave which gateway asks.
    private let name = "account-\(UInt64.random(in: 0...UInt64.max))"
    private let file: AuditFile
    private let enclave: any EnclaveAccess
    private let logger: Logger
    private let state: Mutex<State>
    private let disk = NIOThreadPool(numberOfThreads: 1)
    private let wake = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(_ file: AuditFile, enclave: any EnclaveAccess, registry: PrometheusRegistry, logger: Logger) {
        self.file = file
        self.enclave = enclave
        self.logger = logger
        state = Mutex(State(fetched: file.last, written: file.last))
        registry.gauge("renclave_audit_lag_seconds", help: "Time since the audit log file was last up to date.") {
            [self] in
            Double((.now() - state.withLock { $0.completeAt }).nanoseconds) / 1e9
        }
        registry.gauge("renclave_audit_writable", help: "Whether the audit log can be written: 1 or 0.") { [self] in
            isWritable ? 1 : 0
        }
        report(file.hasRoom ? nil : Self.noRoom)
    }

    var isWritable: Bool { state.withLock { $0.problem == nil } }
    var freeBytes: UInt? { file.freeBytes }

    /// Why no entries are written; nil if they are. It names no path, because anyone may ask.
    var obstacle: String? {
        state.withLock { state in
            if state.problem != nil { return "AUDIT_FILE cannot be written; check the gateway's log for the cause" }
            return state.hasFetched ? nil : "no audit log entries have been fetched from the enclave yet"
        }
    }
    /// What the first entry of a restarted enclave must follow.
    var lastHash: [UInt8] { state.withLock { $0.fetched?.hash } ?? Receipt.noEntry }

    /// Succeeds when the entry of a receipt is on the disk; without a receipt, when all entries so far are.
    func written(_ receipt: Receipt?, on eventLoop: any EventLoop) -> EventLoopFuture<Void> {
        let done = eventLoop.makePromise(of: Void.self)
        let hasStopped = state.withLock { state in
            if !state.hasStopped { state.waiting.append((receipt, done)) }
            return state.hasStopped
        }
        if hasStopped { done.fail(Self.unavailable) }
        wake.continuation.yield()
        return done.futureResult
    }

    /// Also looks once a second, for entries that no answer waits for.
    func run() async {
        disk.start()
        await withDiscardingTaskGroup { group in
            group.addTask { [wake, enclave] in
                await cancelWhenGracefulShutdown {
                    // The link starts at the same time. A look before it is up would delay readiness by a second.
                    while !enclave.isConnected, (try? await Task.sleep(for: .milliseconds(10))) != nil {}
                    repeat { wake.continuation.yield() } while (try? await Task.sleep(for: .seconds(1))) != nil
                }
                wake.continuation.finish()
            }
            for await _ in wake.stream { await round() }
        }
        state.withLock { $0.hasStopped = true }
        // The second round tells the enclave what the first has written, so that the next file repeats nothing.
        for _ in 1...2 { await round() }
        try? await disk.shutdownGracefully()
    }

    private func round() async {
        let waiting = state.withLock { state in
            defer { state.waiting = [] }
            return state.waiting
        }
        var isComplete = false
        do {
            try await catchUp()
            isComplete = true
            state.withLock { ($0.completeAt, $0.hasFetched) = (.now(), true) }
            report(file.hasRoom ? nil : Self.noRoom)
        } catch {
            if let problem = Self.problem(in: error) { report(problem) }
        }
        let written = state.withLock { $0.written }
        for (receipt, done) in waiting {
            let isWritten = receipt.map { $0.run == written?.run && $0.number <= written?.number ?? 0 } ?? isComplete
            done.completeWith(isWritten ? .success(()) : .failure(Self.unavailable))
        }
    }

    /// nil if the enclave only did not answer.
    private static func problem(in error: any Error) -> FileProblem? {
        switch (error as? EnclaveError)?.code {
        case .busy: secondWriter
        case .outOfRange: gap
        default: error as? FileProblem
        }
    }

    private func catchUp() async throws {
        if state.withLock({ $0.fetched != $0.written }) { try await append([]) }
        while true {
            let request = EntriesRequest(written: state.withLock { $0.written })
            let entries = try await enclave.ask(.entries, request, requestIdentifier: name)
            guard let last = entries.last else { return }
            state.withLock { $0.fetched = last }
            try await append(entries.lines)
            guard entries.remaining > 0 else { return }
        }
    }

    private func append(_ lines: [UInt8]) async throws {
        try await disk.runIfActive { [file] in try file.append(lines) }
        state.withLock { $0.written = $0.fetched }
    }

    private func report(_ problem: FileProblem?) {
        guard state.withLock({ exchange(&$0.problem, with: problem) }) != problem else { return }
        logger.log(
            level: problem == nil ? .notice : .error, "\(problem?.description ?? "the audit log can be written again")")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NodeAccess
import Primitives
import SignerAPI
import Synchronization
import TextFormats
import Timing

/// The signer's sweeps. A job is only in memory, because the journal has each step that it has taken, and the same
/// order continues from there.
final class SweepJobs: Sendable {
    private struct Job: Sendable {
        /// Of its order, without the timeout.
        let digest: [UInt8]
        var lastPoll: Instant
        var readCount = 0
        /// As they are sent, which takes a fraction of the memory.
        var results: [WrittenJSON] = []
        /// Of the batch whose results are still to come.
        var batch = SweepBatch.Progress()
        var notice: String?
        var error: SignerRefusal?
        /// nil while it runs.
        var end: Instant?
    }

    /// Each holds a batch of deposit addresses, and so as many locks on files.
    private static let mostRunning = 4
    private static let mostKept = 1000
    private static let timeKept = Duration.seconds(600)
    private static let pageSize = 1000
    /// In seconds.
    private static let usualTimeout: Int64 = 3600
    private static let longestTimeout: Int64 = 24 * 3600
    /// A job that no one asks about for so long ends as at its timeout, so that ending a command ends its spending.
    private static let longestSilence = Duration.seconds(30)

    private let jobs = Mutex<[String: Job]>([:])
    private let busy = BusyDeposits()
    private let arrivals = AsyncStream.makeStream(of: (String, SweepRoute).self)

    /// Answers `POST sweeps`.
    func start(_ order: SweepOrder, _ terms: PaymentTerms) async throws -> SweepProgress {
        let (clock, newID) = (terms.payments.clock, Hex.encode((0..<12).map { _ in UInt8.random(in: 0...255) }))
        let timeout = Duration.seconds(min(order.timeout ?? Self.usualTimeout, Self.longestTimeout))
        let patience = NodePatience(.deadline(clock.instant + timeout), clock: clock) { sentence in
            self.update(newID) { $0.notice = sentence }
        }
        let route = try await SweepRoute(order, terms, patience: patience) {
            guard let lastPoll = self.jobs.withLock({ $0[newID]?.lastPoll }) else { return false }
            return clock.instant < lastPoll + Self.longestSilence
        }
        var untimed = order
        untimed.timeout = nil
        let id = try add(Job(digest: SHA256.digest(untimed.written.bytes), lastPoll: clock.instant), as: newID)
        if id == newID, case .terminated = arrivals.continuation.yield((id, route)) {
            throw SignerError(.failed, .busy, "The signer is shutting down.", hint: "try again")
        }
        return try progress(of: id, after: 0, at: clock.instant)
    }

    /// - Returns: the ID of a running job for the same order, or else the new one.
    private func add(_ job: Job, as id: String) throws -> String {
        try jobs.withLock { jobs in
            let running = jobs.filter { $0.value.end == nil }
            if let same = running.first(where: { $0.value.digest == job.digest }) { return same.key }
            guard running.count < Self.mostRunning else {
                throw SignerError(
                    .failed, .busy, "The signer is already running \(Self.mostRunning) sweeps.",
                    hint: "try again later, and put many deposits into one sweep")
            }
            if jobs.count >= Self.mostKept, let oldest = jobs.values.compactMap(\.end).min() {
                jobs = jobs.filter { $0.value.end != oldest }
            }
            jobs[id] = job
            return id
        }
    }

    func forgetOldJobs(at now: Instant) {
        jobs.withLock { jobs in jobs = jobs.filter { now < ($0.value.end ?? now) + Self.timeKept } }
    }

    /// Answers `GET sweeps/ID`.
    func progress(of id: String, after count: Int, at now: Instant) throws -> SweepProgress {
        update(id) { $0.lastPoll = now }
        guard let job = jobs.withLock({ $0[id] }) else {
            throw RequestError(
                .notFound, message: "The signer has no such job. If it has restarted, start the same sweep again.")
        }
        let rest = job.results.dropFirst(count)
        return try SweepProgress { progress in
            progress.id = id
            progress.isDone = job.end != nil && rest.count <= Self.pageSize
            progress.readCount = Int64(job.readCount)
            progress.finishedCount = Int64(job.results.count + job.batch.finishedCount)
            progress.awaitsApproval = job.end == nil && job.batch.awaitsApproval
            progress.sweeps = try rest.prefix(Self.pageSize).map { try SweepResult(response: $0.bytes) }
            progress.notice =
                job.batch.isFrozen ? "Signing is frozen. The sweep continues once members resume it." : job.notice
            progress.error = job.error
        }
    }

    /// One batch that the signer sweeps by itself. It's no job, so it leaves clients their four.
    func pass(on route: SweepRoute) async throws -> [SweepResult] {
        var run = SweepRun(on: route, busy: busy) { _ in }
        return try await run.runBatch(of: route.order.deposits, onlySurveying: false).map(\.result)
    }

    /// Runs until its task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for await (id, route) in arrivals.stream { group.addTask { await self.work(on: id, route) } }
        }
    }

    private func work(on id: String, _ route: SweepRoute) async {
        var run = SweepRun(on: route, busy: busy) { batch in self.update(id) { $0.batch = batch } }
        do {
            try await run.sweep { readCount, results in
                update(id) { job in
                    job.readCount = readCount
                    job.results += results
                    job.batch = SweepBatch.Progress()
                }
            }
        } catch {
            let refusal = SignerRefusal(SignerError(error))
            update(id) { $0.error = refusal }
        }
        let now = route.clock.instant
        update(id) { $0.end = now }
    }

    private func update(_ id: String, _ change: (inout Job) -> Void) {
        jobs.withLock { jobs in
            guard var job = jobs.removeValue(forKey: id) else { return }
            change(&job)
            jobs[id] = job
        }
    }
}

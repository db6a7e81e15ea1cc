// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc
import Protocol
import SecretMemory
import SeedWords
import Synchronization

/// Work that takes long enough to delay cheap requests.
protocol CostlyJob: AnyObject, Sendable {
    var lane: WorkerLane { get }

    /// Does the work and answers; called once, unless the job is discarded.
    func run(scratch: inout SecretBuffer)
}

extension CostlyJob {
    var lane: WorkerLane { .general }
}

/// A few threads for costly work, with a bounded queue.
///
/// They use at most half of the cores, so that cheap requests always find a free one. Long work has half as many
/// threads again, so that no other work waits behind it.
final class WorkerPool: Sendable {
    private struct Queue {
        var general = JobQueue()
        var ceremony = JobQueue()
        var long = JobQueue()
        var running = 0
        var holdsCeremony = false
        /// Whether the last job was from the ceremony lane, so that a general one goes next.
        var owesGeneral = false
        /// Wake-ups that found only work in a lane that was already busy.
        var passedOver = 0

        var isEmpty: Bool { general.isEmpty && ceremony.isEmpty && long.isEmpty }

        mutating func add(_ job: any CostlyJob, bound: Int) -> Bool {
            switch job.lane {
            case .general: general.add(job, bound: bound)
            case .long: long.add(job, bound: bound)
            case .ceremony: ceremony.add(job, bound: min(bound, Limits.queuedCeremonyRequests))
            }
        }

        /// The next job. The ceremony lane goes first, because it runs only one job at a time. But it never goes twice
        /// in a row while others wait: exports of the key also use it, and anyone may request them.
        mutating func take() -> (any CostlyJob)? {
            let isTurnOfGeneral = owesGeneral && !general.isEmpty
            if !holdsCeremony, !isTurnOfGeneral, let job = ceremony.take() {
                holdsCeremony = true
                owesGeneral = true
                running += 1
                return job
            }
            guard let job = general.take() else {
                passedOver += 1
                return nil
            }
            owesGeneral = false
            running += 1
            return job
        }

        mutating func takeLong() -> (any CostlyJob)? {
            guard let job = long.take() else { return nil }
            running += 1
            return job
        }

        /// - Returns: whether to wake a worker for work that was skipped.
        mutating func finish(_ job: any CostlyJob) -> Bool {
            running -= 1
            guard job.lane == .ceremony else { return false }
            holdsCeremony = false
            guard passedOver > 0 else { return false }
            passedOver -= 1
            return true
        }
    }

    private let queue = Mutex(Queue())
    private let available = Semaphore()
    private let longAvailable = Semaphore()
    private let bound: Int

    /// - Parameters:
    ///   - workers: threads.
    ///   - bound: jobs that may wait.
    /// - Throws: `SecretMemoryError` for the workers' scratch memory, `PlainThread.StartError`.
    init(
        workers: Int,
        bound: Int = Limits.queuedCostlyRequests
    ) throws {
        self.bound = bound
        for index in 0..<workers + (workers + 1) / 2 {
            let scratch = LockedBuffer(try SecretBuffer(count: SeedStretching.scratchBytes))
            try PlainThread.start("worker-\(index)") { [self] in work(scratch, isLong: index >= workers) }
        }
    }

    /// The number of workers for a machine: ⌈cores / 2⌉.
    static func count(cores: Int) -> Int {
        max(1, (cores + 1) / 2)
    }

    /// Queues a job.
    ///
    /// - Throws: ``EnclaveError/Code/busy`` if the queue is full.
    func submit(_ job: any CostlyJob) throws(EnclaveError) {
        let accepted = queue.withLock { $0.add(job, bound: bound) }
        guard accepted else { throw EnclaveError(.busy) }
        (job.lane == .long ? longAvailable : available).signal()
    }

    /// Whether no job waits or runs.
    var isIdle: Bool {
        queue.withLock { $0.isEmpty && $0.running == 0 }
    }

    /// Each thread has its own heap and stack. Without this, the first ceremony would wait for every page of them.
    @inline(never) private static func touchMemory() {
        extendLifetime([UInt8](repeating: 1, count: 96 * 1024))
        var stack = InlineArray<32_768, UInt8>(repeating: 0)
        var span = stack.mutableSpan
        // The span is valid during the call, which the compiler may not leave out.
        unsafe span.withUnsafeMutableBytes { bytes in
            if let base = bytes.baseAddress { unsafe explicit_bzero(base, bytes.count) }
        }
    }

    private func work(_ scratch: LockedBuffer, isLong: Bool) {
        Self.touchMemory()
        while true {
            (isLong ? longAvailable : available).wait()
            guard let job = queue.withLock({ isLong ? $0.takeLong() : $0.take() }) else { continue }
            GuardedMemory.unmapping { job.run(scratch: &scratch.buffer) }
            if queue.withLock({ $0.finish(job) }) { available.signal() }
        }
    }
}

/// A locked buffer that one thread at a time writes to.
final class LockedBuffer: @unchecked Sendable {
    // Sendable: passed from thread to thread as a whole. Others read it only while its owner waits for them.
    var buffer: SecretBuffer

    init(_ buffer: consuming SecretBuffer) {
        self.buffer = buffer
    }
}

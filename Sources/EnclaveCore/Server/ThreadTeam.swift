// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// Threads for signatures, with a bounded queue. A thread starts when work first finds all others busy, so a machine
/// with many cores and few calls pays for none.
final class ThreadTeam: Sendable {
    private struct State {
        var waiting: [@Sendable () -> Void] = []
        var threads = 0
        var running = 0
    }

    /// Parts of one piece of work, which each thread takes as it becomes free.
    private final class Parts: Sendable {
        private let count: Int
        private let work: @Sendable (Int) -> Void
        private let taken = Atomic(0)
        private let finished = Atomic(0)
        let allFinished = Semaphore()

        init(count: Int, work: @escaping @Sendable (Int) -> Void) {
            self.count = count
            self.work = work
        }

        func takeAll() {
            while case let part = taken.add(1, ordering: .relaxed).oldValue, part < count {
                work(part)
                if finished.add(1, ordering: .acquiringAndReleasing).newValue == count { allFinished.signal() }
            }
        }
    }

    private let name: String
    private let size: Int
    private let bound: Int
    private let state = Mutex(State())
    private let available = Semaphore()

    /// - Parameters:
    ///   - size: the most threads.
    ///   - bound: jobs that may wait.
    init(_ name: String, size: Int, bound: Int) {
        self.name = name
        self.size = size
        self.bound = bound
    }

    /// Queues a job; false if the queue is full, or there is no thread.
    func submit(_ job: @escaping @Sendable () -> Void) -> Bool {
        let isQueued = state.withLock { state in
            guard state.waiting.count < bound else { return false }
            if state.running + state.waiting.count >= state.threads, state.threads < size {
                let hasStarted = (try? PlainThread.start("\(name)-\(state.threads)") { [self] in work() }) != nil
                if hasStarted { state.threads += 1 }
            }
            guard state.threads > 0 else { return false }
            state.waiting.append(job)
            return true
        }
        if isQueued { available.signal() }
        return isQueued
    }

    /// Does each of some parts once, on this thread and on those of the team that are free. Returns when all are done.
    func share(parts count: Int, _ work: @escaping @Sendable (Int) -> Void) {
        guard count > 1, size > 0 else { return (0..<count).forEach(work) }
        let parts = Parts(count: count, work: work)
        for _ in 0..<min(size, count - 1) {
            guard submit({ parts.takeAll() }) else { break }
        }
        parts.takeAll()
        parts.allFinished.wait()
    }

    private func work() {
        while true {
            available.wait()
            runNext()
            state.withLock { $0.running -= 1 }
        }
    }

    /// The job, with any secrets that it holds, is released before the thread waits again.
    private func runNext() {
        let job = state.withLock { state in
            state.running += 1
            return state.waiting.removeFirst()
        }
        job()
    }
}

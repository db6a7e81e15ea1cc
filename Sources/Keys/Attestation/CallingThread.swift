// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization

/// Runs asynchronous work on the waiting thread, so that no other thread is started.
final class CallingThread: TaskExecutor {
    /// The jobs that are ready to run, in order.
    private let jobs = Mutex<[UnownedJob]>([])

    private init() {}

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        jobs.withLock { $0.append(job) }
    }

    /// Runs work to completion.
    ///
    /// - Parameter work: must await only computation: no timer, input or other task.
    /// - Returns: the result of the work; `nil` if it waits for something outside this thread.
    static func run<Value: Sendable>(_ work: @escaping @Sendable () async -> Value) -> Value? {
        let thread = CallingThread()
        let answer = Answer<Value>()
        // The task does not outlive this function: it has finished when the function returns.
        Task(executorPreference: thread) {
            let value = await work()
            answer.value.withLock { $0 = value }
        }
        thread.runJobs()
        return answer.value.withLock { $0 }
    }

    private func runJobs() {
        while let job = jobs.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) {
            // Unsafe: an unretained reference to this executor, which outlives the call.
            unsafe job.runSynchronously(on: asUnownedTaskExecutor())
        }
    }
}

/// Holds the result of a task.
private final class Answer<Value: Sendable>: Sendable {
    let value = Mutex<Value?>(nil)
}

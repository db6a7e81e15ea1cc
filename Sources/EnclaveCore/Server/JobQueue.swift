// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Jobs in order of arrival.
struct JobQueue {
    /// A removed job leaves its place empty, so that its secrets do not wait for the jobs after it.
    private var waiting: [(any CostlyJob)?] = []
    private var head = 0

    /// How many empty places may collect before the rest moves up.
    private static let kept = 64

    init() {
        // Otherwise the first job waits until the runtime has built the type of this list.
        waiting.reserveCapacity(Self.kept)
    }

    var isEmpty: Bool { head == waiting.count }

    /// Adds a job; false if the queue is full.
    mutating func add(_ job: any CostlyJob, bound: Int) -> Bool {
        guard waiting.count - head < bound else { return false }
        waiting.append(job)
        return true
    }

    mutating func take() -> (any CostlyJob)? {
        guard head < waiting.count else { return nil }
        let job = waiting[head]
        waiting[head] = nil
        head += 1
        if head == waiting.count || head >= Self.kept {
            waiting.removeFirst(head)
            head = 0
        }
        return job
    }
}

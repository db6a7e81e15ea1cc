// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentJournal

@Suite("When a write-ahead log is copied into its file")
struct WriteAheadLogTests {
    /// The seconds, counted from 1, in which a checkpoint is due.
    private func dueSeconds(withSizes sizes: [Int]) -> [Int] {
        var schedule = CheckpointSchedule()
        var due: [Int] = []
        for (index, size) in sizes.enumerated() {
            let isDue = schedule.isDue(logBytes: size)
            if isDue { due.append(index + 1) }
        }
        return due
    }

    @Test("An empty log needs no checkpoint")
    func emptyLog() {
        #expect(dueSeconds(withSizes: [Int](repeating: 0, count: 100)).isEmpty)
    }

    @Test("A checkpoint comes after three idle seconds, and again while a reader holds it up")
    func idleLog() {
        #expect(dueSeconds(withSizes: [10, 20, 20, 20, 20, 20, 0, 0]) == [5, 6])
    }

    @Test("With a commit every two seconds, a checkpoint comes every 30 seconds")
    func busyLog() {
        let sizes: [Int] = (0..<30).map { 1 + $0 / 2 }
        #expect(dueSeconds(withSizes: sizes + sizes) == [30, 60])
    }
}

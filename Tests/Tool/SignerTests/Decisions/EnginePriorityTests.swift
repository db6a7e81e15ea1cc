// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Signer

@Suite("Payments beside a stream of sign calls")
struct EnginePriorityTests {
    /// - Returns: how long the calls wait after each of the engine's losses.
    private func pauses(afterLosses count: Int, of priority: inout EnginePriority) -> [Duration] {
        var now = ContinuousClock.now
        var pauses: [Duration] = []
        for _ in 0..<count {
            _ = priority.admitCall(at: now)
            priority.recordRefusal(at: now)
            let pause = priority.admitCall(at: now) ?? .zero
            pauses.append(pause)
            now += pause
        }
        return pauses
    }

    @Test("the calls wait once the engine has lost three times in a row, and then longer, up to eight seconds")
    func growingPause() {
        var priority = EnginePriority()
        let seconds: [Int] = [0, 0, 1, 2, 3, 4, 5, 6, 7, 8, 8]
        let expected = seconds.map { Duration.seconds($0) }
        let found = pauses(afterLosses: 11, of: &priority)
        #expect(found == expected)
    }

    @Test("a request of the engine that gets through ends the series")
    func admission() {
        var priority = EnginePriority()
        _ = pauses(afterLosses: 2, of: &priority)
        priority.recordAdmission()
        let found = pauses(afterLosses: 2, of: &priority)
        #expect(found == [Duration.zero, Duration.zero])
    }

    @Test("losses to another journal delay no call")
    func otherJournal() {
        var priority = EnginePriority()
        let now = ContinuousClock.now
        for _ in 0..<10 { priority.recordRefusal(at: now) }
        let pause = priority.admitCall(at: now)
        #expect(pause == nil)
    }
}

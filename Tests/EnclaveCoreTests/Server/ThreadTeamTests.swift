// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization
import Testing

@testable import EnclaveCore

@Suite("a team of threads")
struct ThreadTeamTests {
    private final class Counts: Sendable {
        let byPart = Mutex<[Int: Int]>([:])
    }

    @Test("each part of shared work is done exactly once before the call returns", arguments: [0, 1, 3])
    func sharing(size: Int) {
        let team = ThreadTeam("test", size: size, bound: size + 1)
        for count in 0..<40 {
            let counts = Counts()
            team.share(parts: count) { part in counts.byPart.withLock { $0[part, default: 0] += 1 } }
            let done = counts.byPart.withLock { $0 }
            #expect(done == Dictionary(uniqueKeysWithValues: (0..<count).map { ($0, 1) }))
        }
    }

    @Test("jobs run on all threads at once, and one beyond the queue's bound is refused")
    func bound() {
        let team = ThreadTeam("test", size: 2, bound: 1)
        let (begun, gate) = (EnclaveCore.Semaphore(), EnclaveCore.Semaphore())
        let job: @Sendable () -> Void = {
            begun.signal()
            gate.wait()
        }
        var queued: [Bool] = []
        for number in 0..<4 {
            queued.append(team.submit(job))
            if number < 2 { begun.wait() }
        }
        for _ in 0..<3 { gate.signal() }
        #expect(queued == [true, true, true, false])
    }
}

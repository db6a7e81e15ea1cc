// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import VectorKit

@Suite("the simulation of a watched address")
struct DepositSimulationTests {
    @Test("The backend's table ends with each deposit once, and no uncredited money moves, whatever fails")
    func histories() throws {
        var reached: Set<String> = []
        for seed in 0..<UInt64(RunLength.of(short: 60, long: 10_000)) {
            var simulation = DepositSimulation(seed: seed)
            try simulation.run(steps: 200)
            #expect(simulation.violations == [], "seed \(seed)")
            reached.formUnion(simulation.reached)
        }
        let cases: Set = [
            "reading", "mismatch", "no_history", "remainder", "swept", "too_small", "offered again", "released",
        ]
        #expect(cases.subtracting(reached) == [])
    }
}

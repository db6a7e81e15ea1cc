// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing

/// `RENCLAVE_PAYMENTS_SEED` replays one seed. `test_payment_engine.py` runs a million payments, and planted faults.
@Suite("The simulation of payments")
struct PaymentSimulationTests {
    private static let seedCount = 20_000 / Simulation.paymentCount
    private static let shareCount = 4

    @Test("no id is mined twice, no final state is false, and every payment settles", arguments: 0..<shareCount)
    func promise(share: Int) async throws {
        let chosen = ProcessInfo.processInfo.environment["RENCLAVE_PAYMENTS_SEED"].flatMap { Int($0) }
        var seen: [String: Int] = [:]
        for seed in chosen.map({ [$0] }) ?? Array(0..<Self.seedCount) where seed % Self.shareCount == share {
            let simulation = try Simulation(seed: UInt64(seed))
            do {
                try await simulation.run()
            } catch {
                Issue.record("RENCLAVE_PAYMENTS_SEED=\(seed): \(error)")
                return
            }
            seen.merge(simulation.seen, uniquingKeysWith: +)
        }
        guard chosen == nil else { return }
        let expected: Set = [
            "crash", "reorg", "freeze", "lost disk", "recovery", "waiting", "rejected", "sent", "stuck", "mined",
            "failed",
            "replaced", "cancelled", "outcome_unknown",
        ]
        #expect(Set(seen.keys) == expected)
    }

    @Test("a seed replays exactly, and another seed differs")
    func replay() async throws {
        var traces: [UInt64] = []
        for seed: UInt64 in [7, 7, 8] {
            let simulation = try Simulation(seed: seed)
            try await simulation.run()
            traces.append(simulation.trace)
        }
        #expect(traces[0] == traces[1])
        #expect(traces[0] != traces[2])
    }
}

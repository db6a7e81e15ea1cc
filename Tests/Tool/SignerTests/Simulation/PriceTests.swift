// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@Suite("Prices that jump")
struct PriceTests {
    @Test("once they settle within the rule's limit, each payment is mined once, and no person is asked")
    func settling() async throws {
        var seen: Set<String> = []
        for seed: UInt64 in 0..<8 {
            let simulation = try Simulation<SimulatedEVM>(seed: seed)
            await #expect(throws: Never.self, "seed \(seed)") { try await simulation.runWithJumpingPrices() }
            seen.formUnion(simulation.seen.keys)
        }
        #expect(seen.isSuperset(of: ["crash", "stuck", "replaced price"]))
    }
}

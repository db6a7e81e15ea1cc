// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@Suite("The simulation of a list whose broadcasts overlap")
struct OverlapStoryTests {
    private static let failures: Set = ["overtaken", "lost broadcast", "lost reply"]
    private static let disturbances: Set = [
        "crash", "freeze during broadcasts", "cancelled during its broadcast", "cancelled during its signature",
    ]

    /// - Returns: what has happened in any of the runs.
    private func run<World: SimulatedWorld>(_: World.Type, seeds: Range<UInt64>, isDisturbed: Bool) async -> Set<String>
    {
        var seen: Set<String> = []
        for seed in seeds {
            await #expect(throws: Never.self, "\(World.name), seed \(seed)") {
                let story = try OverlapStory<World>(seed: seed, isDisturbed: isDisturbed)
                try await story.run()
                seen.formUnion(story.simulation.seen.keys)
            }
        }
        return seen
    }

    @Test("only stored bytes are broadcast, none after a freeze or a cancellation, and every gap in the nonces closes")
    func nonces() async {
        let seen = await run(SimulatedEVM.self, seeds: 0..<12, isDisturbed: true)
        let early: Set = ["freeze after an early nonce", "cancelled after an early nonce"]
        #expect(Self.failures.union(Self.disturbances).union(early).subtracting(seen).isEmpty)
    }

    @Test("the same holds for transactions that expire")
    func expiries() async {
        let solana = await run(SimulatedSolana.self, seeds: 2..<4, isDisturbed: true)
        let tron = await run(SimulatedTron.self, seeds: 0..<4, isDisturbed: true)
        #expect(Self.failures.union(Self.disturbances).subtracting(solana).subtracting(tron).isEmpty)
    }

    @Test("rows are signed in their order, although their broadcasts overtake each other, get lost or are refused")
    func order() async {
        let evm = await run(SimulatedEVM.self, seeds: 0..<3, isDisturbed: false)
        let tron = await run(SimulatedTron.self, seeds: 0..<1, isDisturbed: false)
        #expect(evm.isSuperset(of: Self.failures) && tron.contains("overtaken"))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import LogGaps
import NodeCache
import SignerAPI
import Testing
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal

/// Two live journals pay one list from one address. An operator restores, empties and copies them, and tells no one.
private final class Slips<World: SimulatedWorld> {
    private static var count: Int { 40 }

    private let first: Simulation<World>
    private let second: Simulation<World>

    var gateway: SimulatedGateway<World> { first.gateway }
    var seen: Set<String> { Set(first.seen.keys).union(second.seen.keys) }

    init(seed: UInt64) throws {
        first = try Simulation(seed: seed)
        second = try Simulation(seed: seed ^ 0xFA11, beside: first)
        for each in [first, second] {
            for amount in 1...UInt64(Self.count) { _ = each.invoices.add(amount: amount, continues: true) }
            each.hasLostJournal = true
        }
        try first.beginChain()
        // With one clock, both would build the same bytes.
        second.now = second.now.adding(.milliseconds(700))
        gateway.clockSkew = .seconds([0, -20, 20][Int(seed % 3)])
    }

    func run() async throws {
        for tick in 0..<300 {
            for (each, other) in [(first, second), (second, first)] {
                try slip(with: each, beside: other)
                try await each.passTick(tick, requesting: min(Self.count, 2 + tick / 7), isCalm: true)
            }
        }
        for tick in 0..<2400 where !first.unsettled.isEmpty {
            try await first.passTick(tick, requesting: Self.count, isCalm: true)
        }
        guard first.unsettled.isEmpty else { throw Violation(description: "\(first.unsettled) never settle") }
        try first.invoices.checkTotals(on: first.chain)
    }

    private func slip(with simulation: Simulation<World>, beside other: Simulation<World>) throws {
        if simulation.dice.chance(3) { try simulation.signer.takeBackup(isMarked: false) }
        if simulation.dice.chance(1) { gateway.restart() }
        guard simulation.dice.chance(1.5) else { return }
        try simulation.loseDisk(withBackup: simulation.dice.chance(70))
        guard simulation.dice.chance(30) else { return }
        try simulation.signer.replicate(other.signer)
        try simulation.invoices.forgetReports(restored: simulation.signer.payment(withID:))
    }
}

@Suite("An operator's slips with the journal")
struct JournalSlipTests {
    @Test("two journals that are restored, emptied and copied pay each ID once, and need no person")
    func paysOnce() async throws {
        func run<World: SimulatedWorld>(_: World.Type, seeds: Range<UInt64>) async throws {
            var seen: Set<String> = []
            for seed in seeds {
                let slips = try Slips<World>(seed: seed)
                await #expect(throws: Never.self, "\(World.name), seed \(seed)") { try await slips.run() }
                seen.formUnion(slips.seen)
            }
            #expect(seen.isSuperset(of: ["lost disk", "recovery", "other journal"]), "\(World.name)")
        }
        try await run(SimulatedEVM.self, seeds: 0..<10)
        try await run(SimulatedSolana.self, seeds: 0..<3)
        try await run(SimulatedTron.self, seeds: 0..<3)
    }

    @Test("a gateway that doesn't check positions lets them pay twice")
    func plantedFault() async throws {
        let slips = try Slips<SimulatedSolana>(seed: 0)
        slips.gateway.checksPositions = false
        let violation = await #expect(throws: Violation.self) { try await slips.run() }
        #expect(violation?.description.contains("was paid 2 times") == true)
    }

    @Test("only a journal that may have gone back waits for a missing part of the log")
    func obstacles() {
        func reason(isRestored: Bool = false, _ change: (inout LogReport) -> Void) -> String? {
            var report = LogReport()
            report.gaps = [.end(run: "ab", lastTime: 0)]
            change(&report)
            return report.obstacle(isRestored: isRestored)?.reason
        }
        #expect(reason { _ in } == nil && reason { $0.failure = "It is down." } == nil)
        #expect(reason { $0.isNew = true } == "needs_confirmation")
        #expect(reason { $0.hasGoneBack = true } == "needs_confirmation")
        #expect(reason(isRestored: true) { $0.failure = "It is down." } == "journal_unavailable")
        #expect(reason(isRestored: true) { $0.gaps = [] } == nil)
        #expect(reason(isRestored: true) { $0.isAccepted = true } == nil)
        #expect(reason { ($0.isNew, $0.hasNoLog) = (true, true) } == nil)
        #expect(reason(isRestored: true) { $0.hasNoLog = true } == "needs_confirmation")
    }

    @Test("a refusal's position counts only after a reading that began later, or after half a minute of failures")
    func positions() {
        let start = Moment(milliseconds: 0)
        var standing = LogStanding(isRestored: false)
        _ = standing.beginReading()
        standing.requireFreshReading(offering: "7-1")
        _ = standing.endReading(failed: false, at: start)
        #expect(standing.positions.isEmpty)
        for (seconds, isAdopted) in [(0, false), (29, false), (30, true)] {
            standing.requireFreshReading(offering: "7-2")
            _ = standing.beginReading()
            let hasPosition = standing.endReading(failed: true, at: start.adding(.seconds(seconds)))
            #expect(hasPosition == isAdopted && standing.positions == (isAdopted ? ["7-2"] : []))
        }
    }
}

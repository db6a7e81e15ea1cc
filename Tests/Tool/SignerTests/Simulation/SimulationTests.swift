// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing

/// `RENCLAVE_PAYMENTS_SEED` replays one seed. `test_payment_engine.py` runs many more payments, and planted faults.
@Suite("The simulation of payments")
struct PaymentSimulationTests {
    private static let everywhere: Set = [
        "crash", "reorg", "freeze", "lost disk", "recovery", "waiting", "rejected", "sent", "stuck", "mined", "failed",
        "cancelled", "address in use", "overtaken", "lost broadcast",
    ]

    @Test("no id is mined twice, no final state is false, and every payment settles")
    func promise() async throws {
        let seeds = Array(0..<5000 / Invoices<SimulatedEVM>.usualCount)
        try await run(SimulatedEVM.self, seeds: seeds, reaching: ["lost nonce", "outcome_unknown"])
    }

    @Test("the same holds on Solana, where the gateway sends what it has kept just before that expires")
    func solana() async throws {
        try await run(SimulatedSolana.self, seeds: Array(0..<10), reaching: ["last moment", "third expiry"])
    }

    @Test("the same holds on a Solana cluster with TowerBFT, which can lose a confirmed block")
    func tower() async throws {
        for seed: UInt64 in 0..<2 { try await Simulation<SimulatedCluster<TowerBFT>>(seed: seed).run() }
    }

    @Test("the same holds on Tron, also behind a node without receipts")
    func tron() async throws {
        try await run(SimulatedTron.self, seeds: Array(0..<10), reaching: ["last moment"])
    }

    @Test(
        "an ID that has asked people, or was rejected, is never signed without new approvals", arguments: [true, false])
    func rejections(repeatsList: Bool) async throws {
        var seen: Set<String> = []
        func run<World: SimulatedWorld>(_: World.Type, seeds: Range<UInt64>) async {
            for seed in seeds {
                await #expect(throws: Never.self, "\(World.name), seed \(seed)") {
                    let simulation = try Simulation<World>(seed: seed)
                    try await simulation.runWithDecisions(repeatsList: repeatsList)
                    seen.formUnion(simulation.seen.keys)
                }
            }
        }
        await run(SimulatedEVM.self, seeds: 0..<12)
        await run(SimulatedSolana.self, seeds: 0..<2)
        await run(SimulatedTron.self, seeds: 0..<2)
        #expect(seen.isSuperset(of: ["mined", "rejected for good", "long outage", "held beside a budget"]))
        #expect(seen.contains("rejected before it arrived"))
        #expect(!repeatsList || seen.isSuperset(of: ["paid with new approvals", "recovery"]))
    }

    @Test("once a fee spike or a lost grant has ended, every payment is paid without approvals")
    func passingConditions() async throws {
        func run<World: SimulatedWorld>(_: World.Type, seeds: Range<UInt64>) async throws {
            var seen: Set<String> = []
            for seed in seeds {
                let simulation = try Simulation<World>(seed: seed)
                await #expect(throws: Never.self, "\(World.name), seed \(seed)") {
                    try await simulation.runWithPassingConditions()
                }
                seen.formUnion(simulation.seen.keys)
            }
            #expect(seen.isSuperset(of: ["crash", "entered for a passing condition"]), "\(World.name)")
        }
        try await run(SimulatedEVM.self, seeds: 0..<6)
        try await run(SimulatedSolana.self, seeds: 0..<2)
        try await run(SimulatedTron.self, seeds: 0..<2)
    }

    @Test("a restored backup does not report a cancellation as final, because the id may have been paid since")
    func restoredBackup() async throws {
        try await Script<SimulatedEVM>().restoreBackupWithOutdatedCancellation()
    }

    @Test("a failure that one recovery withheld becomes final after the next, if the disk is lost in between")
    func backupDuringRecovery() async throws {
        try await Script<SimulatedTron>().restoreBackupTakenDuringRecovery()
    }

    @Test("a nonce that a reorg has freed is reused, also with a newer unsigned attempt")
    func freedNonce() async throws {
        try await Script<SimulatedEVM>().freeNonceUnderNewerAttempt()
    }

    @Test("if a reorg frees a suspect nonce that the audit log accounts for, only lower nonces are signed again")
    func freedSuspect() async throws {
        try await Script<SimulatedEVM>().freeLoggedSuspect()
    }

    @Test("if the audit log doesn't account for that nonce, no ID is signed until an operator confirms")
    func unloggedSuspect() async throws {
        let script = try Script<SimulatedEVM>()
        try await script.freeUnloggedSuspect()
        try await script.simulation.settle()
    }

    @Test("dozens of recovered payments that are bound to their nonces follow each other without a backoff")
    func recoveredRow() async throws {
        try await Script<SimulatedEVM>().resumeRecoveredRow()
    }

    private func run<World: SimulatedWorld>(_: World.Type, seeds: [Int], reaching special: Set<String>) async throws {
        let chosen = ProcessInfo.processInfo.environment["RENCLAVE_PAYMENTS_SEED"].flatMap { Int($0) }
        var seen: Set<String> = []
        for seed in chosen.map({ [$0] }) ?? seeds {
            let simulation = try Simulation<World>(seed: UInt64(seed))
            do {
                try await simulation.run()
            } catch {
                Issue.record("RENCLAVE_PAYMENTS_SEED=\(seed): \(error)")
                return
            }
            seen.formUnion(simulation.seen.keys)
        }
        guard chosen == nil else { return }
        #expect(Self.everywhere.union(special).subtracting(seen).isEmpty)
    }

    @Test(
        "with each chain's time to finality, and 30 ms for a call, 1,000 payments take at most 50 times as long as one")
    func lists() async throws {
        func ratio<World: SimulatedWorld>(on _: World.Type) async throws -> Double {
            let one = try await Simulation<World>(seed: 0).timeToPay(1, latency: 30)
            let all = try await Simulation<World>(seed: 0).timeToPay(1000, latency: 30)
            print("\(World.name): \(one) ms for one payment, and \(all) ms for 1,000")
            return Double(all) / Double(one)
        }
        // Under Alpenglow, there is no wait for finality that a list could share.
        #expect(try await ratio(on: SimulatedCluster<TowerBFT>.self) <= 50)
        #expect(try await ratio(on: SimulatedTron.self) <= 50)
    }

    @Test("a list is paid under each plan's limit, and the node refuses few calls", arguments: SimulatedPlan.all)
    func plans(plan: SimulatedPlan) async throws {
        func pay<World: SimulatedWorld>(on _: World.Type) async throws {
            let simulation = try Simulation<World>(seed: 0)
            simulation.node.gate = SimulatedGate(plan)
            _ = try await simulation.timeToPay(40, latency: 30)
            #expect(
                try #require(simulation.node.gate).plan.refusedCount <= simulation.node.callCount / 10, "\(World.name)")
        }
        try await pay(on: SimulatedEVM.self)
        try await pay(on: SimulatedSolana.self)
        try await pay(on: SimulatedTron.self)
    }

    @Test("no ID is mined twice when the faults come on top of a plan's limit")
    func faultsUnderPlans() async throws {
        func run<World: SimulatedWorld>(_: World.Type, under plan: SimulatedPlan) async throws {
            let simulation = try Simulation<World>(seed: 1)
            simulation.node.gate = SimulatedGate(plan)
            try await simulation.run()
        }
        try await run(SimulatedEVM.self, under: .quickNode)
        try await run(SimulatedSolana.self, under: .helius)
        try await run(SimulatedTron.self, under: .tronGrid)
    }

    @Test("payments that wait through a freeze make no calls to the node")
    func freeze() async throws {
        #expect(try await Simulation<SimulatedEVM>(seed: 0).callsDuringFreeze() == 0)
        #expect(try await Simulation<SimulatedSolana>(seed: 0).callsDuringFreeze() == 0)
        #expect(try await Simulation<SimulatedTron>(seed: 0).callsDuringFreeze() == 0)
    }

    @Test("a seed replays exactly, and another seed differs")
    func replay() async throws {
        func traces<World: SimulatedWorld>(on _: World.Type) async throws -> [UInt64] {
            var traces: [UInt64] = []
            for seed: UInt64 in [7, 7, 8] {
                let simulation = try Simulation<World>(seed: seed)
                try await simulation.run()
                traces.append(simulation.trace)
            }
            return traces
        }
        for traces in try await [traces(on: SimulatedEVM.self), traces(on: SimulatedSolana.self)] {
            #expect(traces[0] == traces[1])
            #expect(traces[0] != traces[2])
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("What a person stops")
struct StopStoryTests {
    @Test("it stays stopped beside a second caller, after restores, and with an emptied inbox")
    func staysStopped() async throws {
        var seen: Set<String> = []
        func run<World: SimulatedWorld>(_: World.Type, seeds: Range<UInt64>) async throws {
            for seed in seeds {
                let story = try StopStory<World>(seed: seed)
                await #expect(throws: Never.self, "\(World.name), seed \(seed)") { try await story.run() }
                seen.formUnion(story.seen)
            }
        }
        try await run(SimulatedEVM.self, seeds: 0..<6)
        try await run(SimulatedSolana.self, seeds: 0..<2)
        try await run(SimulatedTron.self, seeds: 0..<2)
        #expect(seen.isSuperset(of: ["cancel", "correct", "hold", "corrected and paid", "lost disk", "mined"]))
    }

    @Test("an audit log without the stops lets them be paid")
    func plantedFault() async throws {
        await #expect(throws: Violation.self) {
            for seed: UInt64 in 0..<6 {
                let story = try StopStory<SimulatedEVM>(seed: seed)
                story.gateway.hidesStops = true
                try await story.run()
            }
        }
    }

    @Test("after a restore, the cancelled and the corrected stay stopped, and the others continue without a person")
    func restore() async throws {
        try await Script<SimulatedEVM>().restoreWaitingPayments()
        try await Script<SimulatedSolana>().restoreWaitingPayments()
        try await Script<SimulatedTron>().restoreWaitingPayments()
    }
}

extension Script {
    fileprivate func restoreWaitingPayments() async throws {
        let people = SimulatedPeople()
        people.hasBudget = true
        gateway.people = people
        makesBlocks = true
        gateway.isFrozen = true
        let (plain, cancelled, corrected) = (invoice(of: 1), invoice(of: 2), invoice(of: 4))
        for id in [plain, cancelled, corrected] { try await pay(id) }
        try signer.takeBackup()
        try await ask(.cancel(payment(cancelled)))
        let (transfer, effect) = World.transfer(of: 40)
        var order = Order<World.Family>(
            id: corrected, note: nil, transfer: transfer, effect: effect, summary: PaymentSummary(), continues: true)
        order.review.corrects = true
        try await ask(signer.request(for: order))

        try replaceDisk(withBackup: true)
        gateway.isFrozen = false
        try await finishRecovery()
        try await expect("only the plain one is paid", within: 300) {
            simulation.invoices.settled == [plain: .mined, cancelled: .cancelled]
        }
        try await expect("the old terms are refused") { try payment(corrected).refusal?.reason == "id_conflict" }
        order.review.corrects = false
        try await ask(signer.request(for: order))
        try await expect("the new ones go to the approvers") { people.openCount == 1 && !gateway.hasSigned(corrected) }
    }
}

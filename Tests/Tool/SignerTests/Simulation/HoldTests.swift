// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A payment that waits for approvals")
struct HoldTests {
    @Test("no refilled budget, change of rules, restart or repeat releases it, but its approval does")
    func isHeld() async throws {
        try await Script<SimulatedEVM>().holdUntilApproved()
        try await Script<SimulatedSolana>().holdUntilApproved()
        try await Script<SimulatedTron>().holdUntilApproved()
    }

    @Test("it is held even if the signer crashed before it learned of the request")
    func lostResponse() async throws {
        try await Script<SimulatedEVM>().holdAfterLostResponse()
        try await Script<SimulatedSolana>().holdAfterLostResponse()
        try await Script<SimulatedTron>().holdAfterLostResponse()
    }

    @Test("if only a high fee made it wait, it is paid without approvals once the fee has dropped")
    func feeSpike() async throws {
        try await Script<SimulatedEVM>().payAfterFeeSpike()
        try await Script<SimulatedSolana>().payAfterFeeSpike()
        try await Script<SimulatedTron>().payAfterFeeSpike()
    }
}

extension Script {
    private func begin(hasBudget: Bool) -> (people: SimulatedPeople, id: String) {
        let people = SimulatedPeople()
        people.hasBudget = hasBudget
        gateway.people = people
        makesBlocks = true
        return (people, invoice(of: 1))
    }

    private func restart() throws {
        simulation.crash()
        try simulation.startSigner()
    }

    private func expectWait(of id: String, by people: SimulatedPeople) async throws {
        try await wait(seconds: 60)
        try await expect("it is unsigned, and in the inbox") { !gateway.hasSigned(id) && people.openCount == 1 }
    }

    private func expectPayment(of id: String) async throws {
        try await expect("it is mined", within: 300) { simulation.invoices.settled == [id: .mined] }
        try simulation.invoices.checkTotals(on: chain)
    }

    fileprivate func holdUntilApproved() async throws {
        let (people, id) = begin(hasBudget: false)
        try await pay(id)
        people.hasBudget = true
        try await expectWait(of: id, by: people)
        people.rulesVersion += 1
        try await expectWait(of: id, by: people)
        try restart()
        try await pay(id)
        try await expectWait(of: id, by: people)
        people.decide(id, rejects: false)
        try await expectPayment(of: id)
    }

    fileprivate func holdAfterLostResponse() async throws {
        let (people, id) = begin(hasBudget: false)
        let usual = simulation.latency
        // Longer than a tick, so that the crash can come between the request and its response.
        simulation.latency = 1000
        try request(id)
        try await reach("the request is in the inbox") { people.openCount == 1 }
        try await reach("the signer doesn't know that yet", within: 0) { try !payment(id).review.requiresApprovals }
        simulation.latency = usual
        people.hasBudget = true
        try restart()
        try await pay(id)
        try await expectWait(of: id, by: people)
        try await expect("it has no attempt that must expire first") { try payment(id).attempts.isEmpty }
    }

    fileprivate func payAfterFeeSpike() async throws {
        let (people, id) = begin(hasBudget: true)
        people.isFeeHigh = true
        chain.baseFee *= 2
        try await pay(id)
        try await expectWait(of: id, by: people)
        people.isFeeHigh = false
        chain.baseFee /= 2
        try await expectPayment(of: id)
    }
}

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

    @Test("a high fee asks no one, and it is paid without approvals once the fee has dropped")
    func feeSpike() async throws {
        try await Script<SimulatedEVM>().payAfterFeeSpike()
        try await Script<SimulatedSolana>().payAfterFeeSpike()
        try await Script<SimulatedTron>().payAfterFeeSpike()
    }

    @Test("its sender can ask people during a fee spike, and only they release it then")
    func heldBySender() async throws {
        try await Script<SimulatedEVM>().holdDuringFeeSpike()
        try await Script<SimulatedSolana>().holdDuringFeeSpike()
        try await Script<SimulatedTron>().holdDuringFeeSpike()
    }

    @Test("once it is cancelled, it leaves the inbox, even if the signer restarts before the gateway responds")
    func withdrawal() async throws {
        try await Script<SimulatedEVM>().withdrawAfterOutage()
        try await Script<SimulatedSolana>().withdrawAfterOutage()
        try await Script<SimulatedTron>().withdrawAfterOutage()
    }

    @Test("the rest of a rejected list is held and marked, also after the gateway has forgotten the rejection")
    func rejectedList() async throws {
        try await Script<SimulatedEVM>().rejectListThatIsArriving()
        try await Script<SimulatedSolana>().rejectListThatIsArriving()
        try await Script<SimulatedTron>().rejectListThatIsArriving()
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

    private func waitForFees() async throws -> (people: SimulatedPeople, id: String) {
        let (people, id) = begin(hasBudget: true)
        people.isFeeHigh = true
        chain.baseFee *= 2
        try await pay(id)
        try await wait(seconds: 60)
        try await expect("it waits, and has asked no one") {
            try payment(id).refusal?.reason == "fee_too_high" && people.log.isEmpty
        }
        return (people, id)
    }

    fileprivate func payAfterFeeSpike() async throws {
        let (people, id) = try await waitForFees()
        people.isFeeHigh = false
        chain.baseFee /= 2
        try await expectPayment(of: id)
    }

    fileprivate func holdDuringFeeSpike() async throws {
        let (people, id) = try await waitForFees()
        simulation.invoices.set(ReviewTerms(requiresApprovals: true), of: id)
        try await pay(id)
        people.isFeeHigh = false
        chain.baseFee /= 2
        simulation.invoices.set(ReviewTerms(), of: id)
        try await pay(id)
        try await expectWait(of: id, by: people)
        people.decide(id, rejects: false)
        try await expectPayment(of: id)
    }

    fileprivate func withdrawAfterOutage() async throws {
        let (people, id) = begin(hasBudget: false)
        try await pay(id)
        gateway.isLocked = true
        try await ask(.cancel(payment(id)))
        try restart()
        try await expectWait(of: id, by: people)
        gateway.isLocked = false
        try await expect("it has left the inbox", within: 60) { try people.openCount == 0 && !payment(id).isOpen }
    }

    fileprivate func rejectListThatIsArriving() async throws {
        let people = SimulatedPeople()
        gateway.people = people
        makesBlocks = true
        let rows = (1...4).map { invoice(of: $0, list: "May") }
        try await pay(rows[0])
        people.isInboxFull = true
        try await pay(rows[1])
        people.reject(list: "May", unsigned: rows, at: simulation.now)
        (people.isInboxFull, people.hasBudget) = (false, true)
        try await pay(rows[2])
        try await expect("the rows so far are rejected", within: 10) {
            try rows.prefix(3).allSatisfy { try payment($0).standingRejection?.listTime != nil }
        }
        people.expireRequests()
        try restart()
        for id in rows { try await pay(id) }
        try await expectWait(of: rows[3], by: people)
        try await expect("it is marked") { people.log.last?.note?.hasPrefix("Sent again after the list") == true }
        for id in rows {
            simulation.invoices.set(ReviewTerms(sendsAgain: true), of: id)
            try await pay(id)
        }
        try await expect("all rows ask again") { people.openCount == 4 && gateway.log.isEmpty }
        for id in rows { people.decide(id, rejects: false) }
        try await expect("all are mined", within: 300) { simulation.invoices.settled.count { $1 == .mined } == 4 }
    }
}

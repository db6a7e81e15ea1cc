// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import PaymentJournal
@testable import SignerAPI

@Suite("The cause of a node's refusal")
struct NodeCauseTests {
    private static let lackOfFunds = "insufficient funds for gas * price + value: have 0 want 21000"

    private func stuckPayment(refusedWith message: String) async throws -> (Script<SimulatedEVM>, id: String) {
        let script = try Script<SimulatedEVM>()
        let id = script.invoice(of: 1)
        script.simulation.node.faults.refusal = message
        try await script.pay(id)
        try await script.reach("the payment is stuck") { try script.payment(id).state.name == .stuck }
        return (script, id)
    }

    private func report(on id: String, by script: Script<SimulatedEVM>) throws -> ReportedPayment {
        try script.signer.records.report(on: id, caller: "payouts").reported
    }

    @Test(
        "the journal tells whether a payment lacks funds",
        arguments: [
            (lackOfFunds, true), ("Upfront cost exceeds account balance", true), ("intrinsic gas too low", false),
        ])
    func isStored(message: String, lacksFunds: Bool) async throws {
        let (script, id) = try await stuckPayment(refusedWith: message)
        #expect(try report(on: id, by: script).lacksFunds == lacksFunds)
    }

    @Test("a payment that was stored without a cause gets one from the next refusal, and is then paid once")
    func isMissing() async throws {
        let (script, id) = try await stuckPayment(refusedWith: Self.lackOfFunds)
        script.simulation.crash()
        try script.signer.records.database.execute(script: "UPDATE payments SET problem_cause = NULL")
        let stored = try report(on: id, by: script)
        #expect(stored.explanation?.contains(Self.lackOfFunds) == true && !stored.lacksFunds)

        try script.simulation.startSigner()
        try await script.expect("it lacks funds again", within: 60) { try report(on: id, by: script).lacksFunds }
        script.simulation.node.faults.refusal = nil
        script.makesBlocks = true
        try await script.expect("it is mined", within: 600) { script.simulation.invoices.settled == [id: .mined] }
        #expect(try !report(on: id, by: script).lacksFunds)
        try script.simulation.invoices.checkTotals(on: script.chain)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("Which payments an engine signs")
struct GivenPaymentTests {
    /// Its journal has the waiting payments "first" and "second".
    private func signerAfterOutage(_ change: (inout EngineSettings) -> Void) async throws -> EVMSigner {
        let signer = try await EVMSigner()
        signer.gateway.failure = SignerError(.gatewayUnavailable, "It is down.")
        try await signer.order("first", of: 1)
        try await signer.order("second", of: 2)
        signer.gateway.failure = nil
        change(&signer.settings)
        try await signer.restart()
        return signer
    }

    @Test("a command signs what it requests or is given, and leaves the rest waiting")
    func command() async throws {
        let signer = try await signerAfterOutage { $0.continuesAllPayments = false }
        try await signer.wait()
        try await signer.order("third", of: 3)
        try signer.deliver(.given(ids: ["second"]))
        try await signer.wait(until: "second", is: .sent)
        signer.mine()
        #expect(signer.paid == [3, 2])
        #expect(try signer.payment("first").goesOn)
    }

    @Test("a deposit address continues no payment but a sweep, even in a service")
    func deposit() async throws {
        let signer = try await signerAfterOutage { $0.isDepositAddress = true }
        try await signer.wait()
        #expect(signer.gateway.signed.isEmpty)
    }

    @Test("a deposit address passes the gateway's fence only if it's watched", arguments: [false, true])
    func fence(isWatched: Bool) async throws {
        let signer = try await signerAfterOutage {
            $0.isDepositAddress = true
            $0.isWatched = isWatched
        }
        try await signer.order("third", of: 3)
        #expect(signer.gateway.requests.last.map { $0.positions != nil } == isWatched)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A payment that waits for its turn")
struct WaitingPaymentTests {
    @Test("a long list is signed only as far ahead as a pool takes, and the rest at later prices")
    func longList() async throws {
        // Besu's pool takes so many transactions from one sender.
        let limit = 200
        let amounts = Array(1...UInt64(limit + 1))
        let signer = try await EVMSigner()
        var states: [StateName] = []
        for amount in amounts { states.append(try await signer.order("row \(amount)", of: amount).state) }
        #expect(states.first == .sent && states.last == .waiting)
        #expect(signer.gateway.signed.count <= limit)
        signer.chain.tip.suggested = 2 * gwei
        try await signer.wait {
            signer.mine()
            return signer.mined.count == amounts.count
        }
        #expect(signer.paid == amounts && signer.mined.last?.tip == 2 * gwei)
    }

    @Test("it waits while the gateway lacks a field, and says what to upgrade")
    func outdatedGateway() async throws {
        let signer = try await EVMSigner()
        signer.gateway.failure = SignerError.ofGateway(400, "unknown_field").asOutdatedGateway
        let waiting = try await signer.order("early")
        #expect(waiting.state == .waiting && waiting.reason == "unknown_field" && waiting.goesOn)
        #expect(waiting.explains("Upgrade both") && signer.gateway.signed.isEmpty)
        signer.gateway.failure = nil
        try await signer.wait { !signer.pooled.isEmpty }
        #expect(try await signer.settle() == [1])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("Gas under the Amsterdam fork")
struct AmsterdamTests {
    private static var namedGas: EVMSigner.Fields { [("gas", .quantity(Amount(12_000)))] }

    @Test("a transfer to oneself is paid with the node's estimate, whoever asked for that", arguments: [false, true])
    func toOneself(namesGas: Bool) async throws {
        let signer = try await EVMSigner()
        signer.rpc.gasEstimate = 12_000
        try await signer.pay("own", to: SimulatedEVM.address, namesGas ? Self.namedGas : [])
        #expect(try signer.lastRequested().gas == Amount(namesGas ? 12_000 : 14_400))
        #expect(try await signer.settle() == [1])
    }

    @Test("so little gas is refused unsigned where the node estimates more")
    func beforeFork() async throws {
        let signer = try await EVMSigner()
        let refusal = try await signer.refusal("invoice", Self.namedGas)
        #expect(refusal.sentence.contains("must be at least 21000") && signer.gateway.requests.isEmpty)
    }

    @Test(
        "the forecast of a token payment's fee allows for a new holder, as the chain's fork prices that",
        arguments: [(28_000, 60_840), (20_000, 165_504)] as [(UInt64, UInt64)])
    func forecast(estimate: UInt64, gas: UInt64) async throws {
        let signer = try await EVMSigner()
        signer.rpc.gasEstimate = estimate
        let fee = try await signer.rpc.highestFee(ofPaying: EthereumAddress(filledWith: 0x7C), on: Amount(1))
        #expect(fee == Amount(gas * 3 * gwei))
    }
}

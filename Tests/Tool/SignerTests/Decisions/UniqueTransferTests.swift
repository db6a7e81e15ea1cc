// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Testing
import TextFormats

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A transfer without an ID that equals a recent one")
struct UniqueTransferTests {
    private let signer: EVMSigner

    init() async throws { signer = try await EVMSigner(allowsEqualTransfers: false) }

    private func expectRefusal(naming hash: TransactionID, at location: SourceLocation = #_sourceLocation) async throws
    {
        let refusal = try await signer.refusal()
        #expect(refusal.reason == "equal_transfer" && refusal.transactionID == hash, sourceLocation: location)
    }

    @Test("it is refused while the first is pending, mined or final, until a day has passed", arguments: [nil, "a"])
    func refused(id: String?) async throws {
        let first = try await signer.pay(id)
        try await expectRefusal(naming: first)
        signer.mine()
        try await signer.wait()
        try await expectRefusal(naming: first)
        try await signer.pay(value: 2)
        try await signer.settle()
        try await signer.restart(after: .seconds(23 * 3600))
        try await expectRefusal(naming: first)
        try await signer.restart(after: .seconds(3600))
        try await signer.pay()
        #expect(try await signer.settle() == [1, 2, 1])
    }

    @Test("one that can still be mined counts at any age")
    func pending() async throws {
        let first = try await signer.pay()
        try await signer.restart(after: .seconds(25 * 3600))
        try await expectRefusal(naming: first)
    }

    @Test("of two at the same moment, only the first is sent")
    func together() async throws {
        let calls = try [signer.beginCall(), signer.beginCall()]
        _ = try await signer.reply(to: calls[0]).get()
        #expect(try await signer.settle() == [1])
    }

    @Test("an ID or a nonce pays again")
    func waysOut() async throws {
        try await signer.pay()
        try await signer.pay("again")
        try await signer.pay(nil, EVMSigner.nonce(2))
        #expect(try await signer.settle() == [1, 1, 1])
    }

    @Test("the repeat of a lost response gets the first hash")
    func lostResponse() async throws {
        let (call, lost) = try await signer.sendUntilAccepted()
        try signer.deliver(.clientLeft(call))
        #expect(try await signer.pay() == lost)
        try await expectRefusal(naming: lost)
    }

    @Test("one that was refused or cancelled can be repeated")
    func unpaid() async throws {
        try await signer.keepSignature(nil, [])
        let first = try await signer.pay()
        try await signer.cancel("0x" + Hex.encode(first))
        try await signer.settle()
        try await signer.pay()
        #expect(try await signer.settle() == [0, 1])
    }

    @Test("only a payment of the coin and a token's transfer count as transfers")
    func transfers() throws {
        func isTransfer(value: UInt64 = 0, data: [UInt8] = []) throws -> Bool {
            let fields = try TransactionFields([
                ("chainId", .quantity(Amount(1))), ("to", .data(Array(repeating: 0xB2, count: 20))),
                ("value", .quantity(Amount(value))), ("data", .data(data)),
            ])
            return EVMFamily.isPlainTransfer(try EVMTransfer(fields))
        }
        let call = TokenTransfer.selector + Array(repeating: 0, count: 64)
        let plain = try [isTransfer(value: 1), isTransfer(data: call), isTransfer(data: call + [1])]
        let others = try [isTransfer(), isTransfer(value: 1, data: [1, 2, 3, 4])]
        #expect(plain == [true, true, true] && others == [false, false])
    }
}

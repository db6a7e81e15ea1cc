// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessKit
import Testing

@testable import Protocol

/// The order in which a message declares its fields decides its bytes. The expected ones follow the documented format.
@Suite("fields of seeds, wallets and ceremonies on the socket")
struct FrozenFieldsTests {
    private static let head = RequestHead(identifier: 1, deadlineMilliseconds: 2, requestIdentifier: "r")
    private static let commitments = CommitmentsText(
        json: Array(
            (#"{"namespace_name":"n","namespace_nonce":1,"manifest_hash":[2],"quorum_public_key":[3],"threshold":4,"#
                + #""epoch":5,"shares":[],"signature":[9]}"#).utf8))

    private let absent: [UInt8] = [0]
    private let present: [UInt8] = [1]

    @Test("requests for phrases keep their bytes")
    func seedRequests() throws {
        let random = GenerateSeedRequest(strength: .bits256, language: .czech, passphrase: nil)
        try expect(request: Payload(.generateSeed, request: random), [2, 0, 1], text("czech"))
        let derived = DeriveSeedRequest(
            seedType: "t", seedData: "é", strength: .bits128, language: .czech, passphrase: SecretField(count: 6))
        let payload = Payload(.deriveSeed, request: derived)
        let start = joined([3], text("t"), text("é"), [128, 0], text("czech"), present)
        try expect(request: payload, secrets: 6, start, number(0), number(6))
    }

    @Test("a phrase keeps its bytes")
    func seedResult() throws {
        let result = SeedResult(
            strength: .bits128, language: .czech, phrase: SecretField(count: 70), entropy: SecretField(count: 16),
            seed: SecretField(count: 64))
        try expect(
            reply: Payload(.deriveSeed, result: result), secrets: 150, [2, 128, 0], text("czech"),
            number(0), number(70), number(70), number(16), present, number(86), number(64))
    }

    @Test("a wallet's request keeps its bytes")
    func walletRequest() throws {
        let context = CallContext(authorization: "a", target: "t", needsCaller: true, lastEntry: [7])
        let ruled = WalletRequest(.sign, body: SecretField(count: 9), context: context)
        try expect(
            request: Payload(.wallet, request: ruled), secrets: 9, [17], text("/sign"), present, number(0), number(9),
            absent, present, counted(present, text("a"), text("t"), [1], present, counted([7])))
        let large = WalletRequest(.create, body: nil, largeBody: [8])
        try expect(
            request: Payload(.wallet, request: large), [17], text("/wallets"), absent, present, counted([8]))
    }

    @Test("a wallet's answer keeps its bytes, without the absent fields at the end of each struct")
    func walletResult() throws {
        var decision = Decision()
        decision.caller = "c"
        let bare = WalletResult(answer: [5], usesKey: true, decision)
        let start = joined([17], counted([5]), [1], absent, present)
        try expect(reply: Payload(.wallet, result: bare), start, counted(present, text("c")))
        decision.rule = "r"
        decision.chain = "h"
        decision.operation = [6]
        decision.receipt = Receipt(run: [1], number: 2, hash: [3], signature: [4], nonce: [5])
        let receipt = counted(counted([1]), number(2), number(0), counted([3]), counted([4]), present, counted([5]))
        try expect(
            reply: Payload(.wallet, result: WalletResult(answer: [5], usesKey: true, decision)), start,
            counted(present, text("c"), present, text("r"), present, text("h"), present, counted([6]), present, receipt)
        )
    }

    @Test("a wallet's answer carries what the gateway needs to enforce a rejection")
    func fieldsForRejections() throws {
        var decision = Decision()
        (decision.slot, decision.isApproved) = ([7], true)
        var result = WalletResult(answer: [5], usesKey: true, decision)
        (result.paymentID, result.list) = ("p", "l")
        let earlierFields = joined(absent, absent, absent, absent, absent, absent, absent, absent)
        try expect(
            reply: Payload(.wallet, result: result), [17], counted([5]), [1], absent, present,
            counted(earlierFields, present, counted([7]), present, [1]), absent, present, text("p"), present, text("l"))
    }

    @Test("a wallet's refusal keeps its bytes")
    func walletRefusal() throws {
        let refused = WalletResult(
            RefusalMessage(reason: "bad_path", message: "m", field: nil, hint: "h", wanted: nil), nil)
        try expect(
            reply: Payload(.wallet, result: refused), [17], counted(), [0], present,
            counted(text("bad_path"), text("m"), absent, present, text("h")))
    }

    @Test("a genesis keeps its bytesQuorumOS")
    func genesisRequest() throws {
        func genesis(isForQuorumOS: Bool?) -> Payload {
            let request = GenesisBootRequest(
                namespaceName: "n", namespaceNonce: 1, manifestMembers: [MemberRecord(alias: "a", publicKey: [2])],
                manifestThreshold: 3, shareMembers: [], shareThreshold: 4, pivotHash: [5], pivotArguments: ["p"],
                recoveryKey: [6], nonce: nil, isForQuorumOS: isForQuorumOS)
            return Payload(.genesisBoot, request: request)
        }
        let start = joined([5], text("n"), number(1), number(1))
        let member = joined(text("a"), counted([2]))
        let rest = joined(
            number(3), number(0), number(4), present, counted([5]), number(1), text("p"), present, counted([6]))
        try expect(request: genesis(isForQuorumOS: nil), start, counted(member), rest)
        try expect(request: genesis(isForQuorumOS: true), start, counted(member), rest, absent, present, [1])
    }

    @Test("the answer of a genesis keeps its bytes")
    func genesisAnswer() throws {
        let answer = GenesisAnswer(
            quorumPublicKey: [1], ephemeralKey: [2], manifestEnvelope: [3], manifestHash: [4], threshold: 5,
            encryptedShares: [.init(member: MemberRecord(alias: "a", publicKey: [6]), ciphertext: [7], shareHash: [8])],
            commitments: Self.commitments, genesisOutput: [9], recoveryWrappedKey: nil, attestationDocument: [10])
        let payload = Payload(.genesisBoot, result: answer)
        let start = joined([5], counted([1]), counted([2]), counted([3]), counted([4]), number(5), number(1))
        let member = joined(text("a"), counted([6]))
        let share = joined(counted([7]), counted([8]))
        let end = joined(counted([9]), absent, present, counted([10]))
        try expect(
            reply: payload, start, counted(counted(member), share), counted(counted(Self.commitments.json)), end)
    }

    @Test("a request for the key keeps its bytes")
    func exportRequest() throws {
        let request = ExportKeyRequest(manifestEnvelope: [1], document: [2], succession: CommitmentsText(json: [3]))
        let payload = Payload(.exportKey, request: request)
        try expect(request: payload, [13], counted([1]), counted([2]), present, counted(counted([3])))
    }

    @Test("a forwarded key keeps its bytes")
    func forwardedKey() throws {
        let exported = Payload(.exportKey, result: ExportedKey(ciphertext: [1], signature: [2], rules: [3]))
        let injected = Payload(.injectKey, request: InjectKeyRequest(ciphertext: [1], signature: [2], rules: [3]))
        let key = joined(counted([1]), counted([2]))
        try expect(reply: exported, [13], key, present, counted([3]))
        try expect(request: injected, [14], key, present, counted([3]))
    }

    // MARK: The format

    private func joined(_ parts: [UInt8]...) -> [UInt8] { Array(parts.joined()) }
    private func number(_ value: UInt8) -> [UInt8] { [value, 0, 0, 0] }
    private func text(_ value: String) -> [UInt8] { counted(Array(value.utf8)) }

    /// Bytes, or the fields of a nested struct, after their length.
    private func counted(_ parts: [UInt8]...) -> [UInt8] {
        let bytes = Array(parts.joined())
        return number(UInt8(bytes.count)) + bytes
    }

    private func expect(request: Payload, secrets: Int = 0, _ parts: [UInt8]...) throws {
        let head = joined([3], number(1), number(0), number(2), text("r"))
        try expect(.request(Self.head, request), is: head + parts.joined(), secrets: secrets)
    }

    private func expect(reply: Payload, secrets: Int = 0, _ parts: [UInt8]...) throws {
        let head = joined([5], number(1), number(0))
        try expect(.reply(identifier: 1, reply), is: head + parts.joined(), secrets: secrets)
    }

    private func expect(_ message: Message, is bytes: [UInt8], secrets: Int) throws {
        #expect(try message.encoded(secretCount: secrets) == bytes)
        let read = try #require(try Message(plain: bytes, secretCount: secrets).read())
        #expect(try read.encoded(secretCount: secrets) == bytes)
    }
}

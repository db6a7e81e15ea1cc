// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Protocol
import Quorum
import Testing
import TextFormats

@testable import EnclaveCore

@Suite("loading of a forwarded key")
struct InjectKeyTests {
    private static let signature: StaticString = "signature"
    private static let ciphertext: StaticString = "encrypted_quorum_key"

    @Test("a forwarded key works like one restored from shares")
    func taken() throws {
        let waiting = try WaitingEnclave()
        let before = waiting.enclave.appearance
        try waiting.expectReady()
        let rebuilt = try waiting.quorum.scene()
        try rebuilt.provision(2)
        let (info, other) = (waiting.enclave.enclave.info(), rebuilt.enclave.enclave.info())
        #expect(
            info.history.map(\.phase) == [
                .waitingForBootInstruction, .waitingForForwardedKey, .quorumKeyProvisioned, .applicationReady,
            ])
        #expect(info.quorum?.keyCheck == other.quorum?.keyCheck)
        #expect(info.quorum?.keyCheck == (try Samples.hex("1e99dec1c8ec2778")))
        #expect(info.quorum?.publicKey == waiting.quorum.key.publicKey.bytes)
        #expect(info.quorum?.sharesReceived == 0)
        #expect(try waiting.enclave.derived() == rebuilt.enclave.derived())
        // The manifest with its approvals, the live key and the registers remain.
        #expect(waiting.enclave.appearance.manifest == before.manifest)
        #expect(waiting.enclave.appearance.keys == [nil, before.keys[1]])
        #expect(waiting.enclave.appearance.registers == before.registers)
    }

    @Test("rules that this build cannot read do not stop the key; their version holds, and the cause is named")
    func unreadableRules() throws {
        let waiting = try WaitingEnclave()
        let (key, document) = (try waiting.forwarded(), #"{"format":"renclave/rules/v1","later":1}"#)
        let floor = RulesFloor(version: 7, hash: SHA256.digest(Array(document.utf8)))
        func request(_ document: String) throws -> InjectKeyRequest {
            let rules = JSONValue.fields([
                "version": .number(7), "hash": .hex(floor.hash), "document": .string(document),
                "signature": .hex(try waiting.quorum.key.sign(floor.message(for: waiting.setupKey))),
            ])
            return InjectKeyRequest(ciphertext: key.ciphertext, signature: key.signature, rules: rules.compact())
        }
        waiting.expect(.badSignature, "rules", try request("{}"))
        try waiting.expectReady(request(document))
        #expect(
            waiting.enclave.enclave.info().rules
                == RulesStatus(
                    signs: .nothing, lowestVersion: 7, version: nil, validUntil: nil,
                    problem: #"This build cannot read version 7 of the rules. The field "later" is unknown."#))
    }

    @Test("a signature of another ciphertext is refused", arguments: [true, false])
    func swapped(otherSignature: Bool) throws {
        let waiting = try WaitingEnclave()
        let (one, two) = (try waiting.forwarded(), try waiting.forwarded())
        #expect(one.ciphertext != two.ciphertext)
        waiting.expect(
            .badSignature, Self.signature,
            InjectKeyRequest(
                ciphertext: (otherSignature ? one : two).ciphertext, signature: (otherSignature ? two : one).signature))
        try waiting.expectReady(one)
    }

    @Test("a ciphertext or signature of the wrong length is refused")
    func lengths() throws {
        let waiting = try WaitingEnclave()
        let good = try waiting.forwarded()
        let whole = good.ciphertext
        for ciphertext in [[whole[0]], whole.dropLast(), Array(whole.dropFirst()), whole + [0]] as [[UInt8]] {
            waiting.expect(
                .badSignature, Self.signature, InjectKeyRequest(ciphertext: ciphertext, signature: good.signature))
        }
        let other = [UInt8](repeating: 0, count: 64)
        for signature in [[0], good.signature.dropLast(), good.signature + [0], other] as [[UInt8]] {
            waiting.expect(
                .badSignature, Self.signature, InjectKeyRequest(ciphertext: good.ciphertext, signature: signature))
        }
        try waiting.expectReady(good)
    }

    @Test("a changed bit anywhere makes the signature invalid")
    func bitFlips() throws {
        let waiting = try WaitingEnclave()
        let good = try waiting.forwarded()
        for bit in stride(from: 0, to: good.ciphertext.count * 8, by: 11) {
            var ciphertext = good.ciphertext
            ciphertext[bit / 8] ^= 1 << UInt8(bit % 8)
            waiting.expect(
                .badSignature, Self.signature, InjectKeyRequest(ciphertext: ciphertext, signature: good.signature),
                "bit \(bit)")
        }
        for bit in stride(from: 0, to: good.signature.count * 8, by: 5) {
            var signature = good.signature
            signature[bit / 8] ^= 1 << UInt8(bit % 8)
            waiting.expect(
                .badSignature, Self.signature, InjectKeyRequest(ciphertext: good.ciphertext, signature: signature),
                "bit \(bit)")
        }
        try waiting.expectReady(good)
    }

    @Test("a ciphertext that was changed before it was signed cannot be decrypted")
    func signedBitFlips() throws {
        let waiting = try WaitingEnclave()
        let good = try waiting.forwarded().ciphertext
        for bit in stride(from: 0, to: good.count * 8, by: 31) {
            var ciphertext = good
            ciphertext[bit / 8] ^= 1 << UInt8(bit % 8)
            waiting.expect(.badCiphertext, Self.ciphertext, try waiting.signed(ciphertext), "bit \(bit)")
        }
    }

    @Test("another quorum's key is refused, even if that quorum signed it")
    func otherQuorum() throws {
        let waiting = try WaitingEnclave()
        let other = try WaitingEnclave(
            waiting.enclave, quorum: try KnownQuorum(seed: String(repeating: "44", count: 32)))
        let theirs = try other.forwarded([UInt8](repeating: 0x44, count: 32))
        let back = try WaitingEnclave(waiting.enclave)
        back.expect(.badSignature, Self.signature, theirs)
        let sealedToUs = try other.forwarded([UInt8](repeating: 0x44, count: 32), to: back.setupKey)
        back.expect(.badSignature, Self.signature, sealedToUs)
        try back.expectReady()
    }

    @Test("invalid data is refused, even if the quorum key signed it")
    func signedRubbish() throws {
        let waiting = try WaitingEnclave()
        let good = try waiting.forwarded().ciphertext
        for ciphertext in [
            [0], Array("rubbish".utf8), [UInt8](repeating: 4, count: 129), good.dropLast(), good + [0],
            [UInt8](repeating: 0, count: 1024), [UInt8](repeating: 0, count: 1025), [UInt8](repeating: 0, count: 5000),
        ] as [[UInt8]] {
            waiting.expect(.badCiphertext, Self.ciphertext, try waiting.signed(ciphertext))
        }
        try waiting.expectReady()
    }

    @Test("a ciphertext for another key than the setup key, such as the live key, cannot be decrypted")
    func otherKey() throws {
        let waiting = try WaitingEnclave()
        let liveKey = try #require(waiting.enclave.appearance.keys[1])
        for key in [
            try Member("another").key.publicKey, try QuorumPublicKey(liveKey), waiting.quorum.key.publicKey,
        ] {
            waiting.expect(.badCiphertext, Self.ciphertext, try waiting.forwarded(to: key))
        }
    }

    @Test("a forwarded seed must have 32 bytes", arguments: [0, 1, 31, 33, 64])
    func seedLength(count: Int) throws {
        let waiting = try WaitingEnclave()
        waiting.expect(
            .badCiphertext, Self.ciphertext, try waiting.forwarded([UInt8](repeating: 7, count: count)))
    }

    @Test("another key than the manifest's is refused, even if the manifest's key signed it")
    func otherSeed() throws {
        let waiting = try WaitingEnclave()
        waiting.expect(.keyMismatch, Self.ciphertext, try waiting.forwarded([UInt8](repeating: 7, count: 32)))
        try waiting.expectReady()
    }

    @Test(
        "a key is refused before a manifest is loaded; once it is loaded, only the same request is answered")
    func wrongState() throws {
        let waiting = try WaitingEnclave()
        let (first, second) = (try waiting.forwarded(), try waiting.forwarded())
        let fresh = try TestEnclave()
        fresh.expect(EnclaveError(wrongState: .waitingForBootInstruction, allowed: [.waitingForForwardedKey])) {
            try fresh.enclave.injectKey(first)
        }
        try waiting.expectReady(first)
        let before = waiting.enclave.appearance
        #expect(try waiting.enclave.enclave.injectKey(first) == InjectKeyResult(phase: .applicationReady))
        #expect(waiting.enclave.appearance == before)
        for request in [
            second, InjectKeyRequest(ciphertext: first.ciphertext, signature: second.signature),
            InjectKeyRequest(ciphertext: second.ciphertext, signature: first.signature),
        ] {
            waiting.enclave.expect(
                EnclaveError(wrongState: .applicationReady, allowed: [.waitingForForwardedKey])
            ) { try waiting.enclave.enclave.injectKey(request) }
        }
    }

    @Test("an enclave that waits for shares refuses a forwarded key")
    func waitingForShares() throws {
        let scene = try KnownQuorum().scene()
        let waiting = try WaitingEnclave()
        let request = try waiting.forwarded(to: scene.setupKey)
        scene.enclave.expect(
            EnclaveError(wrongState: .waitingForQuorumShards, allowed: [.waitingForForwardedKey])
        ) { try scene.enclave.enclave.injectKey(request) }
    }

    @Test("a recorded request is useless after a restart or a change of the manifest")
    func replayed() throws {
        let waiting = try WaitingEnclave()
        let recorded = try waiting.forwarded()
        try waiting.expectReady(recorded)
        let again = try WaitingEnclave()
        again.expect(.badCiphertext, Self.ciphertext, recorded)
        // The manifest is replaced and restored, and its key is new.
        let ours = try again.forwarded()
        _ = try WaitingEnclave(again.enclave, quorum: try again.quorum.changed { $0.namespaceNonce = 8 })
        let back = try WaitingEnclave(again.enclave)
        back.expect(.badCiphertext, Self.ciphertext, ours)
        try back.expectReady()
    }

    @Test("if the same request arrives several times at once, the key is loaded once and all are answered")
    func concurrent() async throws {
        let waiting = try WaitingEnclave()
        let request = try waiting.forwarded()
        let outcomes = await withTaskGroup(of: Result<InjectKeyResult, any Error>.self) { group in
            for _ in 0..<4 { group.addTask { Result { try waiting.enclave.enclave.injectKey(request) } } }
            return await group.reduce(into: []) { $0.append($1) }
        }
        for outcome in outcomes { #expect(try outcome.get().phase == .applicationReady) }
        #expect(
            waiting.enclave.enclave.info().history.map(\.phase).suffix(2) == [.quorumKeyProvisioned, .applicationReady])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Primitives
import Protocol
import Quorum
import SecretMemory
import Testing
import TextFormats

@testable import EnclaveCore

extension Peer {
    /// Injects shares; plain ones are the frame's secrets.
    func inject(
        _ shares: [(alias: String, bytes: [UInt8])], nonce: UInt32 = 7
    ) throws -> InjectSharesResult {
        try call(
            .injectShares,
            .init(
                namespaceName: "namespace", namespaceNonce: nonce,
                shares: shares.map { .init(memberAlias: $0.alias, plain: SecretField(count: $0.bytes.count)) }),
            secrets: shares.flatMap(\.bytes)
        )
    }

    /// Injects encrypted shares.
    func inject(sealed shares: [InjectSharesRequest.OfferedShare]) throws -> InjectSharesResult {
        try call(.injectShares, .init(namespaceName: "namespace", namespaceNonce: 7, shares: shares))
    }
}

@Suite("the ceremony over a connection")
struct CeremonyConnectionTests {
    @Test("255 members can get shares and complete the key with all of them in one call")
    func largest() throws {
        let enclave = try TestEnclave()
        let peer = try Peer.greeted(enclave)
        var draft = try GenesisDraft(255, of: 255)
        draft.manifestMembers = try Member.all("approver", 255).map {
            MemberRecord(alias: $0.alias + String(repeating: "x", count: 50), publicKey: $0.key.publicKey.bytes)
        }
        draft.manifestThreshold = 255
        let answer = try peer.call(.genesisBoot, draft.request)
        #expect(answer.encryptedShares.count == 255)
        #expect(try peer.call(.genesisAnswer) == answer)
        let held = try peer.call(.manifest)
        #expect(held.manifestEnvelope == answer.manifestEnvelope)
        let members = try Member.all("holder", 255)
        let shares = try zip(members, answer.encryptedShares).map { ($0.alias, try $0.open($1.ciphertext)) }
        let result = try peer.inject(shares)
        #expect(result.phase == .applicationReady)
        #expect(result.sharesReceived == 255)
        #expect(result.quorumPublicKey == answer.quorumPublicKey)

        // Repeat this on another enclave with encrypted shares.
        let fresh = try Peer.greeted(try TestEnclave())
        let boot = BootStandardRequest(manifestEnvelope: held.manifestEnvelope, commitments: held.commitments)
        let booted = try fresh.call(.bootStandard, boot)
        let setupKey = try QuorumPublicKey(booted.ephemeralKey)
        let sealedShares = try shares.map { alias, share in
            InjectSharesRequest.OfferedShare(memberAlias: alias, sealed: try sealed(share, to: setupKey), approval: nil)
        }
        let again = try fresh.inject(sealed: sealedShares)
        #expect(again.phase == .applicationReady)
        #expect(again.quorumPublicKey == answer.quorumPublicKey)
    }

    @Test("a call has 1 to 255 shares, each with a length within the limits")
    func limits() throws {
        let enclave = try TestEnclave()
        let peer = try Peer.greeted(enclave)
        _ = try peer.call(.genesisBoot, try GenesisDraft().request)
        let before = enclave.appearance
        let one = ("holder1", [UInt8](repeating: 1, count: 33))
        func refused(_ index: Int, _ field: StaticString) -> EnclaveError {
            EnclaveError(.outOfRange, field: "shares", index: index, field)
        }
        for shares in [[], Array(repeating: one, count: 256)] {
            #expect(throws: EnclaveError(.outOfRange, field: "shares")) { try peer.inject(shares) }
        }
        #expect(throws: refused(1, "decrypted_share")) { try peer.inject([one, ("holder1", [])]) }
        let long = [UInt8](repeating: 1, count: 1025)
        #expect(throws: refused(0, "decrypted_share")) { try peer.inject([("holder1", long)]) }
        for sealed in [[], long] {
            #expect(throws: refused(0, "sealed_share")) {
                try peer.inject(sealed: [.init(memberAlias: "holder1", sealed: sealed, approval: nil)])
            }
        }
        #expect(enclave.appearance == before)
        // Shares at the limits are checked.
        let result = try peer.inject(Array(repeating: one, count: 255))
        #expect(result.judgements == Array(repeating: .init(memberAlias: "holder1", flaw: .badShare), count: 255))
    }

    @Test("a refused call gets the reason, and none of its shares is kept")
    func refusedCalls() throws {
        let enclave = try TestEnclave()
        let peer = try Peer.greeted(enclave)
        let share = ("holder1", [UInt8](repeating: 1, count: 33))
        #expect(throws: EnclaveError(wrongState: .waitingForBootInstruction, allowed: [.waitingForQuorumShards])) {
            try peer.inject([share])
        }
        _ = try peer.call(.genesisBoot, try GenesisDraft().request)
        #expect(throws: EnclaveError(.namespaceMismatch, field: "namespace_nonce")) {
            try peer.inject([share], nonce: 8)
        }
        #expect(enclave.enclave.info().quorum?.sharesReceived == 0)
    }

    @Test("a genesis request that arrives after its deadline does nothing")
    func late() throws {
        let enclave = try TestEnclave()
        let peer = try Peer.greeted(enclave)
        let head = RequestHead(identifier: 1, deadlineMilliseconds: 0, requestIdentifier: "late")
        try peer.send(
            Peer.frame(try Message.request(head, Payload(.genesisBoot, request: try GenesisDraft().request)).encoded()))
        #expect(try peer.next() == peer.refusal(1, .deadlineExceeded))
        #expect(enclave.phase == .waitingForBootInstruction)
    }
}

@Suite("the enclave's log of a ceremony")
struct CeremonyLogTests {
    /// The forms in which parts of a secret could appear in a text.
    private func traces(of secret: [UInt8]) -> [String] {
        var traces: [String] = []
        for start in 0...max(0, secret.count - 8) {
            let part = Array(secret[start..<min(start + 8, secret.count)])
            traces.append(Hex.encode(part))
            traces.append(Hex.encode(part).uppercased())
            traces.append(part.map { "\($0)" }.joined(separator: ", "))
            traces.append(part.map { "\($0)" }.joined(separator: ","))
        }
        // Base64 with an offset of 0, 1 or 2 bytes covers all alignments, from some character on.
        for start in 0..<min(3, secret.count) {
            let text = Data(secret[start...]).base64EncodedString()
            traces.append(String(text.prefix(16)))
        }
        return traces
    }

    private func traces(of text: String) -> [String] {
        let words = text.split { $0 == " " || $0 == "\u{3000}" }.map(String.init)
        return traces(of: Array(text.utf8)) + zip(words, words.dropFirst()).map { "\($0) \($1)" }
    }

    private func expectSteps(in log: String) {
        for told in [
            "the quorum key was created", "bad_share=", "bad_approval=", "unknown_member=", "holder2",
            "shares were checked", "ApplicationReady", "injectShares", "deriveSeed", "validateSeed", "namespace_nonce",
            "request-1001",
        ] {
            #expect(log.contains(told), "\(told) in \(log)")
        }
    }

    @Test("the most verbose log has the steps of the ceremony and no secret")
    func canary() throws {
        let enclave = try TestEnclave()
        let peer = try Peer.greeted(enclave)
        var secrets: [String] = []

        // A genesis, and valid and invalid shares.
        let answer = try peer.call(.genesisBoot, try GenesisDraft(3, of: 5).request)
        let members = try Member.all("holder", 5)
        let shares = try zip(members, answer.encryptedShares).map { try $0.open($1.ciphertext) }
        secrets += shares.flatMap { traces(of: Array($0.dropFirst())) }
        var wrong = shares[4]
        wrong[9] ^= 1
        _ = try peer.inject([("holder5", wrong), ("nobody", shares[3]), ("holder2", shares[0]), ("holder1", shares[0])])
        #expect(throws: EnclaveError.self) { try peer.inject([("holder1", shares[0])], nonce: 9) }
        let sealedShare = try sealed(shares[1], to: try QuorumPublicKey(answer.ephemeralKey))
        _ = try peer.inject(sealed: [
            .init(memberAlias: "holder2", sealed: sealedShare, approval: [1, 2, 3]),
            .init(memberAlias: "holder2", sealed: sealedShare, approval: nil),
        ])
        #expect(try peer.inject([("holder3", shares[2])]).phase == .applicationReady)
        var collection = try ShareCollection(capacity: 3, shareBytes: 33)
        for share in shares.prefix(3) { try collection.append(share.span) }
        let seed = try collection.combined(memory: .guarded)
        secrets += traces(of: seed.copied())

        // Seeds of every kind, and the validation of a phrase.
        let passphrase = "canary passphrase of nobody"
        secrets += traces(of: passphrase)
        let field = SecretField(count: passphrase.utf8.count)
        for request in [
            Payload(.generateSeed, request: .init(strength: .bits256, language: .english, passphrase: field)),
            Payload(
                .deriveSeed,
                request: .init(
                    seedType: "wallet", seedData: "0", strength: .bits256, language: .japanese, passphrase: field)),
        ] {
            let (answer, made) = try peer.answer(to: request, secrets: Array(passphrase.utf8))
            let result = try answer.result(of: .generateSeed)
            let seed = try #require(result.seed)
            let phrase = String(decoding: made[result.phrase.range], as: UTF8.self)
            secrets += traces(of: phrase) + traces(of: Array(made[result.entropy.range]))
            secrets += traces(of: Array(made[seed.range]))
            _ = try peer.call(
                .validateSeed, .init(phrase: SecretField(count: result.phrase.count), language: nil),
                secrets: Array(made[result.phrase.range]))
        }
        #expect(throws: EnclaveError(.noGenesis)) { try peer.call(.genesisAnswer) }
        #expect(throws: EnclaveError.self) { try peer.call(.bootStandard, try KnownQuorum().boot()) }

        let log = peer.log.joined(separator: "\n")
        for secret in secrets where log.contains(secret) { Issue.record("the log has \(secret)") }
        // The search finds existing text, and the log reports what happened.
        #expect(secrets.count > 1000)
        expectSteps(in: log)
        #expect(traces(of: shares[0]).contains { "a line with \(Hex.encode(shares[0])) in it".contains($0) })
    }

    @Test("a broken invariant is logged as critical, and an ordinary refusal is not")
    func brokenInvariant() throws {
        let wrong = (1...3).map { (x: UInt8) in [x] + SHA256.digest([x]) }
        let others = try KnownQuorum().commitments(to: wrong).decoded()
        let enclave = try TestEnclave()
        let peer = try Peer.greeted(enclave)
        #expect(throws: EnclaveError(wrongState: .waitingForBootInstruction, allowed: [.waitingForQuorumShards])) {
            try peer.inject([("holder1", wrong[0])])
        }
        #expect(!peer.log.contains { $0.hasPrefix("critical") })
        _ = try HeldGenesis(on: enclave)
        try enclave.enclave.change(for: .info) { _ in
            Enclave.Change(value: ()) { state, _ in state.holdings.manifest?.commitments = others }
        }
        #expect(throws: EnclaveError(.internalFailure)) {
            try peer.inject([("holder1", wrong[0]), ("holder2", wrong[1])])
        }
        #expect(peer.log.filter { $0.hasPrefix("critical refused") }.count == 1)
    }

    @Test("no answer of a ceremony contains a secret")
    func answers() throws {
        let genesis = try HeldGenesis(2, of: 3)
        let enclave = genesis.scene.enclave.enclave
        let answers = [
            Payload(.genesisBoot, result: genesis.answer), Payload(.genesisAnswer, result: try enclave.genesisAnswer()),
            Payload(.injectShares, result: try genesis.scene.inject([try genesis.scene.plain(0)])),
            Payload(.injectShares, result: try genesis.scene.inject([try genesis.scene.plain(1)])),
            Payload(.manifest, result: try enclave.heldManifest()), Payload(.info, result: enclave.info()),
        ]
        var collection = try ShareCollection(capacity: 2, shareBytes: 33)
        for share in genesis.scene.shares.prefix(2) { try collection.append(share.span) }
        let seed = try collection.combined(memory: .guarded)
        let secrets = genesis.scene.shares.map { Array($0.dropFirst()) } + [seed.copied()]
        for answer in answers {
            let bytes = try Message.reply(identifier: 1, answer).encoded()
            for secret in secrets {
                for start in 0...(secret.count - 8) {
                    let part = Array(secret[start..<(start + 8)])
                    #expect(bytes.firstRange(of: part) == nil)
                    #expect(bytes.firstRange(of: Array(Hex.encode(part).utf8)) == nil)
                }
            }
        }
    }
}

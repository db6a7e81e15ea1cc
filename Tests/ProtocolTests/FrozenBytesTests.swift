// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessKit
import Testing

@testable import Protocol

@Suite("bytes on the socket")
struct FrozenBytesTests {
    // The layout of the greetings must never change, because they let different versions recognise each other.

    @Test("the greeting keeps its bytes")
    func hello() throws {
        let bytes: [UInt8] = [
            0, 0, 0, 13, 9, 0, 0, 0,
            1, 0x52, 0x4E, 0x43, 0x4C, 3, 0, 4, 1,
        ]
        #expect(try Message.hello(Hello(spoken: 3...0x0104)).frame() == bytes)
        #expect(try Message(plain: Array(bytes.dropFirst(8)), secretCount: 0) == .hello(Hello(spoken: 3...0x0104)))
    }

    @Test("the answer to the greeting keeps its bytes")
    func welcome() throws {
        let welcome = Welcome(version: 2, spoken: 1...2, product: "0.1.0", frameLimit: 0x0011_0000)
        let bytes: [UInt8] =
            [0, 0, 0, 24, 20, 0, 0, 0, 2, 2, 0, 1, 0, 2, 0, 5, 0, 0, 0] + Array("0.1.0".utf8) + [0, 0, 0x11, 0]
        #expect(try Message.welcome(welcome).frame() == bytes)
        #expect(try Message(plain: Array(bytes.dropFirst(8)), secretCount: 0) == .welcome(welcome))
    }

    @Test("without a common version, the answer has version 0")
    func noVersion() {
        #expect(Welcome(version: nil, spoken: 1...2, product: "", frameLimit: 0).version == 0)
    }

    @Test("a greeting of another protocol or with an invalid range offers no versions")
    func spoken() throws {
        #expect(Hello(spoken: 1...2).spoken == 1...2)
        let encoded = try Message.hello(Hello(spoken: 1...2)).encoded()
        for (place, value) in [(1, 0x53), (5, 3)] as [(Int, UInt8)] {
            var changed = encoded
            changed[place] = value
            guard case .hello(let hello) = try Message(plain: changed, secretCount: 0) else {
                Issue.record("not a greeting")
                continue
            }
            #expect(hello.spoken == nil)
        }
    }

    @Test("a refusal keeps its bytes")
    func refusal() throws {
        let error = EnclaveError(wrongState: .genesisBooted, allowed: [.applicationReady])
        let bytes: [UInt8] =
            [5, 1, 0, 0, 0, 0, 0, 0, 0, 0, 3, 0, 1, 13, 0, 0, 0] + Array("GenesisBooted".utf8)
            + [1, 0, 0, 0, 16, 0, 0, 0] + Array("ApplicationReady".utf8)
        #expect(try Message.reply(identifier: 1, Payload(refusal: error)).encoded() == bytes)
    }

    @Test("tags and reasons keep their numbers")
    func numbers() {
        #expect(Operations.all.map(\.tag) == Array(1...26))
        #expect(
            Operations.all.map(\.resultTag) == [1, 2, 2, 4, 5, 5] + Array(7...17) + [17, 19, 20, 17, 9, 9, 17, 25, 17])
        #expect(
            Operations.all.map(\.name) == [
                "info", "generateSeed", "deriveSeed", "validateSeed", "genesisBoot", "genesisAnswer", "injectShares",
                "bootStandard", "manifest", "shareManifest", "generateAttestation", "exportChallenge", "exportKey",
                "injectKey", "sealSeed", "changeMembers", "wallet", "loadRules", "rules", "entries", "head", "members",
                "learnMembers", "run", "batch", "machine",
            ])
        #expect(EnclaveError.Code.allCases.map(\.rawValue) == Array(1...50))
        #expect(
            EnclaveError.Code.allCases.map { "\($0)" } == [
                "unknownOperation", "malformedMessage", "wrongState", "outOfRange", "tooLarge", "busy",
                "entropyFailed", "outOfSecureMemory", "deadlineExceeded", "internalFailure", "badPublicKey",
                "duplicateMember", "namespaceMismatch", "badManifest", "pivotMismatch", "measurementMismatch",
                "notEnoughApprovals", "badCommitments", "manifestNotApproved", "sharesHeld", "manifestFixed",
                "noManifest", "noGenesis", "sealedSeedRequired", "manifestMismatch", "lowerNonce", "otherQuorumKey",
                "otherNamespace", "otherManifestSet", "shareSetChanged", "badAttestation", "untrustedAttestation",
                "expiredAttestation", "staleAttestation", "badNonce", "notASetupDocument", "debugEnclave",
                "badSignature", "badCiphertext", "keyMismatch", "badBody", "unknownApprover", "badApproval",
                "badApprovalTime", "unlistedMachine", "removedMachine", "otherLevel", "ownMachine", "stateOfOtherKey",
                "stateUnwritable",
            ])
    }

    @Test("plain shares follow the message, in the order of the request")
    func shares() throws {
        let head = RequestHead(identifier: 1, deadlineMilliseconds: 2, requestIdentifier: "r")
        let request = InjectSharesRequest(
            namespaceName: "n",
            namespaceNonce: 3,
            shares: [
                .init(memberAlias: "a", plain: SecretField(count: 33)),
                .init(memberAlias: "b", sealed: [9, 8], approval: nil),
                .init(memberAlias: "c", plain: SecretField(count: 5)),
            ]
        )
        let bytes: [UInt8] =
            [3, 1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0x72, 7]
            + [1, 0, 0, 0, 0x6E, 3, 0, 0, 0, 3, 0, 0, 0]
            + [14, 0, 0, 0, 1, 0, 0, 0, 0x61, 1, 0, 0, 0, 0, 33, 0, 0, 0]
            + [13, 0, 0, 0, 1, 0, 0, 0, 0x62, 0, 1, 2, 0, 0, 0, 9, 8]
            + [14, 0, 0, 0, 1, 0, 0, 0, 0x63, 1, 33, 0, 0, 0, 5, 0, 0, 0]
        let message = Message.request(head, Payload(.injectShares, request: request))
        #expect(try message.encoded(secretCount: 38) == bytes)
        let decoded = try Message(plain: bytes, secretCount: 38)
        guard case .request(_, let payload) = decoded else {
            Issue.record("not a request")
            return
        }
        let read = try payload.request(of: .injectShares)
        #expect(read.shares.map { $0.plain?.range } == [0..<33, nil, 33..<38])
        #expect(throws: FrameError.malformed) { try Message(plain: bytes, secretCount: 37).read() }
    }
}

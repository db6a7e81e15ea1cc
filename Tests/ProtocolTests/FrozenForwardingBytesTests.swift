// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ProcessKit
import Testing

@testable import Protocol

@Suite("bytes of attestation and key forwarding on the socket")
struct FrozenForwardingBytesTests {
    /// The beginning of each request with identifier 1, deadline 2 and name `r`.
    private static let head: [UInt8] = [3, 1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 1, 0, 0, 0, 0x72]
    /// The beginning of each reply to identifier 1.
    private static let reply: [UInt8] = [5, 1, 0, 0, 0, 0, 0, 0, 0]

    private static let commitments = CommitmentsText(json: [0x7B, 0x7D])

    private static let requests: [(Payload, [UInt8])] = [
        (
            Payload(.shareManifest, request: ShareManifestRequest(manifestEnvelope: [0x7B, 0x7D], commitments: nil)),
            [10, 2, 0, 0, 0, 0x7B, 0x7D]
        ),
        (
            Payload(
                .shareManifest,
                request: ShareManifestRequest(manifestEnvelope: [], commitments: commitments, expectedKey: [1, 2])),
            [10, 0, 0, 0, 0, 1, 6, 0, 0, 0, 2, 0, 0, 0, 0x7B, 0x7D, 1, 2, 0, 0, 0, 1, 2]
        ),
        (
            Payload(.generateAttestation, request: AttestationRequest(manifestHash: nil, registers: [], nonce: nil)),
            [11, 0, 0, 0, 0, 0]
        ),
        (
            Payload(
                .generateAttestation,
                request: AttestationRequest(manifestHash: [1, 2], registers: [[], [3], [], [4, 5]], nonce: [])),
            [11, 1, 2, 0, 0, 0, 1, 2, 4, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 3, 0, 0, 0, 0, 2, 0, 0, 0, 4, 5]
                + [1, 0, 0, 0, 0]
        ),
        (Payload(.exportChallenge, request: NoFields()), [12]),
        (
            Payload(.exportKey, request: ExportKeyRequest(manifestEnvelope: [0x7B], document: [1, 2])),
            [13, 1, 0, 0, 0, 0x7B, 2, 0, 0, 0, 1, 2]
        ),
        (
            Payload(.injectKey, request: InjectKeyRequest(ciphertext: [1], signature: [2, 3])),
            [14, 1, 0, 0, 0, 1, 2, 0, 0, 0, 2, 3]
        ),
    ]

    @Test("each request keeps its bytes")
    func request() throws {
        let head = RequestHead(identifier: 1, deadlineMilliseconds: 2, requestIdentifier: "r")
        for (payload, bytes) in Self.requests {
            let message = Message.request(head, payload)
            #expect(try message.encoded() == Self.head + bytes)
            #expect(try Message(plain: Self.head + bytes, secretCount: 0).read() == message)
        }
    }

    private static let replies: [(Payload, [UInt8])] = [
        (
            Payload(.shareManifest, result: ShareManifestResult(manifestHash: [1], ephemeralKey: [2, 3])),
            [10, 1, 0, 0, 0, 1, 2, 0, 0, 0, 2, 3]
        ),
        (
            Payload(.generateAttestation, result: AttestationResult(document: [0xD2, 0x84])),
            [11, 2, 0, 0, 0, 0xD2, 0x84]
        ),
        (
            Payload(.exportChallenge, result: ExportChallenge(nonce: [1, 2], expiresAt: 0x0102_0304_0506)),
            [12, 2, 0, 0, 0, 1, 2, 6, 5, 4, 3, 2, 1, 0, 0]
        ),
        (
            Payload(.exportKey, result: ExportedKey(ciphertext: [1], signature: [2, 3])),
            [13, 1, 0, 0, 0, 1, 2, 0, 0, 0, 2, 3]
        ),
        (
            Payload(.injectKey, result: InjectKeyResult(phase: .applicationReady)),
            [14, 16, 0, 0, 0] + Array("ApplicationReady".utf8)
        ),
    ]

    @Test("each reply keeps its bytes")
    func replyBytes() throws {
        for (payload, bytes) in Self.replies {
            let message = Message.reply(identifier: 1, payload)
            #expect(try message.encoded() == Self.reply + bytes)
            #expect(try Message(plain: Self.reply + bytes, secretCount: 0).read() == message)
        }
    }

    @Test("the refusal to replace a manifest names the current state, and no others")
    func refusal() throws {
        let error = EnclaveError(.manifestFixed, state: .waitingForForwardedKey)
        let bytes: [UInt8] =
            [0, 21, 0, 1, 22, 0, 0, 0] + Array("WaitingForForwardedKey".utf8) + [0, 0, 0, 0]
        #expect(try Message.reply(identifier: 1, Payload(refusal: error)).encoded() == Self.reply + bytes)
        #expect(error.allowedStates.isEmpty)
        #expect(error.field == nil)
    }

    @Test("each reason is encoded as its number", arguments: EnclaveError.Code.allCases)
    func reason(reason: EnclaveError.Code) throws {
        let message = Message.reply(identifier: 1, Payload(refusal: EnclaveError(reason)))
        let bytes = Self.reply + [0, reason.rawValue, 0, 0, 0, 0, 0, 0]
        #expect(try message.encoded() == bytes)
        #expect(try Message(plain: bytes, secretCount: 0).read() == message)
    }

    @Test("unknown reasons are refused", arguments: [0, 51, 255] as [UInt8])
    func unknownReason(byte: UInt8) {
        let bytes = Self.reply + [0, byte, 0, 0, 0, 0, 0, 0]
        #expect(throws: FrameError.malformed) { try Message(plain: bytes, secretCount: 0).read() }
    }
}

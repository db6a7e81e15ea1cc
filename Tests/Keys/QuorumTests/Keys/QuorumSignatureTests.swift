// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats
import VectorKit

@testable import Quorum

/// QuorumOS's signatures: some to reproduce, some to accept or refuse.
struct SignatureVectors: Decodable {
    struct Signing: Decodable, Sendable, CustomTestStringConvertible {
        let master_seed: String
        let message: String
        let signature: String

        var testDescription: String { "message \(message)" }
    }

    struct Checking: Decodable, Sendable, CustomTestStringConvertible {
        let name: String
        let public_key: String
        let message: String
        let signature: String
        let valid: Bool

        var testDescription: String { name }

        /// The expected error; the published file only says that the signature is invalid.
        var error: QuorumError? {
            switch name {
            case "other message", "other key", "halves of the public key swapped": .wrongSignature
            case "DER instead of r||s", "63 bytes", "65 bytes", "r = 0", "s = n": .malformedSignature
            default: nil
            }
        }
    }

    let sign: [Signing]
    let verify: [Checking]

    static func read() throws -> SignatureVectors {
        try Vectors.decodeOwn(SignatureVectors.self, from: "qos/signatures.json")
    }
}

@Suite("signatures of quorum keys")
struct QuorumSignatureTests {
    @Test("there are five published signatures to create and ten to check")
    func count() throws {
        let vectors = try SignatureVectors.read()
        #expect(vectors.sign.count == 5)
        #expect(vectors.verify.count == 10)
        #expect(vectors.verify.allSatisfy { $0.valid == ($0.error == nil) })
    }

    @Test("signing gives the published signature", arguments: try SignatureVectors.read().sign)
    func made(vector: SignatureVectors.Signing) throws {
        let pair = try KeySamples.pair(hex: vector.master_seed)
        let message = try KeySamples.hex(vector.message)
        let signature = try pair.sign(message)
        #expect(Hex.encode(signature) == vector.signature)
        try pair.publicKey.verify(signature, of: message)
    }

    @Test(
        "each published signature is accepted, or refused with the expected error",
        arguments: try SignatureVectors.read().verify)
    func checked(vector: SignatureVectors.Checking) throws {
        let key = try QuorumPublicKey(try KeySamples.hex(vector.public_key))
        let message = try KeySamples.hex(vector.message)
        let signature = try KeySamples.hex(vector.signature)
        #expect(KeySamples.error { () throws(QuorumError) in try key.verify(signature, of: message) } == vector.error)
    }

    @Test("a signature is valid for its message and invalid for another one", arguments: 0..<16)
    func roundTrip(number: Int) throws {
        let pair = try KeySamples.pair(numbered: number)
        let message = KeySamples.bytes(number * 7, numbered: number)
        let signature = try pair.sign(message)
        #expect(signature.count == 64)
        #expect(try pair.sign(message) == signature)
        try pair.publicKey.verify(signature, of: message)
        #expect(throws: QuorumError.wrongSignature) {
            try pair.publicKey.verify(signature, of: message + [0])
        }
    }

    @Test("a signature with any changed byte is refused")
    func changed() throws {
        let pair = try KeySamples.pair()
        let message = Array("abc".utf8)
        let signature = try pair.sign(message)
        for index in signature.indices {
            var changed = signature
            changed[index] ^= 1
            #expect(throws: QuorumError.wrongSignature, "\(index)") {
                try pair.publicKey.verify(changed, of: message)
            }
        }
    }

    @Test("a signature of the wrong length is refused", arguments: [0, 1, 32, 63, 65, 128])
    func length(count: Int) throws {
        let key = try KeySamples.pair().publicKey
        let signature = KeySamples.bytes(count, numbered: 2)
        #expect(throws: QuorumError.malformedSignature) { try key.verify(signature, of: []) }
    }
}

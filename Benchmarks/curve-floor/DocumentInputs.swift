// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Crypto
import EmulatedAttestation
import Glibc

/// Attestation documents, and P-384 signatures. Each document has six of these: its own, one for each certificate below
/// the root, and the root's self-signature.
struct DocumentInputs {
    private struct Signature {
        let key: P384.Signing.PublicKey
        let digest: SHA384Digest
        let signature: P384.Signing.ECDSASignature
    }

    private static let count = 16

    private let key = P384.Signing.PrivateKey()
    private let signatures: [Signature]
    private let documents: [[UInt8]]
    private let verifier: AttestationVerifier

    init() throws {
        signatures = try (0..<Self.count).map { number in
            let key = P384.Signing.PrivateKey()
            let digest = SHA384.hash(data: [UInt8(number)])
            return Signature(key: key.publicKey, digest: digest, signature: try key.signature(for: digest))
        }
        let module = try EmulatedSecurityModule(
            root: .development,
            registers: EmulatedRegisters(executableDigest: Array(repeating: 1, count: 32), policy: [], version: ""),
            now: { Int64(time(nil)) * 1000 }
        )
        documents = try (0..<Self.count).map { number in
            try module.attest(
                userData: Array(repeating: UInt8(number), count: 32), nonce: Array(repeating: 3, count: 32),
                publicKey: Array(repeating: 4, count: 130))
        }
        let root = RootFingerprint(ofCertificate: module.rootCertificate)
        verifier = AttestationVerifier(policy: AttestationPolicy(roots: [root]))
    }

    /// Signs one digest.
    func sign(_ number: Int) throws -> Bool {
        try key.signature(for: signatures[number % signatures.count].digest).rawRepresentation.count == 96
    }

    /// Verifies one signature over a digest.
    func verifySignature(_ number: Int) -> Bool {
        let each = signatures[number % signatures.count]
        return each.key.isValidSignature(each.signature, for: each.digest)
    }

    /// Parses and verifies a document on one thread, as an enclave does before it exports its key.
    func verifyDocument(_ number: Int) throws -> Bool {
        let document = documents[number % documents.count]
        return try verifier.verifyHere(document, at: .documentTime).document.nonce?.count == 32
    }
}

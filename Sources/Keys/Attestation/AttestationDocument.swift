// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The decoded content of an attestation document, NOT VERIFIED. Anyone can write a document with any content.
///
/// ``AttestationVerifier`` decides whether to trust it. Use an unverified document only to display it, or to find out
/// why it was refused.
public struct AttestationDocument: Sendable {
    /// The maximum size of a document in bytes, including its signature.
    public static let maximumByteCount = 16_384

    /// The name of the Nitro Security Module: the instance and the enclave; never empty.
    public let moduleID: String
    /// The hash of the registers: always `SHA384`.
    public let digest: String
    /// When the document was created, in milliseconds since 1970 by the clock of the module's host; never 0.
    public let timestamp: UInt64
    /// The locked registers (PCR) by index, 0 to 31: 1 to 32 of them, each with 32, 48 or 64 bytes. AWS uses 48.
    public let registers: [Int: [UInt8]]
    /// The X.509 certificate of the key that signed it, DER, 1 to 1024 bytes.
    public let certificate: [UInt8]
    /// The certificates that lead to it, root first: 1 to 8, each DER of 1 to 1024 bytes.
    public let certificateBundle: [[UInt8]]
    /// A public key of the enclave, 1 to 1024 bytes in a form that the enclave chooses; `nil` if absent.
    public let publicKey: [UInt8]?
    /// Data that the enclave chooses, at most 1024 bytes; `nil` if absent.
    public let userData: [UInt8]?
    /// The nonce that the verifier sent, at most 1024 bytes; `nil` if absent.
    public let nonce: [UInt8]?

    /// Decodes a document, with or without the CBOR tag of COSE_Sign1.
    ///
    /// Checks the form and all limits, but neither the signature nor the certificates.
    ///
    /// - Parameter bytes: the whole document, COSE_Sign1 in CBOR, at most ``maximumByteCount`` bytes.
    /// - Throws: ``AttestationError/malformed(_:)`` with the malformed part.
    public init(parsing bytes: [UInt8]) throws(AttestationError) {
        self = try SignedDocument(parsing: bytes).document
    }

    /// Decodes the payload of a document.
    init(payload: [UInt8]) throws(AttestationError) {
        let fields = try DocumentFields(payload)
        moduleID = try DocumentFields.required(fields.moduleID, .moduleID)
        digest = try DocumentFields.required(fields.digest, .digest)
        timestamp = try DocumentFields.required(fields.timestamp, .timestamp)
        registers = try DocumentFields.required(fields.registers, .registers)
        certificate = try DocumentFields.required(fields.certificate, .certificate)
        certificateBundle = try DocumentFields.required(fields.certificateBundle, .certificateBundle)
        publicKey = fields.publicKey
        userData = fields.userData
        nonce = fields.nonce
    }
}

extension AttestationDocument: Equatable {
    /// Whether both have the same content, byte for byte.
    public static func == (left: Self, right: Self) -> Bool {
        left.moduleID.utf8.elementsEqual(right.moduleID.utf8) && left.digest.utf8.elementsEqual(right.digest.utf8)
            && left.timestamp == right.timestamp && left.registers == right.registers
            && left.certificate == right.certificate && left.certificateBundle == right.certificateBundle
            && left.publicKey == right.publicKey && left.userData == right.userData && left.nonce == right.nonce
    }
}

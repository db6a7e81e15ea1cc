// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto

/// A document with its signed bytes and signature, which is not verified yet.
struct SignedDocument: Equatable, Sendable {
    /// The decoded content.
    let document: AttestationDocument
    private let message: COSESign1.Message

    /// Decodes a document.
    ///
    /// - Throws: `malformed` with the malformed part.
    init(parsing bytes: [UInt8]) throws(AttestationError) {
        guard bytes.count <= AttestationDocument.maximumByteCount else { throw .malformed(.size) }
        message = try COSESign1.decode(bytes)
        document = try AttestationDocument(payload: message.payload)
    }

    /// Whether the signature over the received payload is by this key.
    func isSigned(by key: P384.Signing.PublicKey) -> Bool {
        guard let signature = try? P384.Signing.ECDSASignature(rawRepresentation: message.signature) else {
            return false
        }
        let signed = COSESign1.signedBytes(payload: message.payload)
        return key.isValidSignature(signature, for: SHA384.hash(data: signed))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a document, a policy file or a root certificate file was refused. No case contains a value from the input.
public enum AttestationError: Error, Equatable, Sendable {
    // MARK: The document

    /// The document does not have the form that a Nitro Security Module produces.
    case malformed(Part)
    /// The signature over the payload is not by the key of the document's certificate.
    case badSignature
    /// The certificates do not lead to a root in the policy, or not as AWS requires.
    case untrusted(Flaw)
    /// A certificate had expired at the time of the check.
    case expired
    /// A certificate was not valid yet at the time of the check.
    case notYetValid

    // MARK: The policy

    /// The document is older than the policy allows.
    case stale
    /// The document was created after the time of the check, by more than the clock tolerance.
    case future
    /// The nonce is missing or not the one in the policy.
    case wrongNonce
    /// The measurements match no accepted set. `register`, 0 to 3, is the first one at which no set matches any more.
    case otherMeasurements(register: Int)

    // MARK: Files

    /// The policy file is invalid.
    case badPolicy
    /// The root certificate file must contain exactly one certificate in PEM or DER.
    case badRootFile

    /// The malformed part of a document.
    public enum Part: Hashable, Sendable, CaseIterable {
        /// The document is too long.
        case size
        /// Not a CBOR array of four values, a value has the wrong type, or extra bytes follow.
        case envelope
        /// Not exactly the algorithm ES384 in its canonical form.
        case protectedHeader
        /// Not an empty map.
        case unprotectedHeader
        /// Not a CBOR map, a key occurs twice, or extra bytes follow.
        case payload
        /// Missing, not text, or empty.
        case moduleID
        /// Missing, or not `SHA384`.
        case digest
        /// Missing, not an unsigned integer, or zero.
        case timestamp
        /// Missing, not a map of 1 to 32 registers, a duplicate register, or a value of the wrong length.
        case registers
        /// Missing, or not 1 to 1024 bytes.
        case certificate
        /// Missing, not an array of 1 to 8 certificates, or a certificate that is not 1 to 1024 bytes.
        case certificateBundle
        /// Neither `null` nor 1 to 1024 bytes.
        case publicKey
        /// Neither `null` nor at most 1024 bytes.
        case userData
        /// Neither `null` nor at most 1024 bytes.
        case nonce
        /// An unknown field.
        case unknownField
    }

    /// Why certificates are not trusted.
    public enum Flaw: Hashable, Sendable, CaseIterable {
        /// The first certificate of the bundle is not a root in the policy.
        case otherRoot
        /// A certificate did not sign the next one, the order is wrong, or one is missing or superfluous.
        case badChain
        /// The document's certificate is not for signatures, or another one is not for signing certificates.
        case keyUsage
        /// A key is not on P-384, or a signature is not ECDSA with SHA-384.
        case algorithm
        /// A certificate is wrongly marked as an authority or as none, a path is too long, or a critical extension is
        /// unknown.
        case constraints
        /// A certificate is not X.509 version 3 in DER.
        case certificateForm
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension AttestationError {
    /// What is wrong, as the end of a sentence.
    public var words: String {
        switch self {
        case .malformed(let part): "it is not a valid Nitro attestation document, because \(part.words)"
        case .badSignature: "its signature is invalid"
        case .untrusted(let flaw): flaw.words
        case .expired: "a certificate had expired at the verification time"
        case .notYetValid: "a certificate was not yet valid at the verification time"
        case .stale: "it is too old"
        case .future: "its timestamp is in the future; check the clocks"
        case .wrongNonce: "it does not have the expected nonce"
        case .otherMeasurements(let register): "PCR\(register) does not match the accepted measurements"
        case .badPolicy: "it is not an attestation policy"
        case .badRootFile: "it must be a single certificate in PEM or DER"
        }
    }
}

extension AttestationError.Part {
    /// The malformed part, for `words` of the error.
    fileprivate var words: String {
        switch self {
        case .size: "it is too long"
        case .envelope: "it is not a COSE_Sign1 structure in CBOR"
        case .protectedHeader: "its protected header must contain only the algorithm ES384"
        case .unprotectedHeader: "its unprotected header is not empty"
        case .payload: "its payload is not a CBOR map with unique names"
        case .moduleID: "module_id is missing or empty"
        case .digest: "digest is not SHA384"
        case .timestamp: "timestamp is missing or zero"
        case .registers: "its PCR measurements are missing or invalid"
        case .certificate: "certificate is missing or has the wrong length"
        case .certificateBundle: "cabundle is missing, or the number or length of its certificates is wrong"
        case .publicKey: "public_key must be null or 1 to 1024 bytes"
        case .userData: "user_data must be null or at most 1024 bytes"
        case .nonce: "nonce must be null or at most 1024 bytes"
        case .unknownField: "it has an unknown field"
        }
    }
}

extension AttestationError.Flaw {
    /// The flaw in the certificates, for `words` of the error.
    fileprivate var words: String {
        switch self {
        case .otherRoot: "its certificates lead to a root that is not trusted"
        case .badChain: "its certificate chain is broken"
        case .keyUsage: "the key usage of a certificate does not permit this use"
        case .algorithm: "a certificate does not use P-384 and SHA-384"
        case .constraints: "a certificate's constraints do not permit its position in the chain"
        case .certificateForm: "a certificate is malformed"
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Primitives
import Protocol
import Quorum
import SecretMemory

extension EnclaveError {
    /// A failed computation, whatever its purpose.
    init(lower error: PrimitiveError) {
        switch error {
        case .memory(let error): self.init(lower: error)
        case .entropyFailed: self.init(.entropyFailed)
        case .failed, .scalarOutOfRange, .badPoint: self.init(.internalFailure)
        }
    }

    /// Memory for a secret that could not be allocated.
    init(lower error: SecretMemoryError) {
        switch error {
        case .tooLarge: self.init(.tooLarge)
        case .exhausted, .notLocked: self.init(.outOfSecureMemory)
        }
    }

    /// A failure of the security module that no request caused.
    init(module error: SecurityModuleError) {
        self.init(.internalFailure)
    }

    /// The protocol's reason for refusing an attestation document.
    init(attestation error: AttestationError) {
        switch error {
        case .untrusted: self.init(.untrustedAttestation, field: "attestation_doc")
        case .expired, .notYetValid: self.init(.expiredAttestation, field: "attestation_doc.certificate")
        case .stale, .future: self.init(.staleAttestation, field: "attestation_doc.timestamp")
        case .wrongNonce: self.init(.badNonce, field: "attestation_doc.nonce")
        case .otherMeasurements: self.init(.measurementMismatch, field: "attestation_doc.pcrs")
        case .malformed, .badSignature, .badPolicy, .badRootFile:
            self.init(.badAttestation, field: "attestation_doc")
        }
    }

    /// A failure of the quorum code that no request caused.
    init(lower error: QuorumError) {
        switch error {
        case .memory(let error): self.init(lower: error)
        case .primitive(let error): self.init(lower: error)
        default: self.init(.internalFailure)
        }
    }
}

extension SecretSupply {
    /// Copies a secret, or throws the protocol's reason why it cannot.
    func copy(_ secret: borrowing Span<UInt8>) throws(EnclaveError) -> SecretBytes {
        do throws(SecretMemoryError) {
            var copy = try take(secret.count)
            copy.withMutableBytes { $0.copy(secret, at: 0) }
            return copy
        } catch {
            throw EnclaveError(lower: error)
        }
    }
}

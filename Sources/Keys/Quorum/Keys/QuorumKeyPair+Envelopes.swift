// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SecretMemory

extension QuorumKeyPair {
    /// Decrypts an envelope that was encrypted to this key.
    ///
    /// - Parameter memory: holds the plaintext and intermediate values.
    /// - Throws: in this order ``QuorumError/malformedEnvelope``, ``QuorumError/badEnvelopePoint``,
    ///   ``QuorumError/cannotDecrypt``; ``QuorumError/memory(_:)``, ``QuorumError/primitive(_:)``.
    package func open(_ envelope: [UInt8], memory: SecretSupply) throws(QuorumError) -> SecretBytes {
        try material.withEncryptionScalar { scalar throws(QuorumError) in
            try Envelope.open(envelope, scalar: scalar, receiver: publicKey.encryptionPoint, memory: memory)
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Primitives
package import SecretMemory

/// The public-key envelope of QuorumOS, for encryption to a member, an enclave or a quorum key.
///
/// Bytes: nonce (12) ‖ ephemeral sender point (65) ‖ length of the ciphertext (u32, little-endian) ‖ ciphertext with
/// its tag. The sender is not authenticated, and an envelope does not state its purpose.
package enum Envelope {
    /// How much longer an envelope is than its plaintext.
    package static let overhead = layout.headBytes + AES256GCM.tagBytes

    private static let layout = EnvelopeLayout(fixedBytes: AES256GCM.nonceBytes + P256.pointBytes)

    /// How often to draw a scalar before the source counts as broken; one draw fails with a probability of about 2⁻³².
    private static let draws = 8

    /// Encrypts to the encryption point of a key, with a new ephemeral scalar and nonce.
    ///
    /// - Parameter memory: holds the ephemeral scalar and the values derived from it.
    /// - Throws: ``QuorumError/primitive(_:)`` with `entropyFailed` if the source is broken,
    ///   ``QuorumError/memory(_:)``, ``QuorumError/malformedEnvelope`` for a plaintext of more than 1 GiB.
    package static func seal(
        _ plaintext: borrowing Span<UInt8>,
        to receiver: QuorumPublicKey,
        entropy: EntropySource,
        memory: SecretSupply
    ) throws(QuorumError) -> [UInt8] {
        let ephemeral = try drawScalar(from: entropy, memory: memory)
        let nonce = try entropy.published(AES256GCM.nonceBytes)
        return try ephemeral.withBytes { scalar throws(QuorumError) in
            try seal(plaintext, to: receiver, scalar: scalar, nonce: nonce, memory: memory)
        }
    }

    /// Encrypts with a given scalar and nonce, which must never be used twice.
    static func seal(
        _ plaintext: borrowing Span<UInt8>,
        to receiver: QuorumPublicKey,
        scalar: borrowing Span<UInt8>,
        nonce: [UInt8],
        memory: SecretSupply
    ) throws(QuorumError) -> [UInt8] {
        let sender = try primitive { () throws(PrimitiveError) in try P256.publicPoint(of: scalar) }
        let agreement = EnvelopeAgreement(sender: sender, receiver: receiver.encryptionPoint)
        let key = try agreement.cipherKey(scalar: scalar, point: agreement.receiver, memory: memory)
        let ciphertext = try key.withBytes { key throws(QuorumError) in
            try EnvelopeCipher.seal(plaintext, key: key, nonce: nonce, authenticating: agreement.context)
        }
        return layout.bytes(fixed: nonce + sender, ciphertext: ciphertext)
    }

    /// Decrypts an envelope with the receiver's encryption scalar and point.
    ///
    /// - Throws: in this order ``QuorumError/malformedEnvelope``, ``QuorumError/badEnvelopePoint``,
    ///   ``QuorumError/cannotDecrypt``; ``QuorumError/memory(_:)``, ``QuorumError/primitive(_:)``.
    static func open(
        _ envelope: [UInt8],
        scalar: borrowing Span<UInt8>,
        receiver: [UInt8],
        memory: SecretSupply
    ) throws(QuorumError) -> SecretBytes {
        try open(envelope, receiver: receiver, memory: memory) { agreement throws(QuorumError) in
            try agreement.cipherKey(scalar: scalar, point: agreement.sender, memory: memory)
        }
    }

    /// Decrypts an envelope for a receiver whose scalar is elsewhere, such as on a hardware token.
    ///
    /// - Parameter shared: the x-coordinate of the product of that scalar and ``sender(of:)``.
    package static func open(
        _ envelope: [UInt8], shared: borrowing Span<UInt8>, receiver: [UInt8], memory: SecretSupply
    ) throws(QuorumError) -> SecretBytes {
        try open(envelope, receiver: receiver, memory: memory) { agreement throws(QuorumError) in
            try agreement.cipherKey(shared: shared, memory: memory)
        }
    }

    /// The sender's ephemeral point, which is on the curve.
    ///
    /// - Throws: ``QuorumError/malformedEnvelope``, ``QuorumError/badEnvelopePoint``.
    package static func sender(of envelope: [UInt8]) throws(QuorumError) -> [UInt8] {
        let sender = Array(try layout.parts(of: envelope).fixed.dropFirst(AES256GCM.nonceBytes))
        guard P256.isPoint(sender) else { throw .badEnvelopePoint }
        return sender
    }

    private static func open(
        _ envelope: [UInt8],
        receiver: [UInt8],
        memory: SecretSupply,
        cipherKey: (EnvelopeAgreement) throws(QuorumError) -> SecretBytes
    ) throws(QuorumError) -> SecretBytes {
        let sender = try sender(of: envelope)
        let parts = try layout.parts(of: envelope)
        // Without a complete tag, decryption can only fail, so do not derive a key.
        guard parts.ciphertext.count >= AES256GCM.tagBytes else { throw .cannotDecrypt }
        let agreement = EnvelopeAgreement(sender: sender, receiver: receiver)
        let key = try cipherKey(agreement)
        return try key.withBytes { key throws(QuorumError) in
            try EnvelopeCipher.open(
                parts.ciphertext,
                key: key,
                nonce: Array(parts.fixed.prefix(AES256GCM.nonceBytes)),
                authenticating: agreement.context,
                memory: memory
            )
        }
    }

    /// Whether the lengths are those of an envelope; the content is not checked.
    ///
    /// If this returns false, decryption throws ``QuorumError/malformedEnvelope``, and only then.
    package static func looksLikeEnvelope(_ bytes: borrowing Span<UInt8>) -> Bool {
        layout.fits(bytes)
    }

    /// A scalar from 1 to n − 1; one outside this range is drawn again.
    private static func drawScalar(
        from entropy: EntropySource,
        memory: SecretSupply
    ) throws(QuorumError) -> SecretBytes {
        var scalar = try memory.secret(P256.scalarBytes)
        for _ in 0..<draws {
            try entropy.refill(&scalar)
            if scalar.withBytes({ P256.isScalar($0) }) { return scalar }
        }
        throw .primitive(.entropyFailed)
    }
}

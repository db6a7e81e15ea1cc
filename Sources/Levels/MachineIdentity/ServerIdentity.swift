// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import CSodium
package import EmulatedAttestation
import Primitives
package import SecretMemory

/// The identity of a server: the root that attests its enclave, and the key of its stored state.
///
/// Its file has the line ``firstLine``, a line with the root's private scalar in hexadecimal, and the root's
/// certificate in PEM. Unlike a key in PEM, the scalar can be decoded without leaving locked memory.
package final class ServerIdentity: Sendable {
    private static let formatName = "renclave-identity "
    /// The format's name and version, with the line feed.
    package static let firstLine = Array("\(formatName)1\n".utf8)
    /// The place of the scalar's digits in the file.
    package static let digits = firstLine.count..<firstLine.count + 2 * AttestingKey.scalarBytes

    private static let stateKeyPurpose = Array("renclave/server/state-key/v1".utf8)
    private static let stateKeyBytes = 32

    package let root: AttestationRoot
    /// 32 bytes: HKDF-SHA512 of the scalar, without a salt.
    package let stateKey: SecretBytes

    /// The root's certificate in DER, which manifests list.
    package var certificate: [UInt8] { root.certificate }

    /// Reads the content of a file.
    ///
    /// - Throws: `notAnIdentity`, `unknownVersion`, `damaged` or `memory`.
    package init(text: borrowing Span<UInt8>) throws(IdentityError) {
        let certificate = try Self.certificate(in: text)
        let scalar = try Self.scalar(in: text)
        var stateKey = try Self.lockedBytes(Self.stateKeyBytes)
        scalar.withBytes { scalar in
            stateKey.withMutableBytes {
                HKDFSHA512.derive(salt: [], secret: scalar, info: Self.stateKeyPurpose, into: &$0)
            }
        }
        self.stateKey = stateKey
        root = AttestationRoot(certificate: certificate, key: AttestingKey(locked: scalar))
        do {
            try root.check()
        } catch {
            throw .damaged
        }
    }

    /// Checks everything around the scalar.
    private static func certificate(in text: borrowing Span<UInt8>) throws(IdentityError) -> [UInt8] {
        let head = copy(0..<min(firstLine.count, text.count), of: text)
        guard head.starts(with: formatName.utf8) else { throw .notAnIdentity }
        guard firstLine.starts(with: head) else { throw .unknownVersion }
        guard text.count > digits.upperBound, text[digits.upperBound] == UInt8(ascii: "\n"),
            let certificate = try? RootCertificateFile.parse(copy(digits.upperBound..<text.count, of: text))
        else { throw .damaged }
        return certificate
    }

    private static func scalar(in text: borrowing Span<UInt8>) throws(IdentityError) -> SecretBytes {
        var scalar = try lockedBytes(AttestingKey.scalarBytes)
        let isDecoded = scalar.withMutableBytes { scalar in
            // The text has room for all digits, as `certificate(in:)` has checked.
            unsafe scalar.withUnsafeMutableBufferPointer { scalar in
                unsafe text.withUnsafeBytes { text in
                    guard let target = scalar.baseAddress, let start = text.baseAddress else { return false }
                    let source = unsafe (start + digits.lowerBound).assumingMemoryBound(to: CChar.self)
                    return unsafe sodium_hex2bin(target, scalar.count, source, digits.count, nil, nil, nil) == 0
                }
            }
        }
        guard isDecoded else { throw .damaged }
        return scalar
    }

    private static func copy(_ range: Range<Int>, of text: borrowing Span<UInt8>) -> [UInt8] {
        var bytes: [UInt8] = []
        for index in range { bytes.append(text[index]) }
        return bytes
    }

    static func lockedBytes(_ count: Int) throws(IdentityError) -> SecretBytes {
        do {
            return try SecretBytes(guardedCount: count)
        } catch {
            throw .memory(error)
        }
    }
}

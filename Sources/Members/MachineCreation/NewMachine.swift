// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import CSodium
import EmulatedAttestation
import MachineIdentity
import Primitives
package import SecretMemory

/// The two files of a new machine. Only the tool links this, so no enclave can create an identity.
package struct NewMachine: ~Copyable {
    /// Why no machine was created.
    package enum Failure: Error, Equatable, Sendable {
        case badName
        case failed

        /// What is wrong, and the way out.
        package var words: String {
            switch self {
            case .badName:
                "a machine name must have 1 to 63 letters, digits, dots, hyphens or underscores, and begin "
                    + "with a letter or digit"
            case .failed: "the machine key could not be created; check the locked memory limit (ulimit -l)"
            }
        }
    }

    /// From 1970, without an end (RFC 5280, section 4.1.2.5). The manifest says how long a machine counts, and a wrong
    /// clock during the installation does no harm.
    private static let validity: ClosedRange<Int64> = 0...253_402_300_799

    /// The content of `NAME.identity`.
    package let identityFile: SecretBytes
    /// The root's certificate in DER. Its common name is the machine's name.
    package let certificate: [UInt8]

    /// The content of `NAME.machine`.
    package var machineFile: String { RootCertificateFile.pem(of: certificate) }

    /// Whether a name is safe in file names and on screens.
    package static func isValid(name: String) -> Bool {
        func isAlphanumeric(_ letter: Character) -> Bool { letter.isASCII && (letter.isLetter || letter.isNumber) }
        guard let first = name.first, isAlphanumeric(first), name.count <= 63 else { return false }
        return name.allSatisfy { isAlphanumeric($0) || "._-".contains($0) }
    }

    /// Creates a root with a random key.
    package init(name: String) throws(Failure) {
        guard Self.isValid(name: name) else { throw .badName }
        self = try Self.create(name)
    }

    private init(identityFile: consuming SecretBytes, certificate: [UInt8]) {
        self.identityFile = identityFile
        self.certificate = certificate
    }

    private static func create(_ name: String) throws(Failure) -> NewMachine {
        do {
            var scalar = try SecretBytes(guardedCount: AttestingKey.scalarBytes)
            try EntropySource().draw(into: &scalar)
            let digits = try hexadecimal(scalar)
            let root = try AttestationRoot(named: name, key: AttestingKey(locked: scalar), validity: validity)
            let head = ServerIdentity.firstLine
            let tail = Array("\n\(RootCertificateFile.pem(of: root.certificate))".utf8)
            var file = try SecretBytes(guardedCount: ServerIdentity.digits.upperBound + tail.count)
            file.withMutableBytes { file in
                file.copy(head.span, at: 0)
                digits.withBytes { file.copy($0, at: ServerIdentity.digits.lowerBound) }
                file.copy(tail.span, at: ServerIdentity.digits.upperBound)
            }
            return NewMachine(identityFile: file, certificate: root.certificate)
        } catch {
            throw .failed
        }
    }

    private static func hexadecimal(_ secret: borrowing SecretBytes) throws(SecretMemoryError) -> SecretBytes {
        // libsodium adds a zero byte.
        var digits = try SecretBytes(guardedCount: 2 * secret.count + 1)
        secret.withBytes { secret in
            digits.withMutableBytes { digits in
                // The call is told both lengths.
                unsafe digits.withUnsafeMutableBytes { digits in
                    unsafe secret.withUnsafeBufferPointer { secret in
                        guard let target = digits.baseAddress, let source = secret.baseAddress else { return }
                        unsafe _ = sodium_bin2hex(
                            target.assumingMemoryBound(to: CChar.self), digits.count, source, secret.count)
                    }
                }
            }
        }
        digits.truncate(to: 2 * secret.count)
        return digits
    }
}

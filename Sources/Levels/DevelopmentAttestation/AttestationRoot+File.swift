// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
package import EmulatedAttestation
import FoundationEssentials
import Glibc
import SwiftASN1

/// The roots of trials. Their keys are in ordinary memory: the built-in one is public, and that of a private trial only
/// distinguishes its instances from others.
extension AttestationRoot {
    /// A new root is valid for 30 years, and from one day earlier, for instances whose clocks are behind.
    private static let years: Int64 = 30
    private static let day: Int64 = 24 * 3600

    /// The built-in root, whose key is public.
    package static let development = AttestationRoot(
        certificate: DevelopmentRoot.certificate, key: AttestingKey(plain: DevelopmentRoot.privateKeyScalar))

    /// The root of a private trial, from a file that is created if it does not exist.
    ///
    /// If several processes start without the file, one creates it and all of them read the same root.
    ///
    /// - Parameter path: must be in an existing directory.
    /// - Throws: why the file is invalid or cannot be created; the error does not name the path.
    package init(file path: String) throws(RootFileError) {
        if let root = try RootFile.read(path) {
            self = root
            return
        }
        try RootFile.make(path)
        guard let root = try RootFile.read(path) else { throw .unreadable(ENOENT) }
        self = root
    }

    /// Reads the content of a file: the certificate and the private key in PEM, in any order.
    ///
    /// - Throws: `malformed`, `badCertificate`, `notP384`, `notARoot` or `keyMismatch`.
    init(reading bytes: [UInt8]) throws(RootFileError) {
        guard let text = String(validating: bytes, as: UTF8.self),
            let blocks = try? PEMDocument.parseMultiple(pemString: text), blocks.count == 2,
            let certificate = blocks.first(where: { $0.discriminator == "CERTIFICATE" })?.derBytes,
            let keyBlock = blocks.first(where: { ["PRIVATE KEY", "EC PRIVATE KEY"].contains($0.discriminator) })
        else { throw .malformed }
        guard let key = try? P384.Signing.PrivateKey(derRepresentation: keyBlock.derBytes) else { throw .notP384 }
        self.init(certificate: certificate, key: AttestingKey(plain: Array(key.rawRepresentation)))
        do {
            try check()
        } catch {
            switch error {
            case .badCertificate: throw .badCertificate
            case .notP384: throw .notP384
            case .notARoot: throw .notARoot
            case .keyMismatch: throw .keyMismatch
            }
        }
    }

    /// The content of a new file: a root with a random key and serial number.
    ///
    /// - Throws: `failed`.
    static func newFileText() throws(RootFileError) -> [UInt8] {
        let key = P384.Signing.PrivateKey()
        let second = Int64(time(nil))
        do {
            let root = try AttestationRoot(
                named: "renclave private development trial root - no hardware",
                key: AttestingKey(plain: Array(key.rawRepresentation)),
                validity: second - day...second + years * 365 * day)
            let certificate = PEMDocument(type: "CERTIFICATE", derBytes: root.certificate)
            return Array("\(certificate.pemString)\n\(key.pemRepresentation)\n".utf8)
        } catch {
            throw .failed
        }
    }
}

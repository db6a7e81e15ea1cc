// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import SwiftASN1
import X509

/// The root that attests an enclave without hardware: its certificate and private key.
package struct AttestationRoot: Sendable {
    /// Why a certificate and a key are not a root.
    package enum Flaw: Error, Equatable, Sendable {
        /// Not X.509, or too large for a document.
        case badCertificate
        /// Not signed with ecdsa-with-SHA384.
        case notP384
        /// Not self-signed, or it does not allow three authorities below it.
        case notARoot
        case keyMismatch
    }

    /// The largest certificate that a document can carry, in bytes.
    private static let certificateLimit = 1024
    /// The number of authorities between the root and the key that signs documents.
    private static let authoritiesBelow = 3

    /// The self-signed X.509 certificate in DER: P-384, ecdsa-with-SHA384.
    package let certificate: [UInt8]
    let key: AttestingKey

    /// Checks nothing; see ``check()``.
    package init(certificate: [UInt8], key: AttestingKey) {
        self.certificate = certificate
        self.key = key
    }

    /// A root with a new certificate.
    ///
    /// - Parameter validity: seconds since 1970; both ends are included.
    /// - Throws: an error of the libraries if they cannot sign.
    package init(named commonName: String, key: AttestingKey, validity: ClosedRange<Int64>) throws {
        let name = try DistinguishedName {
            CommonName(commonName)
            OrganizationName("renclave")
        }
        let issuer = try CertificateIssuer(name: name, key: key)
        self.key = key
        certificate = try issuer.certificate(
            for: name,
            key: issuer.publicKey,
            validity: validity,
            extensions: Certificate.Extensions {
                Critical(BasicConstraints.isCertificateAuthority(maxPathLength: nil))
                Critical(KeyUsage(keyCertSign: true, cRLSign: true))
                SubjectKeyIdentifier(keyIdentifier: issuer.keyIdentifier)
            }
        )
    }

    /// Checks a root that was read from a file.
    package func check() throws(Flaw) {
        guard certificate.count <= Self.certificateLimit, let parsed = try? Certificate(derEncoded: certificate) else {
            throw .badCertificate
        }
        guard let publicKey = try? key.publicKey(), parsed.publicKey == Certificate.PublicKey(publicKey) else {
            throw .keyMismatch
        }
        guard parsed.signatureAlgorithm == .ecdsaWithSHA384 else { throw .notP384 }
        guard parsed.subject == parsed.issuer, Self.hasAuthority(parsed),
            parsed.publicKey.isValidSignature(parsed.signature, for: parsed)
        else { throw .notARoot }
    }

    private static func hasAuthority(_ certificate: Certificate) -> Bool {
        guard case .isCertificateAuthority(let length) = try? certificate.extensions.basicConstraints,
            let usage = try? certificate.extensions.keyUsage
        else { return false }
        return usage.keyCertSign && (length ?? authoritiesBelow) >= authoritiesBelow
    }
}

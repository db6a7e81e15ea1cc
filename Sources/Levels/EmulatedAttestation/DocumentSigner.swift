// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Attestation
import Crypto
import X509

/// The key that signs documents, and the certificates that lead from it to a root.
///
/// Between the root and the key there are three authorities, as in AWS's chains, with the same extensions, path lengths
/// and lifetimes, except for the addresses of revocation lists.
package struct DocumentSigner {
    /// How long the certificate of the signing key is valid, in seconds.
    static let lifetime: Int64 = 3 * 3600
    /// How much of the lifetime must be left for another document, in seconds, so that a verifier has time.
    static let reserve: Int64 = 3600
    /// How far back the certificates are valid, in seconds, for a verifier whose clock is behind.
    static let tolerance: Int64 = 3

    private static let day: Int64 = 24 * 3600

    private let key: AttestingKey
    /// The certificate of the signing key, DER.
    package let certificate: [UInt8]
    /// The certificates of the authorities, DER, root first.
    package let bundle: [[UInt8]]
    /// The seconds since 1970 in which `certificate` is valid.
    private let validity: ClosedRange<Int64>

    /// Creates a new key, and all certificates except the root's.
    ///
    /// - Parameter milliseconds: the current time, since 1970.
    /// - Throws: an error of the libraries if the root is malformed or cannot sign.
    package init(under root: AttestationRoot, of module: ModuleName, at milliseconds: Int64) throws {
        let second = milliseconds / 1000
        let first = second - Self.tolerance
        let top = try CertificateIssuer(root)
        let region = try top.authority(named: .region(), pathLength: 2, validity: first...second + 20 * Self.day)
        let zone = try region.issuer.authority(named: .zone(), pathLength: 1, validity: first...second + 6 * Self.day)
        let instance = try zone.issuer.authority(
            named: .instance(of: module), pathLength: 0, validity: first...second + Self.day
        )
        validity = first...second + Self.lifetime
        key = try AttestingKey(below: root.key)
        certificate = try instance.issuer.certificate(
            for: .enclave(of: module),
            key: Certificate.PublicKey(key.publicKey()),
            validity: validity,
            extensions: Certificate.Extensions {
                Critical(BasicConstraints.notCertificateAuthority)
                KeyUsage(digitalSignature: true, nonRepudiation: true)
            }
        )
        bundle = [root.certificate, region.certificate, zone.certificate, instance.certificate]
    }

    /// The document with this payload: a COSE_Sign1 in CBOR.
    ///
    /// - Throws: `failed` if it cannot be signed.
    package func document(_ payload: [UInt8]) throws(SecurityModuleError) -> [UInt8] {
        do {
            let signature = try key.withKey { try $0.signature(for: COSESign1.signedBytes(payload: payload)) }
            return COSESign1.encode(payload: payload, signature: Array(signature.rawRepresentation))
        } catch {
            throw .failed
        }
    }

    /// Whether a document signed at this time can be verified at once, and for a while.
    func isFresh(at milliseconds: Int64) -> Bool {
        let second = milliseconds / 1000
        return validity.contains(second) && validity.contains(second + Self.reserve)
    }
}

extension CertificateIssuer {
    /// A new authority below this one.
    ///
    /// - Parameter pathLength: how many authorities may be between it and the document's certificate.
    fileprivate func authority(
        named name: DistinguishedName,
        pathLength: Int,
        validity: ClosedRange<Int64>
    ) throws -> (issuer: CertificateIssuer, certificate: [UInt8]) {
        let below = try CertificateIssuer(name: name, key: AttestingKey(below: key))
        let certificate = try certificate(
            for: name,
            key: below.publicKey,
            validity: validity,
            extensions: Certificate.Extensions {
                Critical(BasicConstraints.isCertificateAuthority(maxPathLength: pathLength))
                AuthorityKeyIdentifier(keyIdentifier: keyIdentifier)
                SubjectKeyIdentifier(keyIdentifier: below.keyIdentifier)
                // The lowest authority only signs certificates.
                Critical(KeyUsage(digitalSignature: pathLength > 0, keyCertSign: true, cRLSign: pathLength > 0))
            }
        )
        return (below, certificate)
    }
}

// MARK: - Names

/// The subjects have the form of AWS's, but say that there is no hardware. A common name has at most 64 characters (RFC
/// 5280, appendix A.1).
extension DistinguishedName {
    fileprivate static func region() throws -> Self {
        try emulated("\(ModuleName.digits(16)).region.emulated.renclave")
    }

    fileprivate static func zone() throws -> Self {
        try emulated("\(ModuleName.digits(16)).zonal.region.emulated.renclave")
    }

    fileprivate static func instance(of module: ModuleName) throws -> Self {
        try emulated("\(module.instance).region.emulated.renclave")
    }

    fileprivate static func enclave(of module: ModuleName) throws -> Self {
        try emulated("\(module.text).region.emulated")
    }

    private static func emulated(_ name: String) throws -> Self {
        try DistinguishedName {
            OrganizationName("renclave")
            OrganizationalUnitName("emulated without hardware")
            CommonName(name)
        }
    }
}

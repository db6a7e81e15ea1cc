// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import FoundationEssentials
import SwiftASN1
import X509

/// Signs certificates: a root, or an authority below one.
struct CertificateIssuer {
    let name: DistinguishedName
    let key: AttestingKey
    let publicKey: Certificate.PublicKey
    /// The identifier of this key in the certificates that it issues.
    let keyIdentifier: ArraySlice<UInt8>

    init(name: DistinguishedName, key: AttestingKey) throws {
        self.name = name
        self.key = key
        publicKey = Certificate.PublicKey(try key.publicKey())
        keyIdentifier = SubjectKeyIdentifier(hash: publicKey).keyIdentifier
    }

    /// - Throws: a parsing error if the certificate is malformed.
    init(_ root: AttestationRoot) throws {
        let certificate = try Certificate(derEncoded: root.certificate)
        name = certificate.subject
        key = root.key
        publicKey = certificate.publicKey
        keyIdentifier = try certificate.extensions.subjectKeyIdentifier?.keyIdentifier ?? []
    }

    /// Issues a certificate in DER with a random serial number.
    ///
    /// - Parameters:
    ///   - validity: seconds since 1970; both ends are included.
    /// - Throws: an error of the libraries if they cannot sign.
    func certificate(
        for name: DistinguishedName,
        key: Certificate.PublicKey,
        validity: ClosedRange<Int64>,
        extensions: Certificate.Extensions
    ) throws -> [UInt8] {
        let certificate = try self.key.withKey { issuerKey in
            try Certificate(
                version: .v3,
                serialNumber: Certificate.SerialNumber(),
                publicKey: key,
                notValidBefore: Date(timeIntervalSince1970: TimeInterval(validity.lowerBound)),
                notValidAfter: Date(timeIntervalSince1970: TimeInterval(validity.upperBound)),
                issuer: self.name,
                subject: name,
                signatureAlgorithm: .ecdsaWithSHA384,
                extensions: extensions,
                issuerPrivateKey: Certificate.PrivateKey(issuerKey)
            )
        }
        var serializer = DER.Serializer()
        try serializer.serialize(certificate)
        return serializer.serializedBytes
    }
}

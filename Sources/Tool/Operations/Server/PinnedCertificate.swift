// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import FoundationEssentials
import GatewayAccess
import Session
import SwiftASN1
import TAPNetwork
import X509

/// The certificate that invitations and peers pin. It signs itself and can sign no other, so a client that trusts it
/// trusts only this gateway.
struct PinnedCertificate {
    private static let day: TimeInterval = 86_400

    /// In PEM.
    let certificate: String
    /// In PEM.
    let key: String

    /// Creates one for this host and for loopback, which lasts ten years.
    init(for machine: String, at address: ServerAddress) throws(CommandFailure) {
        let key = P256.Signing.PrivateKey()
        do {
            certificate = try Self.issue(to: machine, at: address, key: key).serializeAsPEM().pemString + "\n"
        } catch {
            throw .failed("The gateway's certificate cannot be created: \(error). Nothing was changed.")
        }
        self.key = key.pemRepresentation + "\n"
    }

    private static func issue(
        to machine: String, at address: ServerAddress, key: P256.Signing.PrivateKey
    ) throws -> Certificate {
        let publicKey = Certificate.PublicKey(key.publicKey)
        let identifier = SubjectKeyIdentifier(hash: publicKey)
        let name = try DistinguishedName {
            OrganizationName("renclave")
            OrganizationalUnitName(machine)
        }
        let hosts = [address.gateway.host, "localhost", "127.0.0.1"].map { host -> GeneralName in
            guard let numeric = IPAddress(text: host) else { return .dnsName(host) }
            return .ipAddress(ASN1OctetString(contentBytes: numeric.bytes[...]))
        }
        let usage = try ExtendedKeyUsage([.serverAuth, .clientAuth])
        let extensions = try Certificate.Extensions {
            Critical(BasicConstraints.notCertificateAuthority)
            SubjectAlternativeNames(hosts)
            usage
            identifier
            AuthorityKeyIdentifier(keyIdentifier: identifier.keyIdentifier)
        }
        // It begins a day ago, for clients whose clocks are behind.
        return try Certificate(
            version: .v3, serialNumber: Certificate.SerialNumber(), publicKey: publicKey,
            notValidBefore: Date(timeIntervalSinceNow: -day), notValidAfter: Date(timeIntervalSinceNow: 3650 * day),
            issuer: name, subject: name, signatureAlgorithm: .ecdsaWithSHA256, extensions: extensions,
            issuerPrivateKey: Certificate.PrivateKey(key))
    }
}

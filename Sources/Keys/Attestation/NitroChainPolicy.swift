// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import FoundationEssentials
import SwiftASN1
@_spi(FixedExpiryValidationTime) import X509

/// AWS's requirements for a document's certificates that `RFC5280Policy` does not check: one algorithm throughout, the
/// order of the bundle without unused certificates, which certificates are authorities, and the purpose of each key.
struct NitroChainPolicy: VerifierPolicy, Sendable {
    let verifyingCriticalExtensions: [ASN1ObjectIdentifier] = [.X509ExtensionID.keyUsage]

    /// The certificates in the document's order, its own first, the root last.
    private let listed: [Certificate]

    /// Checks everything but signatures and time.
    ///
    /// - Throws: `untrusted` with the first rule that the certificates break.
    init(_ chain: CertificateChain) throws(AttestationError) {
        if let flaw = Self.flaw(in: chain.certificates, naming: chain.signedAlgorithms) { throw .untrusted(flaw) }
        listed = chain.certificates
    }

    func chainMeetsPolicyRequirements(chain: UnverifiedCertificateChain) async -> PolicyEvaluationResult {
        chain.elementsEqual(listed)
            ? .meetsPolicy : .failsToMeetPolicy(reason: "the chain is not the one that is listed")
    }

    private static func flaw(in chain: [Certificate], naming algorithms: [ArraySlice<UInt8>?]) -> AttestationError.Flaw?
    {
        guard let leaf = chain.first else { return .badChain }
        let authorities = chain.dropFirst()
        if !chain.allSatisfy({ $0.version == .v3 }) { return .certificateForm }
        if !zip(chain, algorithms).allSatisfy(hasPrescribedAlgorithm) { return .algorithm }
        if !isInOrder(chain) { return .badChain }
        if !chain.allSatisfy(isUnderstood) || !isNoAuthority(leaf) { return .constraints }
        // An authority's place is the number of authorities between it and the document's certificate.
        for (place, authority) in authorities.enumerated() where !isAuthority(authority, over: place) {
            return .constraints
        }
        guard isForDocuments(leaf), authorities.allSatisfy(isForCertificates) else { return .keyUsage }
        return nil
    }
}

// MARK: Signatures

extension NitroChainPolicy {
    /// Verifies the signatures from the root to the document's certificate, and the rules of RFC 5280.
    ///
    /// Each listed certificate has one possible issuer, so the search needs at most one signature check for each,
    /// whatever a bundle contains.
    ///
    /// - Parameter instant: a time at which all are valid, in milliseconds since 1970.
    func flawInSignatures(at instant: Int64) async -> AttestationError.Flaw? {
        guard let leaf = listed.first, let root = listed.last,
            root.publicKey.isValidSignature(root.signature, for: root)
        else { return .badChain }
        let time = Date(timeIntervalSince1970: (Double(instant) / 1000).rounded(.down))
        var verifier = Verifier(rootCertificates: CertificateStore([root])) {
            RFC5280Policy(fixedExpiryValidationTime: time)
            self
        }
        let between = CertificateStore(listed.dropFirst().dropLast())
        switch await verifier.validate(leaf: leaf, intermediates: between) {
        case .validCertificate: return nil
        // There is no path to the root, or the path breaks a rule.
        case .couldNotValidate(let failures): return failures.isEmpty ? .badChain : .constraints
        }
    }
}

// MARK: Algorithm

extension NitroChainPolicy {
    /// DER of the algorithm ecdsa-with-SHA384.
    private static let algorithm: [UInt8] = [
        0x30, 0x0A, 0x06, 0x08, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x04, 0x03, 0x03,
    ]

    /// Whether the key is on P-384 and the signature is ECDSA with SHA-384, in both places that name the algorithm.
    private static func hasPrescribedAlgorithm(_ certificate: Certificate, signed: ArraySlice<UInt8>?) -> Bool {
        P384.Signing.PublicKey(certificate.publicKey) != nil && certificate.signatureAlgorithm == .ecdsaWithSHA384
            && signed == algorithm[...]
    }
}

// MARK: Order

extension NitroChainPolicy {
    /// Whether each certificate is issued by the next and the last by itself, judged by the names, which must be
    /// unique.
    private static func isInOrder(_ chain: [Certificate]) -> Bool {
        guard let root = chain.last, root.issuer == root.subject else { return false }
        let isIssuedByNext = zip(chain, chain.dropFirst()).allSatisfy { $0.issuer == $1.subject }
        return isIssuedByNext && Set(chain.map(\.subject)).count == chain.count
    }
}

// MARK: Extensions

extension NitroChainPolicy {
    /// The extensions that are checked here or by `RFC5280Policy`.
    private static let understood: Set<ASN1ObjectIdentifier> = [
        .X509ExtensionID.basicConstraints, .X509ExtensionID.keyUsage, .X509ExtensionID.nameConstraints,
    ]

    private static func isUnderstood(_ certificate: Certificate) -> Bool {
        certificate.extensions.allSatisfy { !$0.critical || understood.contains($0.oid) }
    }

    private static func isNoAuthority(_ certificate: Certificate) -> Bool {
        guard let constraints = try? certificate.extensions.basicConstraints else {
            // Missing, or present but not readable.
            return certificate.extensions[oid: .X509ExtensionID.basicConstraints] == nil
        }
        return constraints == .notCertificateAuthority
    }

    private static func isAuthority(_ certificate: Certificate, over pathLength: Int) -> Bool {
        guard case .isCertificateAuthority(let most)? = try? certificate.extensions.basicConstraints else {
            return false
        }
        return most.map { $0 >= pathLength } ?? true
    }

    private static func isForDocuments(_ certificate: Certificate) -> Bool {
        guard let usage = try? certificate.extensions.keyUsage else { return false }
        return usage.digitalSignature && !usage.keyCertSign
    }

    private static func isForCertificates(_ certificate: Certificate) -> Bool {
        guard let usage = try? certificate.extensions.keyUsage else { return false }
        return usage.keyCertSign
    }
}

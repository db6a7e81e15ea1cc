// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Verifies documents against a policy.
///
/// A verification takes about as long as a few P-384 signatures, stores nothing and needs no network. As AWS specifies,
/// revocation lists are not used; instead a document's own certificate is valid for only three hours.
public struct AttestationVerifier: Sendable {
    private let policy: AttestationPolicy

    /// Creates a verifier for a policy.
    public init(policy: AttestationPolicy) {
        self.policy = policy
    }

    /// The time at which the certificates must be valid and the document's age is measured.
    public enum Instant: Equatable, Sendable {
        /// The time that the document states, for documents kept as evidence. Age and future dates are then not
        /// checked.
        case documentTime
        /// Milliseconds since 1970, for documents that must be current.
        case at(milliseconds: Int64)
    }

    /// Verifies a document.
    ///
    /// Checks in this order: form and limits, signature, certificates up to one of the policy's roots, their validity,
    /// and then the policy: age, nonce, measurements. Certificates are accepted one minute early or late, because
    /// clocks differ.
    ///
    /// - Parameter bytes: the whole document as received.
    /// - Throws: the first error found; never `badPolicy` or `badRootFile`.
    public func verify(_ bytes: [UInt8], at instant: Instant) async throws(AttestationError) -> VerifiedAttestation {
        let candidate = try Candidate(bytes, at: instant, roots: policy.roots)
        return try conclude(candidate, at: instant, await candidate.flawInSignatures())
    }

    /// Verifies a document like ``verify(_:at:)``, but entirely on the calling thread: for a process that must not
    /// start other threads.
    package func verifyHere(
        _ bytes: [UInt8], at instant: Instant
    ) throws(AttestationError) -> VerifiedAttestation {
        let candidate = try Candidate(bytes, at: instant, roots: policy.roots)
        // Without an answer, nothing was verified.
        let flaw = CallingThread.run { await candidate.flawInSignatures() } ?? .badChain
        return try conclude(candidate, at: instant, flaw)
    }
}

// MARK: Steps

extension AttestationVerifier {
    /// A document with a valid signature, whose certificates fit together except for their signatures, not yet
    /// verified.
    private struct Candidate: Sendable {
        let document: AttestationDocument
        let root: RootFingerprint
        let validity: ClosedRange<Int64>
        /// The time of the check, in milliseconds since 1970.
        let time: Int64
        private let chainPolicy: NitroChainPolicy

        init(_ bytes: [UInt8], at instant: Instant, roots: [RootFingerprint]) throws(AttestationError) {
            let signed = try SignedDocument(parsing: bytes)
            document = signed.document
            let chain = try CertificateChain(of: document)
            guard let key = chain.documentKey else { throw .untrusted(.algorithm) }
            guard signed.isSigned(by: key) else { throw .badSignature }
            root = try Self.root(of: document, among: roots)
            chainPolicy = try NitroChainPolicy(chain)
            time =
                switch instant {
                case .documentTime: Int64(clamping: document.timestamp)
                case .at(let milliseconds): milliseconds
                }
            validity = try chain.validity(orErrorAt: time)
        }

        private static func root(
            of document: AttestationDocument, among roots: [RootFingerprint]
        ) throws(AttestationError) -> RootFingerprint {
            guard let certificate = document.certificateBundle.first else { throw .malformed(.certificateBundle) }
            let root = RootFingerprint(ofCertificate: certificate)
            guard roots.contains(root) else { throw .untrusted(.otherRoot) }
            return root
        }

        /// If the certificates are not valid at that time, they are verified for the nearest time at which they are: an
        /// expired certificate is only reported if the chain is otherwise valid.
        func flawInSignatures() async -> AttestationError.Flaw? {
            await chainPolicy.flawInSignatures(at: min(max(time, validity.lowerBound), validity.upperBound))
        }
    }

    /// Completes the checks once the result for the certificates' signatures is known.
    private func conclude(
        _ candidate: Candidate, at instant: Instant, _ flaw: AttestationError.Flaw?
    ) throws(AttestationError) -> VerifiedAttestation {
        if let flaw { throw .untrusted(flaw) }
        guard candidate.time <= candidate.validity.upperBound else { throw .expired }
        // The years of a certificate have four digits, so this cannot overflow.
        let beginning = candidate.validity.lowerBound - AttestationPolicy.clockTolerance
        guard candidate.time >= beginning else { throw .notYetValid }
        try policy.check(candidate.document, at: instant)
        return VerifiedAttestation(
            document: candidate.document, root: candidate.root, validity: candidate.validity)
    }
}

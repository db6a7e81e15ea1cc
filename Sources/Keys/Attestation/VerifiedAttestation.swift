// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A document that was verified against a policy. Only ``AttestationVerifier`` creates one.
public struct VerifiedAttestation: Equatable, Sendable {
    /// The content of the document.
    public let document: AttestationDocument
    /// The root that attests the document, one of the policy's.
    public let root: RootFingerprint
    /// The period in which all certificates are valid, in milliseconds since 1970. Both ends are whole seconds and
    /// included. For a document of AWS, it is the three hours of its own certificate.
    public let validity: ClosedRange<Int64>

    init(document: AttestationDocument, root: RootFingerprint, validity: ClosedRange<Int64>) {
        self.document = document
        self.root = root
        self.validity = validity
    }
}

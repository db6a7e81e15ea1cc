// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import VectorKit

@testable import Attestation

@Suite("the project's sample documents")
struct OwnDocumentTests {
    private static let reasons: [String: AttestationError] = [
        "reject-signature": .badSignature,
        "reject-other-root": .untrusted(.otherRoot),
        "reject-expired": .expired,
        "reject-alg-es256": .malformed(.protectedHeader),
        "reject-no-certificate": .malformed(.certificate),
        "reject-pcr-47": .malformed(.registers),
        "reject-empty-cabundle": .malformed(.certificateBundle),
        "reject-truncated": .malformed(.payload),
    ]

    @Test("there are three valid and eight invalid samples")
    func count() throws {
        let all = try OwnDocuments.all()
        #expect(all.count { $0.expect == "accept" } == 3)
        #expect(Set(all.filter { $0.expect == "reject" }.map(\.id)) == Set(Self.reasons.keys))
    }

    @Test(
        "each sample has the expected content, or is refused with the expected error", arguments: try OwnDocuments.all()
    )
    func verify(vector: DocumentVector) async throws {
        let (document, root) = try OwnDocuments.contents(vector)
        let verifier = AttestationVerifier(policy: AttestationPolicy(roots: [.awsNitro, root]))
        guard let reason = Self.reasons[vector.id] else {
            let verified = try await verifier.verify(document, at: vector.instant)
            #expect(verified.root == root)
            try #require(vector.fields).expect(verified)
            return
        }
        await #expect(throws: reason) { try await verifier.verify(document, at: vector.instant) }
        #expect(throws: reason) { try verifier.verifyHere(document, at: vector.instant) }
    }

    @Test("the samples are refused under the root of AWS")
    func otherRoot() async throws {
        let (document, _) = try OwnDocuments.valid()
        let verifier = AttestationVerifier(policy: AttestationPolicy())
        await #expect(throws: AttestationError.untrusted(.otherRoot)) {
            try await verifier.verify(document, at: .documentTime)
        }
    }
}

@Suite("published documents from AWS", .needsConvertedVectors)
struct PublishedDocumentTests {
    @Test("there are two published documents")
    func count() throws {
        #expect(try PublishedDocuments.all().count == 2)
    }

    @Test("each document verifies under the built-in root and has the expected content", arguments: [0, 1])
    func verify(index: Int) async throws {
        let vector = try PublishedDocuments.all()[index]
        let (document, root) = try PublishedDocuments.contents(vector)
        #expect(root == .awsNitro)
        let verifier = AttestationVerifier(policy: AttestationPolicy())
        let verified = try await verifier.verify(document, at: vector.instant)
        #expect(verified.root == .awsNitro)
        try #require(vector.fields).expect(verified)
        #expect(try await verifier.verify(document, at: .documentTime) == verified)
        #expect(try verifier.verifyHere(document, at: vector.instant) == verified)
    }

    @Test("each document expires with its certificates", arguments: [0, 1])
    func later(index: Int) async throws {
        let vector = try PublishedDocuments.all()[index]
        let (document, _) = try PublishedDocuments.contents(vector)
        let end = try #require(vector.fields).chain_not_after * 1000
        let verifier = AttestationVerifier(policy: AttestationPolicy())
        _ = try await verifier.verify(document, at: .at(milliseconds: end))
        await #expect(throws: AttestationError.expired) {
            try await verifier.verify(document, at: .at(milliseconds: end + 1))
        }
    }
}

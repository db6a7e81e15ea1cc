// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import X509

@testable import Attestation

@Suite("validity of certificates")
struct ValidityTests {
    /// A second within the validity of the leaf, and so of all certificates.
    private static let second = ChainPlan.leafValidity.lowerBound + 3600

    /// The clock tolerance in milliseconds.
    private static let minute: Int64 = 60_000

    @Test("a certificate is accepted from one minute before its start until its end", arguments: 0...ChainPlan.leaf)
    func each(place: Int) async throws {
        let ending = try chain { $0[place].end = Self.second }
        let beginning = try chain { $0[place].beginning = Self.second }
        let instant = Self.second * 1000
        let validity = ChainPlan.leafValidity
        #expect(try await ending.verify(at: instant).validity == validity.lowerBound * 1000...instant)
        #expect(try await beginning.verify(at: instant).validity == instant...validity.upperBound * 1000)
        for late in [1, 1000, Int64.max - instant] {
            await #expect(throws: AttestationError.expired) { try await ending.verify(at: instant + late) }
        }
        #expect(try await beginning.verify(at: instant - Self.minute).validity.lowerBound == instant)
        for early in [Self.minute + 1, instant, instant * 2] {
            await #expect(throws: AttestationError.notYetValid) { try await beginning.verify(at: instant - early) }
        }
        await #expect(throws: AttestationError.notYetValid) { try await beginning.verify(at: .min) }
    }

    @Test("certificates that are never valid at the same time are refused")
    func never() async throws {
        let chain = try chain {
            $0[ChainPlan.region].end = Self.second - 1
            $0[ChainPlan.instance].beginning = Self.second
        }
        await #expect(throws: AttestationError.notYetValid) { try await chain.verify(at: Self.second * 1000 - 1000) }
        await #expect(throws: AttestationError.expired) { try await chain.verify(at: Self.second * 1000 - 999) }
        await #expect(throws: AttestationError.expired) { try await chain.verify(at: Self.second * 1000) }
    }

    @Test("a certificate that ends before it begins is refused")
    func reversed() async throws {
        let chain = try chain {
            $0[ChainPlan.leaf].beginning = Self.second
            $0[ChainPlan.leaf].end = Self.second - 10
        }
        await #expect(throws: AttestationError.expired) { try await chain.verify(at: Self.second * 1000 - 5000) }
    }

    @Test("certificates may be valid from the year 0 to the year 9999")
    func years() async throws {
        let first: Int64 = -62_167_219_200
        let last: Int64 = 253_402_300_799
        let chain = try chain { certificates in
            for place in certificates.indices {
                certificates[place].beginning = first
                certificates[place].end = last
            }
        }
        let document = try chain.plan.with("timestamp", CBOR.unsigned(1)).document(signedBy: try chain.documentKey)
        for instant in [0, last * 1000] {
            #expect(try await chain.verify(document, at: instant).validity == first * 1000...last * 1000)
        }
        // The certificates are valid, but the document is from the future.
        await #expect(throws: AttestationError.future) { try await chain.verify(document, at: first * 1000) }
        await #expect(throws: AttestationError.notYetValid) { try await chain.verify(at: .min) }
        await #expect(throws: AttestationError.expired) { try await chain.verify(at: .max) }
    }

    @Test("a forged chain is reported as forged, not as expired or not yet valid")
    func forgedAndExpired() async throws {
        let forger = Certificate.PrivateKey(try SampleKeys.p384(99))
        let chain = try chain { $0[ChainPlan.region].issuerKey = forger }
        for instant in [0, Int64.max] {
            await #expect(throws: AttestationError.untrusted(.badChain)) { try await chain.verify(at: instant) }
        }
    }

    @Test(
        "at the document's own time, its timestamp must be within the validity of the certificates",
        arguments: [
            (ChainPlan.leafValidity.lowerBound * 1000 - minute - 1, AttestationError.notYetValid),
            (ChainPlan.leafValidity.lowerBound * 1000 - minute, nil), (ChainPlan.leafValidity.upperBound * 1000, nil),
            (ChainPlan.leafValidity.upperBound * 1000 + 1, .expired), (1, .notYetValid), (Int64.max, .expired),
        ] as [(Int64, AttestationError?)])
    func documentTime(timestamp: Int64, error: AttestationError?) async throws {
        try await expect(error, timestamp: UInt64(timestamp))
    }

    @Test("the largest possible timestamp is refused as expired")
    func farFuture() async throws {
        try await expect(.expired, timestamp: .max)
    }

    private func expect(_ error: AttestationError?, timestamp: UInt64) async throws {
        let chain = try ChainPlan().issue()
        let document = try chain.plan.with("timestamp", CBOR.unsigned(timestamp))
            .document(signedBy: try chain.documentKey)
        // At the document's own time, its age is not checked.
        let verifier = AttestationVerifier(policy: AttestationPolicy(roots: [chain.root], maximumAge: 0))
        if let error {
            await #expect(throws: error) { try await verifier.verify(document, at: .documentTime) }
        } else {
            #expect(try await verifier.verify(document, at: .documentTime).document.timestamp == timestamp)
        }
    }

    private func chain(_ change: (inout [CertificatePlan]) -> Void) throws -> IssuedChain {
        var plan = try ChainPlan()
        change(&plan.certificates)
        return try plan.issue()
    }
}

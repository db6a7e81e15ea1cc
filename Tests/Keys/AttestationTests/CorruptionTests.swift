// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import VectorKit

@testable import Attestation

@Suite("changed documents")
struct CorruptionTests {
    @Test("a document with a flipped bit does not decode to the original, and is refused")
    func bits() throws {
        let (document, verifier) = try OwnDocuments.valid()
        let whole = try SignedDocument(parsing: document)
        for (number, index) in document.sampledPlaces.enumerated() {
            var changed = document
            changed[index] ^= 1 << UInt8(number % 8)
            #expect((try? SignedDocument(parsing: changed)) != whole, "byte \(index)")
            #expect(throws: AttestationError.self, "byte \(index)") {
                try verifier.verifyHere(changed, at: .documentTime)
            }
        }
    }

    @Test("a truncated document is not decoded")
    func truncated() throws {
        let (document, _) = try OwnDocuments.valid()
        for count in document.sampledPlaces {
            #expect(throws: AttestationError.self, "\(count) bytes") {
                try AttestationDocument(parsing: Array(document.prefix(count)))
            }
        }
    }

    @Test("a document with a missing or additional byte does not decode to the original")
    func shifted() throws {
        let (document, _) = try OwnDocuments.valid()
        let whole = try SignedDocument(parsing: document)
        for index in document.sampledPlaces {
            var less = document
            less.remove(at: index)
            var more = document
            more.insert(0, at: index)
            for changed in [less, more] {
                #expect((try? SignedDocument(parsing: changed)) != whole, "byte \(index)")
            }
        }
    }
}

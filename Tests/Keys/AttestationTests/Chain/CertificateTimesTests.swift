// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SwiftASN1
import Testing

@testable import Attestation

@Suite("seconds in certificate times")
struct CertificateTimesTests {
    /// The positions of the seconds in both times of a certificate: before a `Z`, in a text of 13 characters.
    private static func seconds(in der: [UInt8]) -> [Int] {
        der.indices.filter { index in
            index >= 2 && index + 14 < der.count && der[index] == 0x17 && der[index + 1] == 13
                && der[index + 14] == UInt8(ascii: "Z")
        }.map { $0 + 12 }
    }

    private static func certificate() throws -> (document: AttestationDocument, seconds: [Int]) {
        let document = try AttestationDocument(parsing: OwnDocuments.valid().document)
        return (document, seconds(in: document.certificate))
    }

    @Test("seconds up to 59 are accepted", arguments: ["00", "09", "59"])
    func clock(text: String) throws {
        let (document, places) = try Self.certificate()
        #expect(places.count == 2)
        for place in places {
            var der = document.certificate
            der.replaceSubrange(place..<place + 2, with: Array(text.utf8))
            #expect(CertificateTimes.areOfTheClock(try DER.parse(der)))
        }
    }

    @Test(
        "leap seconds and invalid seconds are refused in both times", arguments: ["60", "61", "62", "99", "5Z", "Z5"])
    func leap(text: String) throws {
        let (document, places) = try Self.certificate()
        for place in places {
            var der = document.certificate
            der.replaceSubrange(place..<place + 2, with: Array(text.utf8))
            #expect(!CertificateTimes.areOfTheClock(try DER.parse(der)))
        }
    }

    @Test(
        "DER that is not a certificate is refused", arguments: [[5, 0], [0x30, 0], [0x30, 2, 0x30, 0]] as [[UInt8]])
    func none(der: [UInt8]) throws {
        #expect(!CertificateTimes.areOfTheClock(try DER.parse(der)))
    }
}

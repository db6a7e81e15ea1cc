// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import FoundationEssentials
import SwiftASN1
import X509

/// The certificates of a document in the document's order, the only one that is accepted.
struct CertificateChain: Sendable {
    /// The document's own certificate first, the root last; at least two.
    let certificates: [Certificate]
    /// The DER of the algorithm that each certificate names in its signed part. `Certificate` only tells the other one.
    let signedAlgorithms: [ArraySlice<UInt8>?]

    /// Decodes the certificates of a document.
    ///
    /// - Throws: `untrusted(.certificateForm)` if one is not a certificate.
    init(of document: AttestationDocument) throws(AttestationError) {
        var certificates: [Certificate] = []
        var algorithms: [ArraySlice<UInt8>?] = []
        for der in [document.certificate] + document.certificateBundle.reversed() {
            guard let parsed = try? DER.parse(der), CertificateTimes.areOfTheClock(parsed),
                let certificate = try? Certificate(derEncoded: parsed)
            else { throw .untrusted(.certificateForm) }
            certificates.append(certificate)
            // In version 3, the only one that is accepted, it follows the version and the serial number.
            algorithms.append(parsed.children?.first?.children?.dropFirst(2).first?.encodedBytes)
        }
        (self.certificates, signedAlgorithms) = (certificates, algorithms)
    }

    /// The key of the document's own certificate; `nil` if it is not on P-384.
    var documentKey: P384.Signing.PublicKey? {
        certificates.first.flatMap { P384.Signing.PublicKey($0.publicKey) }
    }
}

// MARK: Validity

extension CertificateChain {
    /// The period in which all certificates are valid, in milliseconds since 1970.
    ///
    /// - Parameter instant: decides which error to report if there is no such period.
    /// - Throws: `expired` or `notYetValid` if there is no such period.
    func validity(orErrorAt instant: Int64) throws(AttestationError) -> ClosedRange<Int64> {
        let beginning = certificates.map { Self.milliseconds($0.notValidBefore) }.max() ?? .max
        let end = certificates.map { Self.milliseconds($0.notValidAfter) }.min() ?? .min
        guard beginning <= end else { throw instant > end ? .expired : .notYetValid }
        return beginning...end
    }

    /// The years of a certificate have four digits, so this cannot overflow.
    private static func milliseconds(_ date: Date) -> Int64 {
        Int64(date.timeIntervalSince1970 * 1000)
    }
}

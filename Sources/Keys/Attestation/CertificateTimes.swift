// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SwiftASN1

/// The encoded times of a certificate (RFC 5280, section 4.1.2.5).
enum CertificateTimes {
    /// Whether both times of a certificate end with seconds from 00 to 59 and `Z`.
    ///
    /// ASN.1 allows leap seconds, and its parser accepts them, but the time conversion after it does not expect them. A
    /// certificate is parsed before its signature is verified, so this must be checked first.
    static func areOfTheClock(_ certificate: ASN1Node) -> Bool {
        guard let signed = certificate.children?.first,
            let validity = signed.children?.lazy.compactMap({ times(in: $0) }).first
        else { return false }
        return validity.allSatisfy(endsWithSecond)
    }

    /// The contents of both times, if this part of a certificate has them.
    private static func times(in part: ASN1Node) -> [ArraySlice<UInt8>]? {
        guard part.identifier == .sequence, let parts = part.children, parts.count == 2 else { return nil }
        let times = parts.compactMap { time -> ArraySlice<UInt8>? in
            guard [.utcTime, .generalizedTime].contains(time.identifier), case .primitive(let text) = time.content
            else { return nil }
            return text
        }
        return times.count == 2 ? times : nil
    }

    private static func endsWithSecond(_ text: ArraySlice<UInt8>) -> Bool {
        let end = Array(text.suffix(3))
        return end.count == 3 && (UInt8(ascii: "0")...UInt8(ascii: "5")).contains(end[0])
            && (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(end[1]) && end[2] == UInt8(ascii: "Z")
    }
}

extension ASN1Node {
    /// `nil` for a primitive node.
    var children: [ASN1Node]? {
        guard case .constructed(let nodes) = content else { return nil }
        return Array(nodes)
    }
}

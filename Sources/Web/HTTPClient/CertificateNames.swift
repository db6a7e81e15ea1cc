// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOSSL

/// The host names that a server's certificate is valid for.
///
/// NIOSSL also accepts a certificate for the IP address that a name resolved to. Public authorities issue those, so
/// anyone who can forge a DNS response could otherwise pose as any host.
struct CertificateNames {
    private let patterns: [[UInt8]]

    init(_ patterns: [[UInt8]]) {
        self.patterns = patterns
    }

    /// nil if it has no IP address, because NIOSSL has then already matched a name.
    init?(besideAddressesIn certificate: NIOSSLCertificate) {
        let names = certificate._subjectAlternativeNames()
        guard names.contains(where: { $0.nameType == .ipAddress }) else { return nil }
        self.init(names.filter { $0.nameType == .dnsName }.map { Array($0.contents) })
    }

    /// A wildcard stands for the whole first label (RFC 9525, section 6.3).
    func contains(_ host: String) -> Bool {
        let wanted = Self.labels(of: Array(host.utf8))
        return patterns.map(Self.labels).contains { pattern in
            pattern == wanted || pattern.count > 2 && pattern == [[UInt8(ascii: "*")]] + wanted.dropFirst()
        }
    }

    private static func labels(of name: [UInt8]) -> [[UInt8]] {
        let (dot, capitals) = (UInt8(ascii: "."), UInt8(ascii: "A")...UInt8(ascii: "Z"))
        let lowercase = name.dropLast(name.last == dot ? 1 : 0).map { capitals.contains($0) ? $0 | 0x20 : $0 }
        return lowercase.split(separator: dot, omittingEmptySubsequences: false).map(Array.init)
    }
}

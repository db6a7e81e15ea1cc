// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import FoundationEssentials

/// An `http://` or `https://` URL without a fragment, by RFC 3986. Each kind of address then says which hosts and paths
/// it accepts.
package struct WebURL: Sendable {
    /// As it is written, in any case.
    package let scheme: String
    /// Decoded, as `USER:PASSWORD`.
    package let credentials: String?
    /// The same as it is written.
    package let writtenCredentials: String?
    /// Without brackets.
    package let host: String
    /// Whether the host is in brackets, as an IPv6 address must be.
    package let isBracketed: Bool
    package let port: UInt16?
    /// The host and the port as they are written.
    package let authority: String
    /// These two are still percent-encoded.
    package let path: String
    package let query: String?

    /// nil for another scheme, for a character that must be percent-encoded, and for a port outside 1 to 65535.
    package init?(_ text: String) {
        guard let url = URLComponents(string: text, encodingInvalidCharacters: false), url.fragment == nil,
            let scheme = url.scheme, ["http", "https"].contains(scheme.lowercased()),
            let host = url.percentEncodedHost, let hostRange = url.rangeOfHost
        else { return nil }
        self.scheme = scheme
        isBracketed = host.hasPrefix("[")
        self.host = isBracketed ? String(host.dropFirst().dropLast()) : host
        port = url.port.flatMap { UInt16(exactly: $0) }
        let hasPort = text[hostRange.upperBound...].hasPrefix(":")
        guard !hasPort || port ?? 0 > 0 else { return nil }
        authority = String(text[hostRange.lowerBound..<(url.rangeOfPort ?? hostRange).upperBound])
        path = url.percentEncodedPath
        query = url.percentEncodedQuery
        writtenCredentials = url.percentEncodedUser.map { "\($0):\(url.percentEncodedPassword ?? "")" }
        credentials = writtenCredentials?.percentDecoded
        guard (credentials == nil) == (writtenCredentials == nil) else { return nil }
    }

    package var isEncrypted: Bool { scheme.lowercased() == "https" }

    /// The path and the query, as a request names them.
    package var target: String { (path.isEmpty ? "/" : path) + (query.map { "?\($0)" } ?? "") }

    /// Whether it has no user, and its port no leading zero.
    package var hasPlainAuthority: Bool { credentials == nil && port.map { authority.hasSuffix(":\($0)") } ?? true }

    /// Whether it ends with its authority.
    package var isOrigin: Bool { path.isEmpty && query == nil }
}

extension StringProtocol {
    /// The text of a part of a URL; nil unless it is percent-encoded UTF-8.
    package var percentDecoded: String? {
        URLComponents(string: "#" + self, encodingInvalidCharacters: false)?.fragment
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import HTTPClient
import URLText

/// The gateway's address: `http` or `https`, a host, and optionally a port and a path prefix.
///
/// Addresses with a user name or password are refused, because other users can read arguments and the environment.
package struct GatewayAddress: Sendable, Equatable {
    /// The environment variable with the address.
    package static let variable = "RENCLAVE_URL"
    /// The address without a slash at its end. It is ASCII without double quotes, backslashes or white space.
    package let text: String
    /// The host in lower case; an IPv6 address has no brackets.
    package let host: String
    package let port: UInt16?
    /// Empty, or a slash and more.
    package let path: String
    package let isEncrypted: Bool

    /// The address where `renclave-host` listens by default.
    package static let standard = GatewayAddress(loopbackPort: 3000)

    /// The rule for addresses, for error messages.
    package static let rule =
        """
        must be an http:// or https:// URL with a host, an optional port and path, and no user name, query or \
        fragment
        """

    /// - Returns: `nil` if the text breaks ``rule``.
    package init?(_ text: String) {
        guard let url = URLParts(text), let given = HostAndPort(url.authority, allowingLeadingZeros: true),
            Self.isValid(given), let path = Self.path(url.path)
        else { return nil }
        self.text = "\(url.scheme.lowercased())://\(url.authority.lowercased())\(path)"
        host = given.host.lowercased()
        port = given.port
        self.path = String(path)
        isEncrypted = url.isEncrypted
    }

    private init(loopbackPort: UInt16) {
        text = "http://127.0.0.1:\(loopbackPort)"
        host = "127.0.0.1"
        port = loopbackPort
        path = ""
        isEncrypted = false
    }

    package var origin: HTTPOrigin {
        HTTPOrigin(host: host, port: port ?? (isEncrypted ? 443 : 80), isEncrypted: isEncrypted)
    }

    /// Whether both reach the same gateway, with or without the scheme's usual port.
    func isSamePlace(as other: GatewayAddress) -> Bool { origin == other.origin && path == other.path }

    /// Whether data sent to this address stays on this machine.
    package var isLoopback: Bool {
        if host == "localhost" || host.hasSuffix(".localhost") || host == "::1" { return true }
        let octets = host.split(separator: ".", omittingEmptySubsequences: false).map { UInt8($0) }
        return octets.count == 4 && octets.allSatisfy { $0 != nil } && octets.first == 127
    }

    private static func isValid(_ given: HostAndPort) -> Bool {
        let bytes = given.host.utf8
        if given.isBracketed {
            return given.host.contains(":") && bytes.allSatisfy { $0.isHexDigit || ":.".utf8.contains($0) }
        }
        return !bytes.isEmpty && bytes.allSatisfy { $0.isAlphanumeric || "-._".utf8.contains($0) }
    }

    /// The path without slashes at its end, or nil if it has characters that RFC 3986 §3.3 does not allow.
    private static func path(_ text: Substring) -> Substring? {
        var bytes = text.utf8[...]
        while let byte = bytes.popFirst() {
            if byte == UInt8(ascii: "%") {
                guard bytes.prefix(2).count == 2, bytes.prefix(2).allSatisfy({ $0.isHexDigit }) else { return nil }
                bytes = bytes.dropFirst(2)
            } else if !byte.isAlphanumeric, !"-._~!$&'()*+,;=:@/".utf8.contains(byte) {
                return nil
            }
        }
        var path = text
        while path.hasSuffix("/") { path.removeLast() }
        return path
    }
}

extension UInt8 {
    fileprivate var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }

    fileprivate var isHexDigit: Bool {
        isDigit || (UInt8(ascii: "a")...UInt8(ascii: "f")).contains(self | 0x20)
    }

    fileprivate var isAlphanumeric: Bool {
        isDigit || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self | 0x20)
    }
}

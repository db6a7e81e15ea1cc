// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import HTTPClient
package import Session
import URLText

/// The gateway's address: `http` or `https`, a host, and optionally a port and a path prefix.
///
/// Addresses with a user name or password are refused, because other users can read arguments and the environment.
package struct GatewayAddress: Sendable, Equatable {
    /// The environment variable with the address.
    package static let variable = "RENCLAVE_URL"
    /// The environment variable that, if it's `1`, lets secrets go to another machine over plain HTTP.
    package static let plainHTTPVariable = "RENCLAVE_ALLOW_HTTP"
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
        guard let url = WebURL(text), url.credentials == nil, url.query == nil, Self.hasValidHost(url) else {
            return nil
        }
        path = String(url.path.dropLast(url.path.reversed().prefix { $0 == "/" }.count))
        self.text = "\(url.scheme.lowercased())://\(url.authority.lowercased())\(path)"
        host = url.host.lowercased()
        port = url.port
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

    /// Whether others on the network can read what is sent to this address.
    package var isExposed: Bool { !isEncrypted && !isLoopback }

    /// Refuses to send secrets unencrypted to another machine, unless ``plainHTTPVariable`` allows it.
    ///
    /// - Parameter secrets: What would be sent, such as "the words".
    /// - Throws: A misuse that names only the host, because a signer's path is its token.
    package func requireEncryption(of secrets: String, in session: any ToolSession) throws(CommandFailure) {
        guard isExposed, session.environment(Self.plainHTTPVariable) != "1" else { return }
        throw .misuse(
            "The connection to \(host) isn't encrypted, so others on the network could read \(secrets).",
            hint: "Use https. If you trust everyone on that network, set \(Self.plainHTTPVariable)=1.")
    }

    private static func hasValidHost(_ url: WebURL) -> Bool {
        if url.isBracketed {
            return url.host.contains(":") && url.host.allSatisfy { $0.isHexDigit || ":.".contains($0) }
        }
        return !url.host.isEmpty && url.host.allSatisfy { $0.isLetter || $0.isNumber || "-._".contains($0) }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Settings
import TAPNetwork
import URLText

/// A gateway of the fleet, as named in `PEERS`. One name can stand for several instances.
package struct PeerAddress: Hashable, Sendable {
    /// A name or an IPv4 address in lower case, or an IPv6 address without its brackets.
    let host: String
    let port: UInt16
    /// Whether the host is an address, which needs no lookup.
    let isNumeric: Bool
    let isSecure: Bool

    /// Reads `http://HOST:PORT`; nil for anything else, such as a URL with a path or a user name.
    package init?(text: String) {
        guard let url = WebURL(text), url.scheme == url.scheme.lowercased(), url.isOrigin, url.hasPlainAuthority,
            let port = url.port, let kind = WebAddress.Host(url)
        else { return nil }
        self.port = port
        host = url.host.lowercased()
        isNumeric = if case .address = kind { true } else { false }
        isSecure = url.isEncrypted
    }

    /// The host and port as in a URL.
    var authority: String {
        "\(Self.bracketed(host)):\(port)"
    }

    /// Adds brackets to an IPv6 address; other hosts stay unchanged.
    static func bracketed(_ host: String) -> String {
        host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]" : host
    }
}

extension PeerAddress: CustomStringConvertible {
    /// As in `PEERS`.
    package var description: String { "\(isSecure ? "https" : "http")://\(authority)" }
}

extension PeerAddress {
    /// Reads a comma-separated list; nil if a peer is invalid or occurs twice.
    static func list(_ text: String) -> [PeerAddress]? {
        SettingText.names(text) { PeerAddress(text: $0) }
    }
}

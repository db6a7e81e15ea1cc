// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Settings
import TAPNetwork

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
        isSecure = text.hasPrefix("https://")
        let scheme = isSecure ? "https://" : "http://"
        guard text.utf8.starts(with: scheme.utf8) else { return nil }
        let authority = text.dropFirst(scheme.count)
        guard let colon = authority.utf8.lastIndex(of: UInt8(ascii: ":")) else { return nil }
        let portText = authority[authority.utf8.index(after: colon)...]
        guard let port = SettingText.unsigned(portText, in: 1...UInt16.max) else { return nil }
        self.port = port
        let host = authority[..<colon]
        if host.utf8.first == UInt8(ascii: "["), host.utf8.last == UInt8(ascii: "]") {
            self.host = host.dropFirst().dropLast().lowercased()
            isNumeric = true
            guard IPAddress(text: self.host)?.isIPv6 == true else { return nil }
        } else {
            self.host = host.lowercased()
            isNumeric = IPAddress(text: self.host)?.isIPv6 == false
            guard isNumeric || HostName(text: self.host) != nil else { return nil }
        }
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

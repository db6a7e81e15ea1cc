// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import URLText

/// The address of an unencrypted page: `http://HOST[:PORT][/PATH]`.
package struct WebAddress: Hashable, Sendable {
    /// The host in the address.
    package enum Host: Hashable, Sendable {
        case address(IPAddress)
        case name(HostName)

        /// nil unless it is a name, an IPv4 address, or an IPv6 address in brackets.
        package init?(_ given: WebURL) {
            if let address = IPAddress(text: given.host) {
                guard address.isIPv6 == given.isBracketed else { return nil }
                self = .address(address)
            } else {
                guard !given.isBracketed, let name = HostName(text: given.host) else { return nil }
                self = .name(name)
            }
        }
    }

    package let host: Host
    package let port: UInt16
    /// Path and query in visible ASCII, from the first slash on.
    package let path: String
    /// The text as configured.
    package let text: String

    /// Reads at most 2048 bytes; nil for anything else, including other schemes, user names and fragments.
    package init?(text: String) {
        guard text.utf8.count <= 2048, let url = WebURL(text), url.scheme == "http", url.hasPlainAuthority,
            let host = Host(url)
        else { return nil }
        self.host = host
        port = url.port ?? 80
        path = url.target
        self.text = text
    }

    /// The value of a `Host` header: with the port only if it is not the default.
    var authority: String {
        let host =
            switch host {
            case .address(let address): address.bracketed
            case .name(let name): name.text
            }
        return port == 80 ? host : "\(host):\(port)"
    }
}

extension WebAddress: CustomStringConvertible {
    /// The text as configured.
    package var description: String { text }
}

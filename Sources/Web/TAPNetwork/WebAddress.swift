// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The address of an unencrypted page: `http://HOST[:PORT][/PATH]`.
package struct WebAddress: Hashable, Sendable {
    /// The host in the address.
    package enum Host: Hashable, Sendable {
        case address(IPAddress)
        case name(HostName)
    }

    package let host: Host
    package let port: UInt16
    /// Path and query in visible ASCII, from the first slash on.
    package let path: String
    /// The text as configured.
    package let text: String

    /// Reads at most 2048 bytes; nil for anything else, including other schemes, user names and fragments.
    package init?(text: String) {
        let scheme = "http://"
        guard text.utf8.count <= 2048, text.utf8.allSatisfy({ (0x21...0x7E).contains($0) && $0 != UInt8(ascii: "#") }),
            text.utf8.prefix(scheme.utf8.count).elementsEqual(scheme.utf8)
        else { return nil }
        let rest = text.dropFirst(scheme.count)
        let authority = rest.prefix { $0 != "/" }
        guard let (host, port) = PortText.split(authority), let host = Self.host(host) else { return nil }
        self.host = host
        self.port = port ?? 80
        let path = rest[authority.endIndex...]
        self.path = path.isEmpty ? "/" : String(path)
        self.text = text
    }

    private static func host(_ text: Substring) -> Host? {
        if text.utf8.first == UInt8(ascii: "[") {
            guard let address = IPAddress(text: String(text.dropFirst().dropLast())), address.isIPv6 else { return nil }
            return .address(address)
        }
        if let address = IPAddress(text: String(text)), !address.isIPv6 { return .address(address) }
        return HostName(text: String(text)).map(Host.name)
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

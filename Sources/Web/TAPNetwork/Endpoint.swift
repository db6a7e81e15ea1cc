// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import URLText

/// An address with a UDP or TCP port.
package struct Endpoint: Hashable, Sendable {
    /// The port of a name server, if the text has none.
    package static let namePort: UInt16 = 53

    package let address: IPAddress
    package let port: UInt16

    package init(address: IPAddress, port: UInt16) {
        self.address = address
        self.port = port
    }

    /// Reads `192.0.2.1`, `192.0.2.1:5353`, `2001:db8::1` or `[2001:db8::1]:5353`; nil for anything else, including
    /// names.
    ///
    /// - Parameter defaultPort: used if the text has no port.
    package init?(text: String, defaultPort: UInt16 = Self.namePort) {
        if let address = IPAddress(text: text) {
            self.init(address: address, port: defaultPort)
            return
        }
        guard let url = WebURL("http://\(text)"), url.isOrigin, url.hasPlainAuthority, let port = url.port,
            case .address(let address) = WebAddress.Host(url)
        else { return nil }
        self.init(address: address, port: port)
    }
}

extension Endpoint: CustomStringConvertible {
    /// The text, always with the port.
    package var description: String { "\(address.bracketed):\(port)" }
}

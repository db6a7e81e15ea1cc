// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
import Glibc
import Session
import TAPNetwork

/// The host and port at which others reach a server's gateway.
package struct ServerAddress: Sendable {
    /// The rule for addresses, for error messages.
    package static let rule =
        "must be a host name or IP address, with an optional port of 1024 or higher, such as vault.example.com:3000"
    private static let usualPort: UInt16 = 3000

    /// With `https` and the port.
    package let gateway: GatewayAddress
    /// The same gateway, from this machine.
    let local: GatewayAddress
    let port: UInt16

    /// - Returns: nil if the text breaks ``rule``.
    package init?(_ text: String) {
        guard let given = GatewayAddress("https://" + text.trimmingPrefix("https://")), given.path.isEmpty else {
            return nil
        }
        let numeric = IPAddress(text: given.host)
        let isHost = numeric.map { $0.bytes.contains { $0 != 0 } } ?? (HostName(text: given.host) != nil)
        let port = given.port ?? Self.usualPort
        guard isHost, port >= 1024, let gateway = GatewayAddress("https://\(numeric?.bracketed ?? given.host):\(port)"),
            let loopback = GatewayAddress("https://127.0.0.1:\(port)")
        else { return nil }
        self.gateway = gateway
        self.port = port
        local = numeric != nil && gateway.isLoopback ? gateway : loopback
    }

    static func ofThisMachine() throws(CommandFailure) -> ServerAddress {
        var name = [CChar](repeating: 0, count: 256)
        // The buffer has room for the count, and its last byte stays zero.
        _ = unsafe gethostname(&name, 255)
        let bytes = name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
        guard let address = ServerAddress(String(decoding: bytes, as: UTF8.self)) else {
            throw .misuse(
                "This machine has no valid host name.", hint: "Specify its host name or IP address with --address.")
        }
        return address
    }

    /// nil if the host is an address.
    var name: String? { IPAddress(text: gateway.host) == nil ? gateway.host : nil }

    /// `HOST_ADDRESS`. Behind NAT, no interface has the address that others use.
    var listening: String {
        if gateway.isLoopback { return local.host }
        return gateway.host.contains(":") ? "::" : "0.0.0.0"
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The current status of a TAP interface.
package struct TAPStatus: Equatable, Sendable {
    /// Whether the guest has NAT.
    package enum NAT: Equatable, Sendable {
        /// Our table exists.
        case on
        case off
        /// The packet filter cannot be read.
        case unknown(TAPError)
    }

    package let name: TAPName
    /// Nil if the interface does not exist.
    package let link: TAPLink?
    /// The interface's IPv4 and IPv6 addresses, in the kernel's order.
    package let addresses: [InterfaceAddress]
    package let nat: NAT
    /// The IPv4 forwarding setting of the whole network namespace; nil if it cannot be read.
    package let isForwarding: Bool?

    /// Creates a status.
    package init(
        name: TAPName,
        link: TAPLink?,
        addresses: [InterfaceAddress],
        nat: NAT,
        isForwarding: Bool?
    ) {
        self.name = name
        self.link = link
        self.addresses = addresses
        self.nat = nat
        self.isForwarding = isForwarding
    }

    /// Whether this is a TAP interface that is up and has this address.
    package func isReady(with address: InterfaceAddress) -> Bool {
        guard let link, case .tap = link.kind else { return false }
        return link.isUp && addresses.contains(address)
    }
}

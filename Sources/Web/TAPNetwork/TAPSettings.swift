// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The requested properties of a TAP interface.
package struct TAPSettings: Equatable, Sendable {
    package let name: TAPName
    /// The host's IPv4 address.
    package let address: InterfaceAddress
    /// The guest's address in the same network. It is only shown; the guest must set it.
    package let guest: IPAddress
    /// The user who may attach a guest without privileges; nil to require CAP_NET_ADMIN.
    package let owner: UInt32?
    /// Whether the guest reaches what the host reaches, through NAT.
    package let hasNAT: Bool

    /// - Throws: ``TAPSettingsFault`` if the two addresses cannot be a host and a guest in one network.
    package init(
        name: TAPName,
        address: InterfaceAddress,
        guest: IPAddress,
        owner: UInt32? = nil,
        hasNAT: Bool = false
    ) throws(TAPSettingsFault) {
        guard !address.address.isIPv6, !guest.isIPv6 else { throw .notIPv4 }
        guard (8...30).contains(address.prefixLength) else { throw .prefixOutOfRange }
        guard address.isOfHost(address.address) else { throw .addressUnusable }
        guard address.contains(guest) else { throw .guestOutside }
        guard guest != address.address, address.isOfHost(guest) else { throw .guestUnusable }
        self.name = name
        self.address = address
        self.guest = guest
        self.owner = owner
        self.hasNAT = hasNAT
    }

    /// The guest's address with the prefix length, as the guest must set it.
    package var guestAddress: InterfaceAddress? {
        InterfaceAddress(address: guest, prefixLength: address.prefixLength)
    }
}

/// Why two addresses cannot be a host and a guest.
package enum TAPSettingsFault: Error, Equatable, Sendable {
    /// One of the two is an IPv6 address.
    case notIPv4
    /// The prefix must have 8 to 30 bits, which leaves room for a host and a guest.
    case prefixOutOfRange
    /// The host's address is the network address, the broadcast address, or reserved for another purpose.
    case addressUnusable
    /// The guest's address is in another network.
    case guestOutside
    /// The guest's address is the host's, the network address or the broadcast address.
    case guestUnusable
}

extension InterfaceAddress {
    /// Whether an IPv4 address can belong to a host in this network: it is neither the first nor the last one, and in a
    /// class for hosts (RFC 1122, 3.2.1.3).
    fileprivate func isOfHost(_ host: IPAddress) -> Bool {
        let parts = host.bytes.enumerated().map { index, byte in
            byte & UInt8(truncatingIfNeeded: 0xFF >> min(max(prefixLength - index * 8, 0), 8))
        }
        let ends = host.bytes.indices.map { UInt8(truncatingIfNeeded: 0xFF >> min(max(prefixLength - $0 * 8, 0), 8)) }
        guard let first = host.bytes.first, (1...223).contains(first), first != 127 else { return false }
        return parts != ends && parts.contains { $0 != 0 }
    }

    /// Whether the two networks have an address in common.
    func overlaps(_ other: InterfaceAddress) -> Bool {
        contains(other.network) || other.contains(network)
    }
}

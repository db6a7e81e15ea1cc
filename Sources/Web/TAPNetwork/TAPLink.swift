// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A network interface, with the properties that matter for a TAP interface.
package struct TAPLink: Equatable, Sendable {
    /// The kind of the interface.
    package enum Kind: Equatable, Sendable {
        /// Passes Ethernet frames to a process.
        ///
        /// - Parameter owner: the user who may attach to it without privileges, if any.
        case tap(owner: UInt32?)
        /// The kernel's name for the kind, such as `dummy` or `tun`; empty for real devices.
        case other(String)
    }

    /// The kernel's index of the interface.
    package let index: Int32
    package let kind: Kind
    /// The alias, a free text that `ip link` shows.
    package let alias: String
    package let isUp: Bool
    /// Whether a guest's process is attached.
    package let hasCarrier: Bool
    /// The longest packet in bytes.
    package let mtu: UInt32
    /// Bytes received from the guest.
    package let receivedBytes: UInt64
    /// Bytes sent to the guest.
    package let sentBytes: UInt64

    /// Creates a description of an interface.
    package init(
        index: Int32,
        kind: Kind,
        alias: String,
        isUp: Bool,
        hasCarrier: Bool,
        mtu: UInt32,
        receivedBytes: UInt64,
        sentBytes: UInt64
    ) {
        self.index = index
        self.kind = kind
        self.alias = alias
        self.isUp = isUp
        self.hasCarrier = hasCarrier
        self.mtu = mtu
        self.receivedBytes = receivedBytes
        self.sentBytes = sentBytes
    }

    /// The alias that `up` gives to an interface before it becomes persistent; an interface without it is not ours. It
    /// disappears with the interface, and with a restart.
    package static let mark = "made by renclave network up"

    /// The alias that replaces the mark before NAT is added. The packet filter's table records the same setting, but
    /// other programs may remove all tables at once.
    ///
    /// - Parameter wasForwarding: whether packets were forwarded before.
    package static func natMark(wasForwarding: Bool) -> String {
        "\(mark) --nat; net.ipv4.ip_forward was \(wasForwarding ? 1 : 0)"
    }

    /// Whether `up` created the interface.
    package var isOurs: Bool { alias.utf8.elementsEqual(Self.mark.utf8) || hasNATMark }

    /// Whether `up` created the interface and added NAT, or started to.
    package var hasNATMark: Bool { wasForwarding != nil }

    /// Whether packets were forwarded before NAT was added, according to the alias; nil if it does not mention NAT.
    var wasForwarding: Bool? {
        [false, true].first { alias.utf8.elementsEqual(Self.natMark(wasForwarding: $0).utf8) }
    }
}

/// An address and the interface that has it.
package struct TAPNeighbour: Equatable, Sendable {
    /// The interface's index.
    package let index: Int32
    /// The interface's name; empty if it no longer exists.
    package let interface: String
    package let address: InterfaceAddress

    /// Creates an address of an interface.
    package init(index: Int32, interface: String, address: InterfaceAddress) {
        self.index = index
        self.interface = interface
        self.address = address
    }
}

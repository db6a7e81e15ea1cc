// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The kernel's information about a network interface.
package struct InterfaceStatus: Sendable, Equatable {
    /// The status of an interface that does not exist.
    package static let missing = InterfaceStatus(
        exists: false, isUp: false, hasCarrier: false, mtu: 0, addresses: [], receivedBytes: 0, sentBytes: 0
    )

    package let exists: Bool
    /// Whether the interface is up (IFF_UP). A TAP interface can be up without a process attached.
    package let isUp: Bool
    /// Whether the other end is connected: for a TAP interface, a process that has it open.
    package let hasCarrier: Bool
    /// The longest packet in bytes.
    package let mtu: UInt32
    /// IPv4 and IPv6, in the kernel's order.
    package let addresses: [InterfaceAddress]
    package let receivedBytes: UInt64
    package let sentBytes: UInt64

    package init(
        exists: Bool,
        isUp: Bool,
        hasCarrier: Bool,
        mtu: UInt32,
        addresses: [InterfaceAddress],
        receivedBytes: UInt64,
        sentBytes: UInt64
    ) {
        self.exists = exists
        self.isUp = isUp
        self.hasCarrier = hasCarrier
        self.mtu = mtu
        self.addresses = addresses
        self.receivedBytes = receivedBytes
        self.sentBytes = sentBytes
    }
}

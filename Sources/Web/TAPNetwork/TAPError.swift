// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a TAP interface could not be created, removed or read.
package enum TAPError: Error, Equatable, Sendable {
    /// `/dev/net/tun` does not exist, or has no driver.
    case deviceFileMissing
    /// `/dev/net/tun` exists, but this process may not open it.
    case deviceFileClosed
    /// The process needs CAP_NET_ADMIN in the network namespace.
    case notPermitted
    /// Another `up` or `down` is running in this network namespace and does not end.
    case busy
    /// An interface of this name has another kind, as named by the kernel; empty for a real device.
    case notTAP(kind: String)
    /// A TAP interface of this name was not created by us, and does not fit the settings.
    case madeByOthers
    /// Our interface of this name has these addresses instead.
    case otherAddresses([InterfaceAddress])
    /// Our interface of this name belongs to this user instead; nil for none.
    case otherOwner(UInt32?)
    /// Another interface has an address in the same network.
    case networkInUse(interface: String, address: InterfaceAddress)
    /// The program `nft` is not installed.
    case ruleProgramMissing
    /// The program `nft` failed; with the first line of its error.
    case ruleProgramFailed(String)
    /// A packet filter table with our name was not created by us.
    case tableOfOthers(String)
    /// Forwarding is off, and the kernel's setting is read-only here.
    case forwardingReadOnly
    /// A call to the kernel failed with this `errno`.
    case failed(TAPCall, errno: Int32)
}

/// A call to the kernel.
package enum TAPCall: String, Sendable {
    case locking = "the network namespace cannot be locked"
    case openingDevice = "/dev/net/tun cannot be opened"
    case makingInterface = "the interface cannot be created"
    case settingOwner = "the interface's owner cannot be set"
    case settingAlias = "the interface's alias cannot be set"
    case keepingInterface = "the interface cannot be made persistent"
    case readingInterface = "the interface cannot be read"
    case readingAddresses = "the addresses cannot be read"
    case addingAddress = "the address cannot be set"
    case switchingOn = "the interface cannot be brought up"
    case removingInterface = "the interface cannot be removed"
    case readingForwarding = "net.ipv4.ip_forward cannot be read"
    case settingForwarding = "net.ipv4.ip_forward cannot be set"
    case runningRuleProgram = "nft cannot be run"
}

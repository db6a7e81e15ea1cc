// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The address of an interface with its prefix length, such as `192.168.100.2/24`.
package struct InterfaceAddress: Hashable, Sendable {
    /// The default address of the guest behind ``InterfaceName/tap0``.
    package static let usualGuest = InterfaceAddress(known: IPAddress(192, 168, 100, 2), prefixLength: 24)

    package let address: IPAddress
    /// In bits: 0 to 32 for IPv4, 0 to 128 for IPv6.
    package let prefixLength: Int

    private init(known address: IPAddress, prefixLength: Int) {
        self.address = address
        self.prefixLength = prefixLength
    }

    /// Nil if the prefix is longer than the address.
    package init?(address: IPAddress, prefixLength: Int) {
        guard (0...address.bitCount).contains(prefixLength) else { return nil }
        self.address = address
        self.prefixLength = prefixLength
    }

    /// Reads `192.168.100.2/24` or `fd00::2/64`; nil for anything else, including a missing prefix.
    package init?(text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, let address = IPAddress(text: String(parts[0])) else { return nil }
        let digits = parts[1].utf8
        guard (1...3).contains(digits.count),
            digits.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }),
            digits.count == 1 || digits.first != UInt8(ascii: "0"), let length = Int(parts[1])
        else { return nil }
        self.init(address: address, prefixLength: length)
    }
}

extension InterfaceAddress {
    /// Whether `other` is in the same network, based on the prefix.
    package func contains(_ other: IPAddress) -> Bool {
        other.bitCount == address.bitCount && Self.masked(other, prefixLength) == network.bytes
    }

    /// The first address of the network: every bit after the prefix is zero.
    package var network: IPAddress {
        IPAddress(bytes: Self.masked(address, prefixLength)) ?? address
    }

    private static func masked(_ address: IPAddress, _ length: Int) -> [UInt8] {
        address.bytes.enumerated().map { index, byte in
            let kept = min(max(length - index * 8, 0), 8)
            return byte & ~UInt8(truncatingIfNeeded: 0xFF >> kept)
        }
    }
}

extension InterfaceAddress: CustomStringConvertible {
    package var description: String { "\(address)/\(prefixLength)" }
}

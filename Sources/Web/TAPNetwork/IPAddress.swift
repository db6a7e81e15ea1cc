// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Glibc

/// An IPv4 or IPv6 address, without a zone.
package struct IPAddress: Hashable, Sendable {
    /// In network byte order: 4 bytes for IPv4, 16 for IPv6.
    package let bytes: [UInt8]

    /// Creates an address from 4 or 16 bytes in network byte order; nil for any other length.
    package init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 4 || bytes.count == 16 else { return nil }
        self.bytes = Array(bytes)
    }

    /// Creates an IPv4 address from its four numbers.
    package init(_ first: UInt8, _ second: UInt8, _ third: UInt8, _ fourth: UInt8) {
        bytes = [first, second, third, fourth]
    }

    /// Reads `192.0.2.1` (four decimal numbers without leading zeros) or `2001:db8::1`; nil for anything else,
    /// including zones and brackets.
    package init?(text: String) {
        // The C function would stop at a zero byte.
        guard !text.utf8.contains(0) else { return nil }
        var four = in_addr()
        var six = in6_addr()
        // Unsafe: the address family says which of the two structures is filled in, and only that one is read.
        if unsafe inet_pton(AF_INET, text, &four) == 1 {
            bytes = unsafe withUnsafeBytes(of: four) { unsafe Array($0) }
        } else if unsafe inet_pton(AF_INET6, text, &six) == 1 {
            bytes = unsafe withUnsafeBytes(of: six) { unsafe Array($0) }
        } else {
            return nil
        }
    }

    /// Whether this is an IPv6 address.
    package var isIPv6: Bool { bytes.count == 16 }

    /// Whether it is in 127.0.0.0/8 or is ::1.
    package var isLoopback: Bool {
        isIPv6 ? bytes.last == 1 && bytes.dropLast().allSatisfy { $0 == 0 } : bytes.first == 127
    }

    /// The length in bits: 32 or 128.
    package var bitCount: Int { bytes.count * 8 }

    /// The form in a URL: IPv6 in brackets.
    package var bracketed: String { isIPv6 ? "[\(self)]" : description }
}

extension IPAddress: CustomStringConvertible {
    /// The canonical text (RFC 5952 for IPv6), which ``init(text:)`` reads.
    package var description: String {
        guard isIPv6 else { return bytes.map { "\($0)" }.joined(separator: ".") }
        var text = [UInt8](repeating: 0, count: Int(INET6_ADDRSTRLEN))
        // Unsafe: both buffers outlive the call, which gets their length.
        let isWritten = unsafe text.withUnsafeMutableBytes { room in
            unsafe inet_ntop(
                AF_INET6, bytes, room.baseAddress?.assumingMemoryBound(to: CChar.self), socklen_t(room.count)
            ) != nil
        }
        return isWritten ? String(decoding: text.prefix { $0 != 0 }, as: UTF8.self) : ""
    }
}

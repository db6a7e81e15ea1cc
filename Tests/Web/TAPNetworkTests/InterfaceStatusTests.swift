// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import TAPNetwork
import Testing

@Suite("interface status")
struct InterfaceStatusTests {
    /// The number of bytes that loopback received, from this network namespace's file; `/sys` may belong to another
    /// one.
    private static func received() throws -> UInt64 {
        let table = try String(contentsOfFile: "/proc/self/net/dev", encoding: .utf8)
        let line = try #require(table.split(separator: "\n").first { $0.contains("lo:") })
        let counts = try #require(line.split(separator: ":").last).split(separator: " ")
        return try #require(counts.first.flatMap { UInt64($0) })
    }

    @Test("loopback exists, is up, and has its address")
    func loopback() throws {
        let before = try Self.received()
        let status = try InterfaceStatus.read(.loopback)
        let after = try Self.received()
        #expect(status.exists)
        #expect(status.isUp)
        #expect(status.hasCarrier)
        #expect(status.mtu > 0)
        #expect(status.addresses.map(\.description).contains("127.0.0.1/8"))
        #expect((before...after).contains(status.receivedBytes))
        // Loopback receives everything that it sends.
        #expect((before...after).contains(status.sentBytes))
    }

    @Test("a missing interface is not an error")
    func missing() throws {
        let name = try #require(InterfaceName(text: "renclave-none"))
        #expect(try InterfaceStatus.read(name) == .missing)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("netlink messages")
struct NetlinkTests {
    private static func attribute(_ type: UInt16, _ value: [UInt8]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(native: UInt16(4 + value.count))
        bytes.append(native: type)
        return bytes + value + [UInt8](repeating: 0, count: (4 - value.count % 4) % 4)
    }

    private static func native(_ value: some FixedWidthInteger) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(native: value)
        return bytes
    }

    /// A link with the number 7, in the kernel's format.
    private static func link(flags: UInt32 = 0x1_1043, attributes: [UInt8]? = nil) -> [UInt8] {
        let statistics = (1...24).flatMap { native(UInt64($0) * 1_000_000_000_000) }
        let usual =
            attribute(3, Array("tap0\0".utf8)) + attribute(13, native(UInt32(1000)))
            + attribute(4, native(UInt32(1500)))
            + attribute(23, statistics) + attribute(0x8012, attribute(1, Array("tun\0".utf8)))
        let fixed = native(UInt16(0)) + native(UInt16(1)) + native(Int32(7)) + native(flags) + native(UInt32(0))
        return NetlinkMessage.request(kind: 16, sequence: 1, payload: fixed + (attributes ?? usual))
    }

    private static func address(family: UInt8, prefix: UInt8, _ attributes: [UInt8]) -> [UInt8] {
        let payload = [family, prefix, 0x80, 0] + native(UInt32(7)) + attributes
        return NetlinkMessage.request(kind: 20, sequence: 2, payload: payload)
    }

    private static func only(_ bytes: [UInt8]) throws -> NetlinkMessage {
        let messages = try NetlinkMessage.messages(in: bytes)
        #expect(messages.count == 1)
        return try #require(messages.first)
    }

    @Test("the facts of a link are read")
    func link() throws {
        let link = try InterfaceLink(try Self.only(Self.link()))
        #expect(link.index == 7)
        #expect(link.name == "tap0")
        #expect(link.isUp)
        #expect(link.hasCarrier)
        #expect(link.mtu == 1500)
        #expect(link.receivedBytes == 3_000_000_000_000)
        #expect(link.sentBytes == 4_000_000_000_000)
    }

    @Test(
        "up and carrier are separate flags",
        arguments: [(0, false, false), (0x1003, true, false), (0x10000, false, true)])
    func flags(flags: UInt32, isUp: Bool, hasCarrier: Bool) throws {
        let link = try InterfaceLink(try Self.only(Self.link(flags: flags)))
        #expect(link.isUp == isUp)
        #expect(link.hasCarrier == hasCarrier)
    }

    @Test(
        "a link found by an alternative name is not the requested one", arguments: [("tap0", true), ("tap00", false)])
    func otherName(text: String, isNamed: Bool) throws {
        let name = try #require(InterfaceName(text: text))
        #expect(try InterfaceLink(try Self.only(Self.link())).isNamed(name) == isNamed)
    }

    @Test("a link with a missing or invalid name, MTU or statistics is malformed")
    func badLinks() throws {
        let name = Self.attribute(3, Array("tap0\0".utf8))
        let mtu = name + Self.attribute(4, Self.native(UInt32(1500)))
        let nameless = Self.attribute(4, Self.native(UInt32(1500)))
        let statistics = Self.attribute(23, [UInt8](repeating: 0, count: 32))
        let short = Self.attribute(23, [UInt8](repeating: 0, count: 31))
        let long = Self.attribute(4, [UInt8](repeating: 0, count: 5))
        for attributes in [
            [], mtu, name + statistics, mtu + short, name + long + statistics, nameless + statistics, mtu + [4],
            mtu + statistics + [3, 0, 0, 0],
        ] {
            let message = try Self.only(Self.link(attributes: attributes))
            #expect(throws: NetlinkMessage.Fault.malformed) { try InterfaceLink(message) }
        }
    }

    @Test("an address is read; on a point-to-point link, it is the local one")
    func addresses() throws {
        let four = Self.address(
            family: 2, prefix: 24, Self.attribute(1, [10, 0, 0, 2]) + Self.attribute(2, [10, 0, 0, 1]))
        let six = Self.address(
            family: 10, prefix: 64, Self.attribute(1, [0xFD] + [UInt8](repeating: 0, count: 14) + [1]))
        let messages = try NetlinkMessage.messages(in: four + six)
        #expect(try messages.map { try LinkAddress($0).address.description } == ["10.0.0.1/24", "fd00::1/64"])
        #expect(try messages.map { try LinkAddress($0).index } == [7, 7])
    }

    @Test("a missing address, or one with a wrong length or prefix length, is malformed")
    func badAddresses() throws {
        let bytes = [
            Self.address(family: 2, prefix: 24, []), Self.address(family: 2, prefix: 24, Self.attribute(2, [1, 2, 3])),
            Self.address(family: 2, prefix: 33, Self.attribute(2, [1, 2, 3, 4])),
        ]
        for bytes in bytes {
            let message = try Self.only(bytes)
            #expect(throws: NetlinkMessage.Fault.malformed) { try LinkAddress(message) }
        }
    }

    @Test("a message with a wrong length is malformed")
    func lengths() {
        for length: UInt32 in [0, 15, 21, 1000, UInt32.max] {
            var bytes = NetlinkMessage.request(kind: 16, sequence: 1, payload: [1, 2, 3, 4])
            bytes.replaceSubrange(0..<4, with: Self.native(length))
            #expect(throws: NetlinkMessage.Fault.malformed) { try NetlinkMessage.messages(in: bytes) }
        }
    }

    @Test("an error message has an error number, an acknowledgement has 0")
    func errors() throws {
        for (number, expected) in [(Int32(-19), Int32(19)), (0, 0)] {
            let bytes = NetlinkMessage.request(kind: 2, sequence: 1, payload: Self.native(number) + [1, 2, 3])
            #expect(try Self.only(bytes).errorNumber() == expected)
        }
        for payload in [[], [1, 2, 3], Self.native(Int32(1)), Self.native(Int32.min)] {
            let message = try Self.only(NetlinkMessage.request(kind: 2, sequence: 1, payload: payload))
            #expect(throws: NetlinkMessage.Fault.malformed) { try message.errorNumber() }
        }
    }

    @Test("a link is requested by its name")
    func request() throws {
        let name = try #require(InterfaceName(text: "tap0"))
        let payload = [UInt8](repeating: 0, count: 16) + Self.attribute(3, Array("tap0\0".utf8))
        #expect(InterfaceLink.request(for: name) == payload)
    }

    @Test("a damaged message is read or refused")
    func mutated() {
        let address = Self.address(
            family: 2, prefix: 24, Self.attribute(1, [1, 2, 3, 4]) + Self.attribute(2, [1, 2, 3, 4]))
        var (read, refused) = (0, 0)
        for mutation in mutations(of: Self.link() + address, seed: 8) {
            do throws(NetlinkMessage.Fault) {
                for message in try NetlinkMessage.messages(in: mutation) {
                    if message.kind == NetlinkMessage.Kind.newLink { _ = try InterfaceLink(message) }
                    if message.kind == NetlinkMessage.Kind.newAddress { _ = try LinkAddress(message) }
                    if message.kind == NetlinkMessage.Kind.error { _ = try message.errorNumber() }
                }
                read += 1
            } catch {
                refused += 1
            }
        }
        #expect(read > 100)
        #expect(refused > 100)
    }
}

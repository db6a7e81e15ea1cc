// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TAPNetwork
import Testing

@Suite("addresses as text")
struct AddressTests {
    @Test(
        "IPv4 and IPv6 addresses are accepted, and each is written in one way",
        arguments: [
            ("192.168.100.1", "192.168.100.1"), ("0.0.0.0", "0.0.0.0"), ("255.255.255.255", "255.255.255.255"),
            ("::1", "::1"), ("2001:DB8:0::A", "2001:db8::a"), ("::ffff:1.2.3.4", "::ffff:1.2.3.4"), ("::", "::"),
        ])
    func addresses(text: String, shown: String) throws {
        let address = try address(text)
        #expect(address.description == shown)
        #expect(IPAddress(text: shown) == address)
        #expect(address.isIPv6 == text.contains(":"))
    }

    @Test(
        "invalid addresses are refused",
        arguments: [
            "", "1.2.3", "1.2.3.4.5", "01.2.3.4", "1.2.3.256", " 1.2.3.4", "1.2.3.4 ", "1.2.3.4\n", "1.2.3.4\0",
            "127.1",
            "0x7f.0.0.1", "a", "[::1]", "fe80::1%lo", "1::2::3", ":1", "１.2.3.4",
        ])
    func noAddresses(text: String) {
        #expect(IPAddress(text: text) == nil)
    }

    @Test("an address must have 4 or 16 bytes", arguments: [0, 3, 5, 15, 17])
    func byteCounts(count: Int) {
        #expect(IPAddress(bytes: [UInt8](repeating: 1, count: count)) == nil)
    }

    @Test(
        "loopback is 127.0.0.0/8 and ::1",
        arguments: [("127.0.0.1", true), ("127.9.8.7", true), ("::1", true), ("128.0.0.1", false), ("::2", false)])
    func loopback(text: String, isLoopback: Bool) throws {
        #expect(try address(text).isLoopback == isLoopback)
    }

    @Test(
        "the port of an endpoint is 53 by default",
        arguments: [
            ("1.1.1.1", "1.1.1.1:53"), ("1.1.1.1:5353", "1.1.1.1:5353"), ("::1", "[::1]:53"), ("[::1]:1", "[::1]:1"),
            ("1.2.3.4:65535", "1.2.3.4:65535"),
        ])
    func endpoints(text: String, shown: String) throws {
        #expect(try #require(Endpoint(text: text)).description == shown)
        #expect(Endpoint(text: shown)?.description == shown)
    }

    @Test(
        "invalid endpoints are refused",
        arguments: [
            "", ":53", "1.2.3.4:", "1.2.3.4:0", "1.2.3.4:65536", "1.2.3.4:053", "1.2.3.4:+1", "1.2.3.4:1:1", "[::1]",
            "[1.2.3.4]:1", "[::1]1", "[::1", "::1]:1", "a:53", "[]:1", "1.2.3.4:5 ", "1.2.3.4:٣",
        ])
    func noEndpoints(text: String) {
        #expect(Endpoint(text: text) == nil)
    }

    @Test(
        "an interface address has a prefix length, which gives its network",
        arguments: [
            ("192.168.100.2/24", "192.168.100.0"), ("10.1.2.3/0", "0.0.0.0"), ("10.1.2.3/32", "10.1.2.3"),
            ("10.255.255.255/9", "10.128.0.0"), ("fd00::1:2/64", "fd00::"), ("fd00::7/127", "fd00::6"),
        ])
    func interfaceAddresses(text: String, network: String) throws {
        let address = try #require(InterfaceAddress(text: text))
        #expect(address.description == text)
        #expect(address.network.description == network)
        #expect(address.contains(address.address))
        #expect(address.contains(address.network))
    }

    @Test("a network contains the addresses with its prefix")
    func containing() throws {
        let network = try #require(InterfaceAddress(text: "192.168.100.2/24"))
        #expect(network.contains(try address("192.168.100.255")))
        #expect(!network.contains(try address("192.168.101.2")))
        #expect(!network.contains(try address("::192.168.100.2")))
    }

    @Test(
        "invalid interface addresses are refused",
        arguments: [
            "", "1.2.3.4", "1.2.3.4/", "1.2.3.4/33", "1.2.3.4/-1", "1.2.3.4/08", "1.2.3.4/+8", "1.2.3.4/8/8",
            "1.2.3.4/255.0.0.0", "::1/129", "/24", "a/24", "1.2.3.4 /24", "1.2.3.4/00", "1.2.3.4/1000",
        ])
    func noInterfaceAddresses(text: String) {
        #expect(InterfaceAddress(text: text) == nil)
    }
}

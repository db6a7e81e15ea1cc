// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("settings of a TAP interface")
struct TAPDeviceSettingsTests {
    @Test(
        "names that are safe in packet filter rules are accepted",
        arguments: ["tap0", "T", "tap-a_b.9", "abcdefghijklmno"])
    func names(text: String) {
        #expect(TAPName(text: text)?.text == text)
    }

    @Test(
        "other names are refused",
        arguments: [
            "", "0tap", "-tap", ".tap", "lo", "all", "default", "tap%d", "tap 0", "tap\"", "tap{", "tap;", "tap/0",
            "tap:0", "tap*", "täp", "abcdefghijklmnop", "tap\n",
        ]
    )
    func otherNames(text: String) {
        #expect(TAPName(text: text) == nil)
    }

    @Test(
        "a host and a guest in the same network are accepted",
        arguments: [
            ("192.168.100.1/24", "192.168.100.2"), ("10.0.0.1/8", "10.255.255.254"), ("172.16.0.5/30", "172.16.0.6"),
            ("10.0.1.0/23", "10.0.0.255"),
        ]
    )
    func pairs(address: String, guest: String) throws {
        let settings = try TAPDeviceTrial.settings("tap0", address, guest: guest)
        #expect(settings.guestAddress?.description == "\(guest)/\(settings.address.prefixLength)")
    }

    @Test(
        "unsuitable addresses of host and guest are refused",
        arguments: [
            ("fd00::1/64", "fd00::2", TAPSettingsFault.notIPv4), ("192.168.100.1/24", "fd00::2", .notIPv4),
            ("192.168.100.1/31", "192.168.100.2", .prefixOutOfRange), ("10.0.0.1/7", "10.0.0.2", .prefixOutOfRange),
            ("192.168.100.0/24", "192.168.100.2", .addressUnusable),
            ("192.168.100.255/24", "192.168.100.2", .addressUnusable), ("127.0.0.1/8", "127.0.0.2", .addressUnusable),
            ("0.0.0.1/8", "0.0.0.2", .addressUnusable), ("224.0.0.1/8", "224.0.0.2", .addressUnusable),
            ("192.168.100.1/24", "192.168.101.2", .guestOutside),
            ("192.168.100.1/24", "192.168.100.1", .guestUnusable),
            ("192.168.100.1/24", "192.168.100.0", .guestUnusable),
            ("192.168.100.1/24", "192.168.100.255", .guestUnusable),
        ]
    )
    func otherPairs(address: String, guest: String, fault: TAPSettingsFault) {
        #expect(throws: fault) { try TAPDeviceTrial.settings("tap0", address, guest: guest) }
    }
}

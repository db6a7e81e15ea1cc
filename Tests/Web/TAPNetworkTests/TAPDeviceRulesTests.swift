// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("packet filter rules of a TAP interface")
struct TAPDeviceRulesTests {
    private func rules(_ address: String = "192.168.100.1/24", wasForwarding: Bool = false) throws -> NATRules {
        try NATRules(
            name: TAPDeviceTrial.name(), address: TAPDeviceTrial.address(address), wasForwarding: wasForwarding)
    }

    @Test("the guest's packets are masqueraded, and unrequested packets do not reach it")
    func text() throws {
        #expect(
            try rules().text == """
                table inet renclave_tap0 {
                \tcomment "made by renclave network up; net.ipv4.ip_forward was 0"
                \tchain forward {
                \t\ttype filter hook forward priority filter; policy accept;
                \t\tiifname "tap0" ip saddr 192.168.100.0/24 accept
                \t\tiifname "tap0" drop
                \t\toifname "tap0" ct state established,related accept
                \t\toifname "tap0" ct status dnat accept
                \t\toifname "tap0" drop
                \t}
                \tchain postrouting {
                \t\ttype nat hook postrouting priority srcnat; policy accept;
                \t\toifname "lo" accept
                \t\tip saddr 192.168.100.0/24 oifname != "tap0" masquerade
                \t}
                }

                """)
    }

    @Test("the table records the original forwarding", arguments: [true, false])
    func record(wasForwarding: Bool) throws {
        #expect(try NATRules.wasForwarding(byTable: rules(wasForwarding: wasForwarding).text) == wasForwarding)
    }

    @Test(
        "another program's table records no forwarding",
        arguments: [
            "", "table inet renclave_tap0 {\n}\n", "table inet renclave_tap0 {\n\tcomment \"mine\"\n}\n",
            "table inet renclave_tap0 {\n\tcomment \"made by renclave network up; net.ipv4.ip_forward was 2\"\n}\n",
        ]
    )
    func others(text: String) {
        #expect(NATRules.wasForwarding(byTable: text) == nil)
    }

    @Test("rules are compared without regard to white space")
    func same() throws {
        let rules = try rules()
        #expect(rules.isSame(as: rules.text.replacing("\t", with: "    ").replacing("\n", with: "\n\n")))
        #expect(!rules.isSame(as: rules.text.replacing("\t\tiifname \"tap0\" drop\n", with: "")))
        #expect(try !rules.isSame(as: self.rules("192.168.101.1/24").text))
        #expect(try !rules.isSame(as: self.rules(wasForwarding: true).text))
    }
}

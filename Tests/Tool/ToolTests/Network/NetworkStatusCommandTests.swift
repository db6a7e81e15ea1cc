// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TAPNetwork
import Testing

@testable import Session

@Suite("renclave network status")
struct NetworkStatusCommandTests {
    private static func link(
        kind: TAPLink.Kind = .tap(owner: nil),
        alias: String = TAPLink.mark,
        isUp: Bool = true,
        hasCarrier: Bool = true
    ) -> TAPLink {
        TAPLink(
            index: 3, kind: kind, alias: alias, isUp: isUp, hasCarrier: hasCarrier, mtu: 1500, receivedBytes: 420,
            sentBytes: 84)
    }

    private static func tap(
        _ link: TAPLink?,
        _ addresses: [String] = ["192.168.100.1/24", "fe80::1/64"],
        nat: TAPStatus.NAT = .on,
        isForwarding: Bool? = true
    ) throws -> TrialTAP {
        TrialTAP(
            statusResult: .success(
                try TAPStatus(
                    name: #require(TAPName(text: "tap0")), link: link,
                    addresses: addresses.map { try #require(InterfaceAddress(text: $0)) }, nat: nat,
                    isForwarding: isForwarding)))
    }

    @Test("for a working interface, a page is printed and the exit status is 0")
    func ready() async throws {
        let run = await RecordedSession.run(["network", "status"], tap: try Self.tap(Self.link()))
        #expect(run.status == .done)
        #expect(
            run.output == """
                Interface   tap0, created by renclave
                State       up, a guest is attached
                Addresses   192.168.100.1/24, fe80::1/64
                MTU         1500
                Traffic     420 bytes from the guest, 84 to it
                Guest       192.168.100.2/24, gateway 192.168.100.1
                NAT         on
                ip_forward  on

                """)
    }

    @Test("for a missing interface, a page is printed and the exit status is 1")
    func missing() async throws {
        let tap = try Self.tap(nil, [], nat: .off, isForwarding: false)
        let run = await RecordedSession.run(["network", "status"], tap: tap)
        #expect(run.status == .failed)
        #expect(
            run.output == """
                Interface   tap0 (not found)
                Guest       192.168.100.2/24, gateway 192.168.100.1
                NAT         off
                ip_forward  off

                """)
        #expect(run.errors.isEmpty)
    }

    /// A state, and the line that says what is wrong with it.
    private static let wrong: [(TAPLink, [String], TAPStatus.NAT, String)] = [
        (link(isUp: false), ["192.168.100.1/24"], .off, "State       down, a guest is attached"),
        (link(hasCarrier: false), [], .off, "Addresses   none (expected 192.168.100.1/24)"),
        (link(), ["192.168.100.1/16"], .off, "Addresses   192.168.100.1/16 (expected 192.168.100.1/24)"),
        (
            link(kind: .other("dummy"), alias: ""), ["192.168.100.1/24"], .off,
            "Interface   tap0, not a TAP interface (kind: dummy)"
        ),
    ]

    @Test("the page shows what is wrong with an interface, and the exit status is 1", arguments: wrong.indices)
    func notReady(index: Int) async throws {
        let (link, addresses, nat, line) = Self.wrong[index]
        let run = await RecordedSession.run(["network", "status"], tap: try Self.tap(link, addresses, nat: nat))
        #expect(run.status == .failed)
        #expect(run.outputLines.contains(line))
    }

    /// A state of NAT and its text.
    private static let nats: [(TAPStatus.NAT, Bool?, String)] = [
        (.on, false, "NAT         on, but not working: ip_forward is off"),
        (
            .unknown(.notPermitted), true,
            "NAT         unknown: reading the packet filter requires root or CAP_NET_ADMIN"
        ),
        (.unknown(.ruleProgramMissing), nil, "NAT         unknown: nft is not installed"),
        (.unknown(.ruleProgramFailed("no")), nil, "NAT         unknown: nft failed: no."),
    ]

    @Test("the page says if NAT has no effect, or why its state is unknown", arguments: nats.indices)
    func nat(index: Int) async throws {
        let (nat, isForwarding, line) = Self.nats[index]
        let tap = try Self.tap(Self.link(), nat: nat, isForwarding: isForwarding)
        let run = await RecordedSession.run(["network", "status"], tap: tap)
        #expect(run.status == .done)
        #expect(run.outputLines.contains(line))
    }

    @Test("--json prints one object")
    func json() async throws {
        let tap = try Self.tap(
            Self.link(kind: .tap(owner: 1000), alias: ""), ["192.168.100.1/24"], nat: .unknown(.notPermitted))
        let run = await RecordedSession.run(["network", "status", "--json"], tap: tap)
        #expect(run.status == .done)
        #expect(
            run.output == #"{"interface":"tap0","ready":true,"exists":true,"kind":"tap","made_by_renclave":false,"#
                + #""owner":1000,"up":true,"guest_attached":true,"mtu":1500,"addresses":["192.168.100.1/24"],"#
                + #""rx_bytes":420,"tx_bytes":84,"guest_cidr":"192.168.100.2/24","gateway_ip":"192.168.100.1","#
                + #""nat":null,"ip_forward":true}"# + "\n")
        let none = await RecordedSession.run(
            ["network", "status", "--json"], tap: try Self.tap(nil, [], nat: .off, isForwarding: nil))
        #expect(none.status == .failed)
        #expect(
            none.output == #"{"interface":"tap0","ready":false,"exists":false,"kind":null,"made_by_renclave":null,"#
                + #""owner":null,"up":false,"guest_attached":false,"mtu":null,"addresses":[],"rx_bytes":null,"#
                + #""tx_bytes":null,"guest_cidr":"192.168.100.2/24","gateway_ip":"192.168.100.1","nat":false,"#
                + #""ip_forward":null}"# + "\n")
    }

    @Test("the command fails if the interface cannot be read")
    func failure() async {
        let tap = TrialTAP(statusResult: .failure(.failed(.readingInterface, errno: 110)))
        let run = await RecordedSession.run(["network", "status"], tap: tap)
        #expect(run.status == .failed)
        #expect(run.errors == "Error: tap0: the interface cannot be read: Connection timed out.\n")
    }
}

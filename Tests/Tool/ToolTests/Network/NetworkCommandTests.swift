// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TAPNetwork
import Testing

@testable import Session

@Suite("renclave network up and down")
struct NetworkCommandTests {
    private static func settings(
        _ name: String = "tap0",
        _ address: String = "192.168.100.1/24",
        guest: String = "192.168.100.2",
        owner: UInt32? = nil,
        hasNAT: Bool = false
    ) throws -> TAPSettings {
        try TAPSettings(
            name: #require(TAPName(text: name)), address: #require(InterfaceAddress(text: address)),
            guest: #require(IPAddress(text: guest)), owner: owner, hasNAT: hasNAT)
    }

    @Test("up prints its changes and the settings for the guest")
    func up() async throws {
        let tap = TrialTAP(
            upResult: .success([.madeInterface, .setAddress, .switchedOn, .setRules, .startedForwarding]),
            expected: try Self.settings(hasNAT: true))
        let run = await RecordedSession.run(["network", "up", "--nat"], tap: tap)
        #expect(run.status == .done)
        #expect(
            run.output == """
                tap0   created
                       address set to 192.168.100.1/24
                       brought up
                       packet filter: the guest's outgoing packets use the host's addresses
                       net.ipv4.ip_forward enabled
                Guest  192.168.100.2/24, gateway 192.168.100.1

                """)
        #expect(run.errors.isEmpty)
    }

    @Test("up says so if it changed nothing")
    func upAgain() async throws {
        let tap = TrialTAP(upResult: .success([]))
        let run = await RecordedSession.run(["network", "up"], tap: tap)
        #expect(run.status == .done)
        #expect(run.output == "tap0 is already up with 192.168.100.1/24; nothing was changed.\n")
    }

    @Test("up mentions NAT if it is on, whether or not it was requested", arguments: [[], ["--nat"]])
    func upWithNAT(options: [String]) async throws {
        let tap = TrialTAP(upResult: .success([]), hasNAT: true)
        let run = await RecordedSession.run(["network", "up"] + options, tap: tap)
        #expect(run.output == "tap0 is already up with 192.168.100.1/24 and NAT; nothing was changed.\n")
        let json = await RecordedSession.run(["network", "up", "--json"] + options, tap: tap)
        #expect(json.output.contains(#""nat":true,"changed":false,"#))
    }

    @Test("renew lists the interfaces whose rules it has restored")
    func renew() async throws {
        let names = try ["tap0", "tap1"].map { try #require(TAPName(text: $0)) }
        let some = await RecordedSession.run(["network", "renew"], tap: TrialTAP(renewResult: .success(names)))
        #expect(some.output == "tap0  packet filter: rules restored\ntap1  packet filter: rules restored\n")
        let none = await RecordedSession.run(["network", "renew"], tap: TrialTAP(renewResult: .success([])))
        #expect(none.output == "No rules are missing; nothing was changed.\n")
        let fault = TAPError.failed(.readingAddresses, errno: 5)
        let failed = await RecordedSession.run(["network", "renew"], tap: TrialTAP(renewResult: .failure(fault)))
        #expect(failed.errors.hasPrefix("Error: The TAP network: \(TAPCall.readingAddresses.rawValue): "))
    }

    @Test("--json prints one object for up and for down")
    func json() async throws {
        let tap = TrialTAP(
            upResult: .success([.setAddress]), downResult: .success([.removedInterface]),
            expected: try Self.settings("tap1", "10.0.0.9/16", guest: "10.0.0.10", owner: 1000))
        let up = await RecordedSession.run(
            ["network", "up", "--interface", "tap1", "--address", "10.0.0.9/16", "--owner", "1000", "--json"], tap: tap)
        let written = #"{"interface":"tap1","address":"10.0.0.9/16","guest_cidr":"10.0.0.10/16","#
        #expect(
            up.output == written
                + #""gateway_ip":"10.0.0.9","nat":false,"changed":true,"changes":["set_address"]}"# + "\n")
        #expect(up.status == .done)
        let down = await RecordedSession.run(["network", "down", "--interface", "tap1", "--json"], tap: tap)
        #expect(down.output == #"{"interface":"tap1","changed":true,"changes":["removed_interface"]}"# + "\n")
        #expect(down.status == .done)
    }

    @Test("with --keep-forwarding, down leaves forwarding on", arguments: [true, false])
    func keepForwarding(keeps: Bool) async {
        let tap = TrialTAP(downResult: .success([.removedRules]), expectedKeeping: keeps)
        let run = await RecordedSession.run(["network", "down"] + (keeps ? ["--keep-forwarding"] : []), tap: tap)
        #expect(run.status == .done)
        #expect(run.output == "tap0  packet filter: rules removed\n")
    }

    @Test("down prints what it removed, or that there was nothing to remove")
    func down() async throws {
        let full = TrialTAP(downResult: .success([.stoppedForwarding, .removedRules, .removedInterface]))
        let run = await RecordedSession.run(["network", "down"], tap: full)
        #expect(
            run.output == """
                tap0  net.ipv4.ip_forward disabled, as it was before
                      packet filter: rules removed
                      removed

                """)
        let nothing = await RecordedSession.run(["network", "down"], tap: TrialTAP(downResult: .success([])))
        #expect(nothing.status == .done)
        #expect(nothing.output == "tap0 doesn't exist; nothing was changed.\n")
    }

    @Test(
        "misuse ends with exit status 2 before anything is changed",
        arguments: [
            ["up", "--interface", "tap%d"], ["down", "--interface", "lo"], ["status", "--interface", "a b"],
            ["up", "--address", "192.168.100.1"], ["up", "--address", "fd00::1/64"],
            ["up", "--address", "10.0.0.1/31"],
            ["up", "--guest", "10.0.0.2"], ["up", "--guest", "192.168.100.2/24"], ["up", "--guest", "192.168.100.1"],
            ["up", "--address", "10.0.0.254/24"], ["up", "--owner", "-1"], ["up", "--owner", "4294967295"],
            ["up", "--owner", "root"], ["status", "--guest", "192.168.100.255"], ["up", "extra"], ["down", "--nat"],
        ]
    )
    func misuse(arguments: [String]) async {
        let done = TrialTAP(upResult: .success([]), downResult: .success([]))
        let run = await RecordedSession.run(["network"] + arguments, tap: done)
        #expect(run.status == .misuse)
        #expect(run.output.isEmpty)
        #expect(run.errors.hasPrefix("Error: "))
    }

    /// An error and its message.
    private static let failures: [(TAPError, String)] = [
        (
            .notPermitted,
            """
            Error: Permission denied: this command requires root or the CAP_NET_ADMIN capability.
              hint: Run this command with sudo. For a container, add --cap-add NET_ADMIN.

            """
        ),
        (
            .deviceFileMissing,
            """
            Error: /dev/net/tun doesn't exist. TAP interfaces require it.
              hint: Run: modprobe tun. For a container, add --device /dev/net/tun.

            """
        ),
        (
            .deviceFileClosed,
            """
            Error: This process doesn't have permission to open /dev/net/tun.
              hint: Run this command as root. For a container, add --device /dev/net/tun.

            """
        ),
        (
            .busy,
            """
            Error: Another renclave network command is still running.
              hint: Try again.

            """
        ),
        (
            .notTAP(kind: "dummy"),
            """
            Error: tap0 exists, but is not a TAP interface (kind: dummy).
              hint: Choose another interface with --interface, or another network with --address.

            """
        ),
        (
            .madeByOthers,
            """
            Error: tap0 was created by another program, so renclave won't change it.
              hint: Choose another name with --interface, or remove it: ip link delete tap0

            """
        ),
        (
            .otherOwner(nil),
            """
            Error: tap0 belongs to no user, which doesn't match --owner.
              hint: Remove it first: renclave network down --interface tap0

            """
        ),
        (
            .ruleProgramMissing,
            """
            Error: NAT requires nft, which isn't installed.
              hint: Install nftables, or run the command without --nat.

            """
        ),
        (.ruleProgramFailed("no\u{1B}[2J"), "Error: nft failed: no\u{FFFD}[2J.\n"),
        (
            .tableOfOthers("renclave_tap0"),
            """
            Error: The packet filter already has a table named renclave_tap0, which another program created.
              hint: To see it: nft list table inet renclave_tap0

            """
        ),
        (
            .forwardingReadOnly,
            """
            Error: NAT requires net.ipv4.ip_forward, but it's disabled and /proc/sys is read-only here.
              hint: Enable it from outside this environment. For a container, add --sysctl net.ipv4.ip_forward=1.

            """
        ),
        (.failed(.addingAddress, errno: 12), "Error: tap0: the address cannot be set: Cannot allocate memory.\n"),
    ]

    @Test("an error says what is wrong and, if known, what to do", arguments: failures.indices)
    func failure(index: Int) async {
        let (error, words) = Self.failures[index]
        let run = await RecordedSession.run(["network", "up"], tap: TrialTAP(upResult: .failure(error)))
        #expect(run.status == .failed)
        #expect(run.output.isEmpty)
        #expect(run.errors == words)
    }

    @Test("conflicting addresses are named")
    func addresses() async throws {
        let address = try #require(InterfaceAddress(text: "192.168.100.9/24"))
        let other = await RecordedSession.run(
            ["network", "up"], tap: TrialTAP(upResult: .failure(.otherAddresses([address]))))
        #expect(other.errors.hasPrefix("Error: tap0 has a different address: 192.168.100.9/24.\n"))
        let used = await RecordedSession.run(
            ["network", "up"],
            tap: TrialTAP(upResult: .failure(.networkInUse(interface: "eth0", address: address))))
        #expect(used.errors.hasPrefix("Error: eth0 already uses the same network, with 192.168.100.9/24.\n"))
    }

    @Test("down says that it needs nft to remove the rules of NAT")
    func downWithoutProgram() async {
        let tap = TrialTAP(downResult: .failure(.ruleProgramMissing))
        let run = await RecordedSession.run(["network", "down"], tap: tap)
        #expect(run.status == .failed)
        #expect(
            run.errors == """
                Error: NAT requires nft, which isn't installed.
                  hint: Install nftables.

                """)
    }

    @Test("down says how to remove an interface that another program created")
    func downOfOthers() async {
        let run = await RecordedSession.run(["network", "down"], tap: TrialTAP(downResult: .failure(.madeByOthers)))
        #expect(run.status == .failed)
        #expect(
            run.errors == """
                Error: tap0 was created by another program, so renclave won't change it.
                  hint: To remove it: ip link delete tap0

                """)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("removal of a TAP interface, and NAT")
struct TAPDeviceDownTests {
    private typealias Content = TAPDeviceTrialHost.Content

    @Test("down restores everything that up changed", arguments: [true, false], [true, false])
    func roundTrip(hasNAT: Bool, forwards: Bool) throws {
        let address = try TAPDeviceTrial.address("10.1.2.3/24")
        let before = Content(
            links: ["eth0": .trial(index: 2, kind: .other(""), alias: "")],
            addresses: [TAPNeighbour(index: 2, interface: "eth0", address: address)],
            isForwarding: forwards, tables: ["filter": "table inet filter {\n}\n"])
        let host = TAPDeviceTrialHost(before)
        let device = TAPDevice(host: host)
        let up = try device.up(TAPDeviceTrial.settings(hasNAT: hasNAT)).changes
        #expect(up.contains(.setRules) == hasNAT)
        #expect(up.contains(.startedForwarding) == (hasNAT && !forwards))
        let down = try device.down(TAPDeviceTrial.name())
        #expect(down.contains(.stoppedForwarding) == (hasNAT && !forwards))
        #expect(down.contains(.removedRules) == hasNAT)
        #expect(down.last == .removedInterface)
        #expect(host.content == before)
        #expect(try device.down(TAPDeviceTrial.name()).isEmpty)
    }

    @Test(
        "an interface that another program made is not removed",
        arguments: [TAPLink.Kind.tap(owner: nil), .other("dummy")])
    func othersStay(kind: TAPLink.Kind) throws {
        let content = Content(links: ["tap0": .trial(kind: kind, alias: "")])
        let host = TAPDeviceTrialHost(content)
        #expect(throws: TAPError.madeByOthers) { try TAPDevice(host: host).down(TAPDeviceTrial.name()) }
        #expect(host.content == content)
    }

    @Test("another program's table with our name is not removed, and prevents NAT")
    func foreignTable() throws {
        let content = Content(tables: ["renclave_tap0": "table inet renclave_tap0 {\n}\n"])
        let host = TAPDeviceTrialHost(content)
        #expect(throws: TAPError.tableOfOthers("renclave_tap0")) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: true))
        }
        #expect(try TAPDevice(host: host).down(TAPDeviceTrial.name()).isEmpty)
        #expect(host.content == content)
    }

    @Test("removing the last of two interfaces restores the original forwarding", arguments: [true, false])
    func two(firstGoesFirst: Bool) throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        let second = try device.up(
            TAPDeviceTrial.settings("tap1", "192.168.101.1/24", guest: "192.168.101.2", hasNAT: true)
        ).changes
        #expect(!second.contains(.startedForwarding))
        let order = firstGoesFirst ? ["tap0", "tap1"] : ["tap1", "tap0"]
        #expect(try !device.down(TAPDeviceTrial.name(order[0])).contains(.stoppedForwarding))
        #expect(host.content.isForwarding)
        #expect(try device.down(TAPDeviceTrial.name(order[1])).contains(.stoppedForwarding))
        #expect(host.content == Content())
    }

    @Test("forwarding can stay on for other programs")
    func keptForwarding() throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        let changes = try device.down(TAPDeviceTrial.name(), keepsForwarding: true)
        #expect(changes == [.removedRules, .removedInterface])
        #expect(host.content == Content(isForwarding: true))
    }

    @Test("up switches forwarding on again, and down still restores its original setting")
    func repaired() throws {
        let host = TAPDeviceTrialHost(Content(isForwarding: true))
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        try host.setForwarding(false)
        #expect(try device.up(TAPDeviceTrial.settings(hasNAT: true)).changes == [.startedForwarding])
        #expect(try !device.down(TAPDeviceTrial.name()).contains(.stoppedForwarding))
        #expect(host.content.isForwarding)
    }

    @Test("changed rules are restored")
    func changedRules() throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        let before = host.content
        let text = try host.ruleTable("renclave_tap0")
        try host.replaceRuleTable("renclave_tap0", with: text.replacing("masquerade", with: "accept"))
        #expect(try device.up(TAPDeviceTrial.settings(hasNAT: true)).changes == [.setRules])
        #expect(host.content == before)
    }

    @Test("the original forwarding is restored even if all tables were removed", arguments: [true, false])
    func flushedRules(isRepaired: Bool) throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        try host.removeRuleTable("renclave_tap0")
        if isRepaired { #expect(try device.up(TAPDeviceTrial.settings(hasNAT: true)).changes == [.setRules]) }
        let rules = isRepaired ? [TAPChange.removedRules] : []
        #expect(try device.down(TAPDeviceTrial.name()) == [.stoppedForwarding] + rules + [.removedInterface])
        #expect(host.content == Content())
    }

    @Test("rules are removed even if the interface no longer exists")
    func rulesAlone() throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        let link = try #require(host.content.links["tap0"])
        try host.removeLink(link.index)
        #expect(try device.down(TAPDeviceTrial.name()) == [.stoppedForwarding, .removedRules])
        #expect(host.content == Content())
    }

    @Test(
        "without NAT, an interface is removed even if rules cannot be read",
        arguments: [TAPError.ruleProgramMissing, .ruleProgramFailed("no"), .notPermitted]
    )
    func neverRules(error: TAPError) throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings())
        host.failRules(with: error)
        #expect(try device.status(TAPDeviceTrial.name()).nat == .off)
        #expect(try device.down(TAPDeviceTrial.name()) == [.removedInterface])
        #expect(host.content == Content())
    }

    @Test(
        "if there are rules that cannot be read, nothing is removed",
        arguments: [TAPError.ruleProgramMissing, .ruleProgramFailed("no"), .notPermitted]
    )
    func unreadable(error: TAPError) throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        let before = host.content
        host.failRules(with: error)
        #expect(throws: error) { try device.down(TAPDeviceTrial.name()) }
        #expect(host.content == before)
    }

    @Test("without an interface, a missing rule program is not an error, but missing privileges are")
    func nothingThere() throws {
        let host = TAPDeviceTrialHost()
        host.failRules(with: .ruleProgramMissing)
        #expect(try TAPDevice(host: host).down(TAPDeviceTrial.name()).isEmpty)
        host.failRules(with: .notPermitted)
        #expect(throws: TAPError.notPermitted) { try TAPDevice(host: host).down(TAPDeviceTrial.name()) }
    }

    @Test("an interface is created and removed only under the lock", arguments: [true, false])
    func locked(hasNAT: Bool) throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: hasNAT))
        _ = try device.down(TAPDeviceTrial.name())
        #expect(host.unlockedCalls.isEmpty)
        host.keepLocked()
        #expect(throws: TAPError.busy) { try device.up(TAPDeviceTrial.settings(hasNAT: hasNAT)) }
        #expect(throws: TAPError.busy) { try device.down(TAPDeviceTrial.name()) }
        #expect(try device.status(TAPDeviceTrial.name()).link == nil)
        #expect(host.content == Content())
    }

    @Test("a table that disappears while tables are read is ignored")
    func fleeting() throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        _ = try device.up(TAPDeviceTrial.settings("tap1", "10.0.0.1/24", guest: "10.0.0.2", hasNAT: true))
        host.loseTable("renclave_tap1")
        #expect(try device.status(TAPDeviceTrial.name()).nat == .on)
        #expect(try device.status(TAPDeviceTrial.name("tap1")).nat == .off)
        #expect(try device.down(TAPDeviceTrial.name()) == [.stoppedForwarding, .removedRules, .removedInterface])
    }

    @Test(
        "a table without a valid interface name in its name is not read",
        arguments: ["renclave_x; delete table inet victim", "renclave_", "renclave_a b", "renclave_lo", "renclave_9"]
    )
    func oddTables(name: String) throws {
        let text = try NATRules(
            name: TAPDeviceTrial.name(), address: TAPDeviceTrial.address("10.0.0.1/24"), wasForwarding: true
        ).text
        let host = TAPDeviceTrialHost(Content(tables: [name: text]))
        let device = TAPDevice(host: host)
        let before = host.content
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        // The earlier forwarding setting in such a table does not count.
        #expect(try device.down(TAPDeviceTrial.name()).contains(.stoppedForwarding))
        #expect(host.content == before)
        #expect(!host.readTables.contains(name))
    }

    @Test("the status shows the interface, its address, NAT and forwarding")
    func status() throws {
        let host = TAPDeviceTrialHost()
        let device = TAPDevice(host: host)
        let address = try TAPDeviceTrial.address("192.168.100.1/24")
        let none = try device.status(TAPDeviceTrial.name())
        #expect(
            try none
                == TAPStatus(
                    name: TAPDeviceTrial.name(), link: nil, addresses: [], nat: .off, isForwarding: false))
        #expect(!none.isReady(with: address))
        _ = try device.up(TAPDeviceTrial.settings(hasNAT: true))
        let there = try device.status(TAPDeviceTrial.name())
        #expect(there.isReady(with: address))
        #expect(try !there.isReady(with: TAPDeviceTrial.address("192.168.100.3/24")))
        #expect(there.nat == .on)
        #expect(there.isForwarding == true)
        host.failRules(with: .notPermitted)
        #expect(try device.status(TAPDeviceTrial.name()).nat == .unknown(.notPermitted))
    }
}

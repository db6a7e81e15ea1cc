// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import TAPNetwork

@Suite("creation of a TAP interface")
struct TAPDeviceUpTests {
    private typealias Content = TAPDeviceTrialHost.Content

    /// A system after a successful `up`.
    private func made(hasNAT: Bool = false, forwards: Bool = false) throws -> TAPDeviceTrialHost {
        let host = TAPDeviceTrialHost(Content(isForwarding: forwards))
        _ = try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: hasNAT))
        return host
    }

    @Test("a missing interface is created, gets its address and is switched on")
    func fresh() throws {
        let host = TAPDeviceTrialHost()
        let changes = try TAPDevice(host: host).up(TAPDeviceTrial.settings(owner: 1000)).changes
        #expect(changes == [.madeInterface, .setAddress, .switchedOn])
        let link = try #require(host.content.links["tap0"])
        #expect(link.isOurs)
        #expect(link.isUp)
        #expect(link.kind == .tap(owner: 1000))
        #expect(host.content.addresses.map(\.address.description) == ["192.168.100.1/24"])
        #expect(host.content.tables.isEmpty)
        #expect(!host.content.isForwarding)
    }

    @Test("if everything is set up, nothing changes", arguments: [true, false])
    func again(hasNAT: Bool) throws {
        let host = try made(hasNAT: hasNAT)
        let before = host.content
        #expect(try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: hasNAT)).changes.isEmpty)
        #expect(host.content == before)
    }

    @Test("existing NAT stays, even if it is not requested")
    func keepsNAT() throws {
        let host = try made(hasNAT: true)
        let before = host.content
        #expect(try TAPDevice(host: host).up(TAPDeviceTrial.settings()).changes.isEmpty)
        #expect(host.content == before)
    }

    @Test("renew restores removed rules, only for interfaces with NAT")
    func renew() throws {
        let host = try made(hasNAT: true)
        let device = TAPDevice(host: host)
        _ = try device.up(
            TAPDeviceTrial.settings("tap1", "192.168.101.1/24", guest: "192.168.101.2"))
        let before = host.content
        #expect(try device.renew() == [])
        try host.removeRuleTable("renclave_tap0")
        #expect(try device.renew() == [TAPDeviceTrial.name()])
        #expect(host.content == before)
    }

    @Test("existing NAT follows the interface into another network", arguments: [true, false])
    func movesNAT(isLinkGone: Bool) throws {
        let host = try made(hasNAT: true)
        let link = try #require(host.content.links["tap0"])
        try host.removeLink(link.index)
        if !isLinkGone { try host.makeTAP(.tap0, owner: nil, alias: TAPLink.natMark(wasForwarding: false)) }
        let completion = try TAPDevice(host: host).up(
            TAPDeviceTrial.settings("tap0", "10.0.0.1/24", guest: "10.0.0.2"))
        #expect(completion.hasNAT)
        #expect(completion.changes.contains(.setRules))
        let address = try TAPDeviceTrial.address("10.0.0.1/24")
        let rules = try NATRules(name: TAPDeviceTrial.name(), address: address, wasForwarding: false)
        #expect(host.content.tables == ["renclave_tap0": rules.text])
        #expect(try TAPDevice(host: host).status(TAPDeviceTrial.name()).nat == .on)
        _ = try TAPDevice(host: host).down(TAPDeviceTrial.name())
        #expect(host.content == Content())
    }

    @Test("the result says whether there is NAT, not whether it was requested")
    func hasNAT() throws {
        let device = TAPDevice(host: TAPDeviceTrialHost())
        #expect(try !device.up(TAPDeviceTrial.settings()).hasNAT)
        #expect(try device.up(TAPDeviceTrial.settings(hasNAT: true)).hasNAT)
        #expect(try device.up(TAPDeviceTrial.settings()) == TAPCompletion(changes: [], hasNAT: true))
    }

    @Test("our incomplete interface is completed")
    func completes() throws {
        let host = TAPDeviceTrialHost(Content(links: ["tap0": .trial()]))
        #expect(try TAPDevice(host: host).up(TAPDeviceTrial.settings()).changes == [.setAddress, .switchedOn])
        let other = try TAPDeviceTrialHost(
            Content(
                links: ["tap0": .trial(isUp: true)],
                addresses: [
                    TAPNeighbour(index: 7, interface: "tap0", address: TAPDeviceTrial.address("fe80::1/64"))
                ]))
        #expect(try TAPDevice(host: other).up(TAPDeviceTrial.settings()).changes == [.setAddress])
    }

    @Test("an interface that another program made is used if it needs no change")
    func madeByOthers() throws {
        let right = try Content(
            links: ["tap0": .trial(alias: "", isUp: true)],
            addresses: [
                TAPNeighbour(index: 7, interface: "tap0", address: TAPDeviceTrial.address("192.168.100.1/24"))
            ])
        let host = TAPDeviceTrialHost(right)
        #expect(try TAPDevice(host: host).up(TAPDeviceTrial.settings()).changes.isEmpty)
        #expect(throws: TAPError.madeByOthers) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: true))
        }
        #expect(throws: TAPError.madeByOthers) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings(owner: 5))
        }
        #expect(host.content == right)
    }

    /// An existing interface, its address, and the expected error.
    private static let refused: [(TAPLink, String?, TAPError)] = [
        (.trial(kind: .other("dummy")), nil, .notTAP(kind: "dummy")),
        (.trial(kind: .other("")), "192.168.100.1/24", .notTAP(kind: "")),
        (.trial(alias: "mine", isUp: true), nil, .madeByOthers),
        (.trial(alias: "", isUp: false), "192.168.100.1/24", .madeByOthers),
        (.trial(alias: "", isUp: true), "192.168.100.7/24", .madeByOthers),
        (.trial(kind: .tap(owner: 1001)), "192.168.100.1/24", .otherOwner(1001)),
        (.trial(), "192.168.100.1/24", .otherOwner(nil)),
    ]

    @Test("an unsuitable interface is refused and not changed", arguments: refused.indices)
    func refusals(index: Int) throws {
        let (link, address, error) = Self.refused[index]
        let held = try address.map {
            TAPNeighbour(index: 7, interface: "tap0", address: try TAPDeviceTrial.address($0))
        }
        let content = Content(links: ["tap0": link], addresses: held.map { [$0] } ?? [])
        let host = TAPDeviceTrialHost(content)
        #expect(throws: error) { try TAPDevice(host: host).up(TAPDeviceTrial.settings(owner: 1000)) }
        #expect(host.content == content)
    }

    @Test("our interface cannot get another address")
    func otherAddress() throws {
        let host = try made()
        let address = try TAPDeviceTrial.address("192.168.100.1/24")
        #expect(throws: TAPError.otherAddresses([address])) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings("tap0", "10.0.0.1/24", guest: "10.0.0.2"))
        }
    }

    @Test("a network that another interface uses is refused", arguments: ["192.168.100.9/24", "192.168.0.1/16"])
    func networkInUse(text: String) throws {
        let address = try TAPDeviceTrial.address(text)
        let content = Content(addresses: [TAPNeighbour(index: 2, interface: "eth0", address: address)])
        let host = TAPDeviceTrialHost(content)
        #expect(throws: TAPError.networkInUse(interface: "eth0", address: address)) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings())
        }
        #expect(host.content == content)
    }

    @Test(
        "if a step fails, everything is restored",
        arguments: [
            TAPCall.readingInterface, .readingAddresses, .makingInterface, .addingAddress, .switchingOn,
            .readingForwarding, .settingForwarding, .settingAlias, .runningRuleProgram,
        ]
    )
    func failures(call: TAPCall) throws {
        let host = TAPDeviceTrialHost()
        host.fail(call, with: .failed(call, errno: 5))
        #expect(throws: TAPError.failed(call, errno: 5)) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: true))
        }
        #expect(host.content == Content())
    }

    @Test(
        "if a step fails when NAT is added, everything is restored",
        arguments: [TAPCall.readingForwarding, .settingForwarding, .settingAlias, .runningRuleProgram]
    )
    func failuresOfNAT(call: TAPCall) throws {
        let host = try made()
        let before = host.content
        host.fail(call, with: .failed(call, errno: 5))
        #expect(throws: TAPError.failed(call, errno: 5)) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: true))
        }
        #expect(host.content == before)
    }

    @Test("if a step fails after rules were replaced, the old rules are restored")
    func failureAfterRules() throws {
        let host = try made(hasNAT: true)
        let text = try host.ruleTable("renclave_tap0")
        try host.replaceRuleTable("renclave_tap0", with: text.replacing("masquerade", with: "accept"))
        try host.setForwarding(false)
        let before = host.content
        host.failSettingForwarding(with: .notPermitted)
        #expect(throws: TAPError.notPermitted) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: true))
        }
        #expect(host.content == before)
    }

    @Test("if a step fails after new rules were added, they are removed")
    func failureAfterNewRules() throws {
        let host = try made()
        let before = host.content
        host.failSettingForwarding(with: .notPermitted)
        #expect(throws: TAPError.notPermitted) {
            try TAPDevice(host: host).up(TAPDeviceTrial.settings(hasNAT: true))
        }
        #expect(host.content == before)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Quorum
import TAPNetwork
import TextFormats

/// The state of a TAP interface compared with the wanted settings, for a person and for a script.
struct TAPPage {
    private let status: TAPStatus
    private let wanted: TAPSettings

    init(_ status: TAPStatus, _ wanted: TAPSettings) {
        self.status = status
        self.wanted = wanted
    }

    /// Whether the interface is up and has the wanted address.
    var isReady: Bool { status.isReady(with: wanted.address) }

    /// The lines, without line ends.
    var lines: [String] {
        var rows = LabelledLines()
        if let link = status.link {
            rows.add("Interface", "\(status.name), \(Self.words(link))")
            rows.add("State", "\(link.isUp ? "up" : "down"), \(link.hasCarrier ? "a guest is" : "no guest") attached")
            rows.add("Addresses", addresses)
            rows.add("MTU", "\(link.mtu)")
            rows.add("Traffic", "\(link.receivedBytes) bytes from the guest, \(link.sentBytes) to it")
        } else {
            rows.add("Interface", "\(status.name) (not found)")
        }
        rows.add("Guest", wanted.guestWords)
        rows.add("NAT", nat)
        rows.add("ip_forward", status.isForwarding.map { $0 ? "on" : "off" } ?? "unknown")
        return rows.lines
    }

    private var addresses: String {
        let held = status.addresses.map(\.description).joined(separator: ", ")
        let missing = status.addresses.contains(wanted.address) ? "" : " (expected \(wanted.address))"
        return (held.isEmpty ? "none" : held) + missing
    }

    private var nat: String {
        switch status.nat {
        case .on: status.isForwarding == false ? "on, but not working: ip_forward is off" : "on"
        case .off: "off"
        case .unknown(.notPermitted): "unknown: reading the packet filter requires root or CAP_NET_ADMIN"
        case .unknown(.ruleProgramMissing): "unknown: nft is not installed"
        case .unknown(let error): "unknown: \(error.sentence(status.name.text))"
        }
    }

    private static func words(_ link: TAPLink) -> String {
        switch link.kind {
        case .tap(let owner):
            (link.isOurs ? "created by renclave" : "created by another program")
                + (owner.map { ", for user \($0)" } ?? "")
        case .other(let kind): "not a TAP interface" + (kind.isEmpty ? "" : " (kind: \(kind))")
        }
    }

    /// One JSON object; `null` stands for unknown values.
    var json: JSONValue {
        let link = status.link
        return .fields([
            "interface": .string(status.name.text),
            "ready": .bool(isReady),
            "exists": .bool(link != nil),
            "kind": link.map { .string($0.kind.word) } ?? .null,
            "made_by_renclave": link.map { .bool($0.isOurs) } ?? .null,
            "owner": link?.kind.owner.map { .number(UInt64($0)) } ?? .null,
            "up": .bool(link?.isUp ?? false),
            "guest_attached": .bool(link?.hasCarrier ?? false),
            "mtu": link.map { .number(UInt64($0.mtu)) } ?? .null,
            "addresses": .array(status.addresses.map { .string($0.description) }),
            "rx_bytes": link.map { .number($0.receivedBytes) } ?? .null,
            "tx_bytes": link.map { .number($0.sentBytes) } ?? .null,
            "guest_cidr": wanted.guestAddress.map { .string($0.description) },
            "gateway_ip": .string(wanted.address.address.description),
            "nat": natJSON,
            "ip_forward": status.isForwarding.map { .bool($0) } ?? .null,
        ])
    }

    private var natJSON: JSONValue {
        switch status.nat {
        case .on: .bool(true)
        case .off: .bool(false)
        case .unknown: .null
        }
    }
}

extension TAPLink.Kind {
    /// `tap`, or the kernel's name for another kind, or `device` if it has none.
    fileprivate var word: String {
        switch self {
        case .tap: "tap"
        case .other(let kind): kind.isEmpty ? "device" : kind
        }
    }

    fileprivate var owner: UInt32? {
        switch self {
        case .tap(let owner): owner
        case .other: nil
        }
    }
}

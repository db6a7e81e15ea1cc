// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Quorum
import Session
import TAPNetwork
import TextFormats

/// `renclave network up`
struct NetworkUpCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "up",
        abstract: "Create the TAP interface that a guest attaches to.",
        discussion: """
            Creates a persistent TAP interface, assigns it the host's address and brings it up. Anything that's \
            already set up is kept, so you can run the command again at any time. It never changes an interface with \
            the same name that another program created.

            Requires /dev/net/tun, and root or CAP_NET_ADMIN. The setup is lost when the machine restarts.
            """
    )

    @OptionGroup var tap: TAPOptions

    @OptionGroup var addresses: TAPAddressOptions

    @Option(help: ArgumentHelp("The ID of the user who may attach a guest without privileges.", valueName: "uid"))
    var owner: UInt32?

    @Flag(
        help: """
            Let the guest reach the host's networks through the host's addresses. This adds an nftables table and \
            enables net.ipv4.ip_forward. Omitting this flag doesn't remove existing NAT.
            """
    )
    var nat = false

    @Flag(help: "Print one JSON object: interface, address, guest_cidr, gateway_ip, nat, changed, changes.")
    var json = false

    func validate() throws {
        // In system calls, this number means "no user".
        guard owner != .max else { throw ValidationError("--owner must be between 0 and \(UInt32.max - 1).") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let settings = try addresses.settings(tap.name(), owner: owner, hasNAT: nat)
        let completion: TAPCompletion
        do {
            completion = try session.tap.up(settings)
        } catch {
            throw CommandFailure(error, on: settings.name, during: .up)
        }
        if json {
            try session.output.json(json(settings, completion).line)
        } else {
            try session.output.lines(lines(settings, completion))
        }
        return .done
    }

    private func lines(_ settings: TAPSettings, _ completion: TAPCompletion) -> [String] {
        guard !completion.changes.isEmpty else {
            let nat = completion.hasNAT ? " and NAT" : ""
            return ["\(settings.name) is already up with \(settings.address)\(nat); nothing was changed."]
        }
        var rows = LabelledLines()
        for (index, change) in completion.changes.enumerated() {
            rows.add(index == 0 ? settings.name.text : "", change.words(settings))
        }
        rows.add("Guest", settings.guestWords)
        return rows.lines
    }

    private func json(_ settings: TAPSettings, _ completion: TAPCompletion) -> JSONValue {
        .fields([
            "interface": .string(settings.name.text),
            "address": .string(settings.address.description),
            "guest_cidr": settings.guestAddress.map { .string($0.description) },
            "gateway_ip": .string(settings.address.address.description),
            "nat": .bool(completion.hasNAT),
            "changed": .bool(!completion.changes.isEmpty),
            "changes": .array(completion.changes.map { .string($0.rawValue) }),
        ])
    }
}

extension TAPSettings {
    /// The network settings for the guest.
    var guestWords: String {
        "\(guestAddress.map { "\($0)" } ?? guest.description), gateway \(address.address)"
    }
}

extension TAPChange {
    /// What was done.
    fileprivate func words(_ settings: TAPSettings) -> String {
        switch self {
        case .setAddress: "address set to \(settings.address)"
        default: words
        }
    }

    /// What was done.
    var words: String {
        switch self {
        case .madeInterface: "created"
        case .setAddress: "address set"
        case .switchedOn: "brought up"
        case .setRules: "packet filter: the guest's outgoing packets use the host's addresses"
        case .startedForwarding: "net.ipv4.ip_forward enabled"
        case .removedRules: "packet filter: rules removed"
        case .stoppedForwarding: "net.ipv4.ip_forward disabled, as it was before"
        case .removedInterface: "removed"
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Session
import TAPNetwork

/// `renclave network status`
struct NetworkStatusCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the state of the TAP interface.",
        discussion: """
            The exit status is 0 if the interface is a TAP interface, is up and has the expected address, and 1 \
            otherwise. The command sends no traffic. Reading the packet filter rules requires root or CAP_NET_ADMIN.
            """
    )

    @OptionGroup var tap: TAPOptions

    @OptionGroup var addresses: TAPAddressOptions

    @Flag(
        help: """
            Print one JSON object: interface, ready, exists, kind, made_by_renclave, owner, up, guest_attached, mtu, \
            addresses, rx_bytes, tx_bytes, guest_cidr, gateway_ip, nat, ip_forward.
            """
    )
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let settings = try addresses.settings(tap.name())
        let status: TAPStatus
        do {
            status = try session.tap.status(settings.name)
        } catch {
            throw CommandFailure(error, on: settings.name, during: .status)
        }
        let page = TAPPage(status, settings)
        if json {
            try session.output.json(page.json.line)
        } else {
            try session.output.lines(page.lines)
        }
        return page.isReady ? .done : .failed
    }
}

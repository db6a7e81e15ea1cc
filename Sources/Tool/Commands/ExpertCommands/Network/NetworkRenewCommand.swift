// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Session
import TAPNetwork

/// `renclave network renew`
struct NetworkRenewCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "renew",
        abstract: "Restore the NAT rules after another program removed them.",
        discussion: """
            Restores net.ipv4.ip_forward and the packet filter rules for each interface that `renclave network up \
            --nat` created. Run it after `nft flush ruleset`. If you installed renclave from its packages, \
            nftables.service runs this command whenever it starts, reloads or stops.
            """
    )

    func run(in session: CommandSession) async throws -> CommandStatus {
        let renewed: [TAPName]
        do {
            renewed = try session.tap.renew()
        } catch {
            throw CommandFailure(error, on: nil, during: .up)
        }
        guard !renewed.isEmpty else {
            try session.output.lines(["No rules are missing; nothing was changed."])
            return .done
        }
        try session.output.lines(renewed.map { "\($0)  packet filter: rules restored" })
        return .done
    }
}

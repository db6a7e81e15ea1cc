// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Quorum
import Session
import TAPNetwork
import TextFormats

/// `renclave network down`
struct NetworkDownCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "down",
        abstract: "Remove what `renclave network up` created.",
        discussion: """
            Removes the interface and its packet filter rules, and restores the previous value of net.ipv4.ip_forward. \
            An interface that another program created is left in place. An attached guest loses its network connection.

            net.ipv4.ip_forward applies to the whole machine. Turning it off stops forwarding on every interface, even \
            if another program, such as a container engine or a hypervisor, has since come to rely on it. In that \
            case, add --keep-forwarding. Any change to it also overwrites each interface's own forwarding setting.

            The command succeeds even if there is nothing to remove.
            """
    )

    @OptionGroup var tap: TAPOptions

    @Flag(help: "Leave net.ipv4.ip_forward unchanged.")
    var keepForwarding = false

    @Flag(help: "Print one JSON object: interface, changed, changes.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let name = try tap.name()
        let changes: [TAPChange]
        do {
            changes = try session.tap.down(name, keepsForwarding: keepForwarding)
        } catch {
            throw CommandFailure(error, on: name, during: .down)
        }
        if json {
            try session.output.json(
                JSONValue.fields([
                    "interface": .string(name.text),
                    "changed": .bool(!changes.isEmpty),
                    "changes": .array(changes.map { .string($0.rawValue) }),
                ]).line
            )
        } else {
            try session.output.lines(lines(name, changes))
        }
        return .done
    }

    private func lines(_ name: TAPName, _ changes: [TAPChange]) -> [String] {
        guard !changes.isEmpty else { return ["\(name) doesn't exist; nothing was changed."] }
        var rows = LabelledLines()
        for (index, change) in changes.enumerated() {
            rows.add(index == 0 ? name.text : "", change.words)
        }
        return rows.lines
    }
}

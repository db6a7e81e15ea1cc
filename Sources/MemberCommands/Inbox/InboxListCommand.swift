// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import GatewayAPI

/// `renclave inbox`
struct InboxListCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List what waits for approvals, the oldest first.",
        discussion: "The list is the gateway's word. renclave inbox approve shows the whole text that you would sign.")

    @Flag(help: "Also list what is signed, rejected or stale.")
    var all = false

    @Flag(help: "Print one JSON object: requests, as in GET /inbox.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let entries = try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            try await $0.inbox()
        }
        let shown = entries.filter { all || $0.state == .waiting || $0.state == .approved }
        guard !json else {
            var object = JSONObject()
            object.write(InboxCalls.entries, shown) { $1.write(to: &$0) }
            try session.output.json(String(decoding: object.finished(), as: UTF8.self))
            return .done
        }
        var page = InboxPage(for: session.output)
        for entry in shown { page.addOverview(of: entry) }
        let more = entries.count > shown.count ? " --all also lists what is decided." : ""
        try session.output.lines(shown.isEmpty ? ["Nothing waits.\(more)"] : page.lines)
        if shown.contains(where: { $0.state == .waiting }) {
            session.output.remark("")
            session.output.remark("To decide: renclave inbox approve ID, or renclave inbox reject ID --reason TEXT")
        }
        return .done
    }
}

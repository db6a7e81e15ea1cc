// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Session

/// `renclave inbox`
struct InboxListCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List what waits for approvals, the oldest first.",
        discussion: "The list is reported by the gateway. renclave inbox show has the whole text that you would sign.",
        examples: ["renclave inbox list --all"])

    @Flag(help: "Also list what is decided or stale.")
    var all = false

    @Flag(help: "Print one JSON object: requests and proposals, as in GET /inbox and GET /proposals.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (entries, proposals) = try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            (try await $0.inbox(), try await $0.proposals())
        }
        let shown = entries.filter { all || $0.state == .waiting || $0.state == .approved }
        let proposed = proposals.filter { all || $0.state == .waiting }
        guard !json else {
            var object = JSONObject()
            object.write(InboxCalls.entries, shown) { $1.write(to: &$0) }
            object.write(ProposalCalls.proposals, proposed) { $1.write(to: &$0) }
            try session.output.json(String(decoding: object.finished(), as: UTF8.self))
            return .done
        }
        var page = InboxPage(for: session.output)
        for entry in shown { page.addOverview(of: entry) }
        for proposal in proposed { page.addOverview(of: proposal) }
        let more =
            entries.count + proposals.count > shown.count + proposed.count ? " --all also lists what is decided." : ""
        try session.output.lines(page.lines.isEmpty ? ["Nothing waits.\(more)"] : page.lines)
        if shown.contains(where: { $0.state == .waiting }) || proposed.contains(where: { $0.state == .waiting }) {
            Self.remarkOnDeciding("ID", to: session.output)
        }
        return .done
    }

    /// Names the commands that decide about an id.
    static func remarkOnDeciding(_ id: String, to output: CommandOutput) {
        output.remark("")
        output.remark("To decide: renclave inbox approve \(id), or renclave inbox reject \(id) --reason TEXT")
    }
}

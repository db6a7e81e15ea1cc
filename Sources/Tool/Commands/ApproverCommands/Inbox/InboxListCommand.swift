// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import InboxLists
import Members
import Operations
import Session

/// `renclave inbox`
struct InboxListCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the items that are waiting for approval, oldest first.",
        discussion:
            "The list comes from the gateway. To see the full text that you would sign, use renclave inbox show.",
        examples: ["renclave inbox list --all"])

    @Flag(help: "Also list decided and stale items.")
    var all = false

    @Flag(help: "Print one JSON object: requests and proposals, as in GET /inbox and GET /proposals.")
    var json = false

    @OptionGroup var own: QuorumOptions

    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let (entries, proposals) = try await GatewayClient.withClients(of: [gateway.address(in: session)], in: session)
        {
            (try await $0[0].inbox(), try await $0[0].proposals())
        }
        let shown = entries.filter { all || $0.state == .waiting || $0.state == .approved }
        let proposed = proposals.filter { all || $0.state == .waiting || $0.state == .outdated }
        guard !json else {
            var object = JSONObject()
            object.write(InboxCalls.entries, shown) { $1.write(to: &$0) }
            object.write(ProposalCalls.proposals, proposed) { $1.write(to: &$0) }
            try session.output.json(String(decoding: object.finished(), as: UTF8.self))
            return .done
        }
        var page = InboxPage(for: session.output)
        let lists = InboxList.all(in: entries).filter { all || $0.count(.waiting) + $0.count(.approved) > 0 }
        let reports = await ListReports(of: lists, at: try gateway.address(in: session), in: session)
        for list in lists { page.addOverview(of: list, reported: reports[list.caller, list.name]) }
        for entry in shown where entry.list == nil { page.addOverview(of: entry) }
        for proposal in proposed { page.addOverview(of: proposal) }
        let more =
            entries.count + proposals.count > shown.count + proposed.count ? " Add --all to list decided items." : ""
        let tasks = try await otherTasks(in: session)
        let parts = [page.lines, LabelledLines(tasks.flatMap(\.rows)).lines].filter { !$0.isEmpty }
        try session.output.lines(
            parts.isEmpty ? ["Nothing is waiting for approval.\(more)"] : Array(parts.joined(separator: [""])))
        if shown.contains(where: { $0.state == .waiting }) || proposed.contains(where: { $0.state == .waiting }) {
            Self.remarkOnDeciding("ID", to: session.output)
        }
        return .done
    }

    /// What else needs a user with an invitation, such as approving a release or unlocking the key.
    private func otherTasks(in session: CommandSession) async throws -> [OpenTask] {
        guard let address = try Profiles(in: session).invitedAddress() else { return [] }
        let copy = await own.synchronize(in: session)?.copy
        // An approver's token may not read the status.
        let status = try? await GatewayClient.withClient(of: address, in: session) { try await GatewayStatus.ask($0) }
        guard let status, let situation = await Situation(of: status, own: copy, in: session) else { return [] }
        return NextSteps(in: situation).own.filter { !$0.isInInbox }
    }

    /// Names the commands that decide about an id.
    static func remarkOnDeciding(_ id: String, to output: CommandOutput) {
        output.remark("")
        output.remark("To decide: renclave inbox approve \(id), or renclave inbox reject \(id) --reason TEXT")
    }
}

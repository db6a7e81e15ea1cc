// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import InboxLists
import MemberCommands
import Members
import Quorum
import Rules
import Session
import TextFormats

/// `renclave inbox show`
struct InboxShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show a request, list or proposal in full, without deciding on it.",
        discussion: """
            Doesn't require a key, and also works for decided items. Checks that the ID is the hash of the text and, \
            if you have a quorum file, that the text refers to your quorum key. Showing a proposal requires a quorum \
            file. A request's state and who has approved it come from the gateway.
            """,
        examples: ["renclave inbox show 4b441203"])

    @OptionGroup var subject: InboxSubjectOptions

    @Flag(help: "For a proposal: show every condition of every rule, not only a summary or the changes.")
    var whole = false

    @Flag(help: "Print one JSON object: the entry of GET /inbox or GET /proposals, or a list's summary.")
    var json = false

    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let address = try gateway.address(in: session)
        let manifest = try await own.manifest(in: session)
        switch try await subject.fetch(from: address, in: session) {
        case .request(let entry): try show(entry, under: manifest, in: session)
        case .list(let list, _, let reported): try show(list, reported, under: manifest, in: session)
        case .proposal(let proposal):
            guard let manifest else { throw QuorumOptions.missing }
            try await show(proposal, at: address, under: manifest, in: session)
        }
        return .done
    }

    private func show(
        _ list: InboxList, _ reported: ReportedList?, under manifest: CheckedManifest?, in session: CommandSession
    ) throws {
        for entry in list.entries { try check(entry, under: manifest) }
        guard !json else { return try session.output.json(list.json.line) }
        var page = InboxPage(for: session.output)
        page.addOverview(of: list, reported: reported, withAllRows: true)
        try session.output.lines(page.lines)
        if let group = list.groups.first { InboxListCommand.remarkOnDeciding(group.identifier, to: session.output) }
    }

    private func check(_ entry: InboxEntry, under manifest: CheckedManifest?) throws {
        guard entry.isNamedByItsText else {
            throw CommandFailure.failed(
                "The text that the gateway returned doesn't match the request ID \(entry.name).",
                hint: "Do not trust this gateway. Tell the members.")
        }
        if let manifest, entry.text.quorumKey != manifest.quorumKey.fingerprint {
            throw CommandFailure.failed(
                "The request is for a different quorum key than the one in your quorum file.",
                hint: "Check --url and --quorum.")
        }
    }

    private func show(_ entry: InboxEntry, under manifest: CheckedManifest?, in session: CommandSession) throws {
        try check(entry, under: manifest)
        guard !json else { return try printObject(in: session) { entry.write(to: &$0) } }
        var page = InboxPage(for: session.output)
        page.addWhole(entry)
        page.addState(of: entry)
        try session.output.lines(page.lines)
        if entry.state == .waiting { InboxListCommand.remarkOnDeciding(entry.name, to: session.output) }
    }

    private func show(
        _ proposal: RulesProposal, at address: GatewayAddress, under manifest: CheckedManifest,
        in session: CommandSession
    ) async throws {
        let rules = try proposal.rules(under: manifest)
        guard !json else { return try printObject(in: session) { proposal.write(to: &$0) } }
        let proven = try await ProvenRules(at: address, under: manifest, in: session)
        var lines: [String] = []
        try await ProposalPage(rules: rules, proven: proven, manifest: manifest, session: session)
            .show(proposal, whole: whole) { lines.append($0) }
        var end = InboxPage(for: session.output)
        end.addState(of: proposal)
        try session.output.lines(lines + end.lines)
        if proposal.state == .waiting { InboxListCommand.remarkOnDeciding(proposal.name, to: session.output) }
    }

    private func printObject(in session: CommandSession, _ fill: (inout JSONObject) -> Void) throws {
        var object = JSONObject()
        fill(&object)
        try session.output.json(String(decoding: object.finished(), as: UTF8.self))
    }
}

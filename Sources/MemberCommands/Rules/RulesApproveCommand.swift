// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Quorum
import RuleAnalysis
import Rules

/// `renclave rules approve`
struct RulesApproveCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve", abstract: "Show rules in words, and sign them as a member.",
        discussion: """
            The approval goes into FILE.approvals. Ask the owner of each caller for its key, in person or by phone. \
            The command first shows what changes against the newest rules that you have seen, or that the gateway \
            has. From now on, an enclave that you unlock accepts no older rules. If the rules have budgets, you \
            also approve or renew their grant.
            """)

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var logs: SpentOptions
    @OptionGroup var accepted: AttestationOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Approve without asking.")
    var yes = false

    @Flag(help: "Allow a version that is more than ten billion above the last one.")
    var allowJump = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifest = try own.manifest(in: session)
        let file = try RulesFile(draft: file, under: manifest, in: session)
        let (rules, memory) = (file.rules, RulesMemory(quorumKey: file.rules.quorumKey, in: session))
        if let manifest, let change = try file.changedLineEnds(under: manifest, in: session) {
            session.output.remark("Warning: \(change)")
        }
        try memory.demandNewest(rules, in: session)
        if !allowJump { try memory.requireSmallStep(to: rules) }
        let address = try? gateway.address(in: session)
        let comparisons = await memory.predecessors(of: rules, under: manifest, at: address, in: session).map {
            before in
            (before: before, changes: rules.changes(from: before.rules, quote: \.quoted))
        }
        let head = comparisons.flatMap { Self.page($0.changes, since: $0.before) }
        let first = head.isEmpty ? ["You have seen no earlier version, so all of this is new."] : head
        for line in first + [""] + LabelledLines(rules.page).lines { session.output.remark(line) }
        _ = file.remarkOnOrder(to: session.output)
        file.remarkOnGrant(under: manifest, to: session.output)
        if comparisons.contains(where: { $0.changes.contains(where: \.permitsMore) }) {
            session.output.remark("Warning: These rules permit MORE than before. The changes are marked at the top.")
        }
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let member = try member.approver(under: manifest, in: session)
        try Confirmation.ask("Let these callers move money as the rules say?", isGiven: yes, in: session)
        let approval = RulesApproval(try member.approval(of: rules.approvalMessage), liftsFreeze: nil)
        let others = try manifest.map { rules.valid(try file.approvals(in: session), under: $0) } ?? []
        try memory.remember(ApprovedRules(rules, approvals: others.filter { $0 != approval } + [approval]), in: session)
        try file.add(approval, grant: await grant(for: file, by: member, at: address, in: session), in: session)
        let count = try manifest.map {
            " It has \(try rules.valid(file.approvals(in: session), under: $0).count) of "
                + "\($0.manifestSet.threshold) approvals."
        }
        try session.output.lines(["Approved in \(file.approvalsPath).\(count ?? "")"])
        session.output.suggest("Pass both files on. With enough approvals: renclave rules load \(self.file.shellWord)")
        return .done
    }

    /// A first grant, a renewal, or a grant after one that has ended. One that is lost needs `budget grant`.
    private func grant(
        for file: RulesFile, by member: OwnKey, at address: GatewayAddress?, in session: CommandSession
    ) async throws -> GrantOffer? {
        guard !file.rules.budgets.isEmpty else { return nil }
        let manifests = try own.manifests(in: session)
        guard let manifest = manifests.last, let address else {
            return GrantApprover.Outcome.declined("that needs --quorum").remarked(on: session.output).map {
                GrantOffer($0, run: nil)
            }
        }
        let exchange = GrantExchange(address: address, manifest: manifest, among: manifests, session: session)
        let situation = await exchange.situation(with: try file.grantOffers(under: manifest, in: session))
        let dialogue = GrantDialogue(
            lost: nil, logs: logs, accepted: accepted, exchange: exchange, situation: situation,
            budgets: file.rules.budgets)
        let outcome = try await dialogue.approve(
            as: member, rulesVersion: file.rules.version, until: file.rules.validUntil)
        return outcome.remarked(on: session.output).map { GrantOffer($0, run: situation.run(for: outcome)?.signed) }
    }

    private static func page(_ changes: [RuleChange], since before: (rules: SigningRules, isInForce: Bool)) -> [String]
    {
        let status = before.isInForce ? "which is or was in force" : "the last that you approved"
        let version = "version \(before.rules.version), \(status)"
        guard !changes.isEmpty else { return ["Nothing changes against \(version)."] }
        return ["Changes against \(version):"] + changes.flatMap(\.page)
    }
}

extension RuleChange {
    /// Its lines on a screen.
    var page: [String] {
        var below = lines.map { "\($0.label) \($0.text)" }
        if let new = newPasskeyHolder.flatMap(NamedPasskey.init) {
            below.append("Compare with \(new.name.quoted), in person or by phone: \(new.words.text)")
        }
        return ["\(permitsMore ? "PERMITS MORE" : "            ")  \(text)"] + below.map { "                \($0)" }
    }
}

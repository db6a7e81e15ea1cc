// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import QuotedText
import Rules
import Session

/// `renclave rules approve`
struct RulesApproveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve", abstract: "Review rules in plain language, and sign them as a member.",
        discussion: """
            Your approval is saved in FILE.approvals. Confirm each caller's key with its owner, in person or by phone. \
            The command first shows what has changed since the newest rules that you've seen or that the gateway has. \
            From then on, any enclave that you unlock rejects older rules. If the rules have budgets, you also approve \
            or renew their grant. If the command shows a freeze, you also agree to end it. To avoid passing files \
            around, use renclave rules propose.
            """)

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file: String

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var approving: RulesApprovalOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Approve without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifest = try await own.manifest(in: session)
        let file = try RulesFile(draft: file, under: manifest, in: session)
        let (rules, memory) = (file.rules, RulesMemory(quorumKey: file.rules.quorumKey, in: session))
        if let manifest, let change = try file.changedLineEnds(under: manifest, in: session) {
            session.output.remark("Warning: \(change)")
        }
        try approving.requireNew(rules, in: session)
        let address = try? gateway.address(in: session)
        let predecessors = try await memory.predecessors(of: rules, under: manifest, at: address)
        let comparison = RulesComparison(of: rules, with: predecessors)
        for line in comparison.lines + [""] + LabelledLines(rules.page).lines { session.output.remark(line) }
        _ = file.remarkOnOrder(to: session.output)
        rules.remarkOnGrant(under: manifest, to: session.output)
        if comparison.permitsMore {
            session.output.remark("Warning: These rules permit MORE than before. The changes are marked at the top.")
        }
        let undone = try await UndoneRemovals(
            by: rules, since: predecessors.map(\.rules), at: manifest == nil ? nil : address, in: session)
        undone.lines.forEach(session.output.remark)
        let active = predecessors.first?.rules
        await VoidedApprovals.warnings(from: active, to: rules, at: manifest == nil ? nil : address, in: session)
            .forEach(session.output.remark)
        let freezes = try await freezes(before: rules, under: manifest, at: address, in: session)
        let endsFreeze = try approving.endsFreeze(freezes)
        if freezes.isFrozen { session.output.remark(freezes.warning(isKept: !endsFreeze)) }
        if endsFreeze, let manifest, let address {
            try await requireNoRemoval(beside: rules, under: manifest, at: address, in: session)
        }
        try Confirmation.demandPossible(isGiven: yes, in: session)
        let member = try member.approver(under: manifest, in: session)
        try Confirmation.ask(
            endsFreeze ? RulesApprovalOptions.questionInFreeze : RulesApprovalOptions.question, isGiven: yes,
            in: session)
        let approval = RulesApproval(try member.approval(of: rules.approvalMessage))
        let others = try manifest.map { rules.valid(try file.approvals(in: session), under: $0) } ?? []
        try memory.remember(ApprovedRules(rules, approvals: others.filter { $0 != approval } + [approval]))
        let grant = try await approving.grant(
            for: rules, by: member, beside: manifest.map { try file.grantOffers(under: $0, in: session) } ?? [],
            under: own.savedManifests(in: session), at: address, in: session)
        let resumption = try approving.resumption(of: freezes, under: rules, by: member)
        try file.add(approval, grant: grant, resumption: resumption, in: session)
        let count = try manifest.map {
            " It has \(try rules.valid(file.approvals(in: session), under: $0).count) of "
                + "\($0.manifestSet.threshold) approvals."
        }
        try session.output.lines(["Approved in \(file.approvalsPath).\(count ?? "")"])
        session.output.suggest(
            """
            Send both files to the next member. Once there are enough approvals, run: renclave rules load \
            \(self.file.shellWord)
            """)
        return .done
    }

    /// Members may approve a file offline, or while the enclave is locked, so `rules load` checks this too.
    private func requireNoRemoval(
        beside rules: SigningRules, under manifest: CheckedManifest, at address: GatewayAddress,
        in session: CommandSession
    ) async throws {
        let standing = try? await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveStanding.ask($0)
        }
        guard standing?.key != nil else { return }
        try await approving.resuming.requireNone(
            of: WaitingRemovals(
                resumingUnder: rules, at: address, under: manifest, file: own.savedFile(in: session)?.file, in: session)
        )
    }

    /// The freezes that an approval of these rules ends. Rules that have already been active end none.
    private func freezes(
        before rules: SigningRules, under manifest: CheckedManifest?, at address: GatewayAddress?,
        in session: CommandSession
    ) async throws -> FreezeLog {
        var freezes = try FreezeMemory(quorumKey: rules.quorumKey, in: session).read().log
        var active = try RulesMemory(quorumKey: rules.quorumKey, in: session).highestInForce
        if let manifest, let address,
            let standing = try? await GatewayClient.withClient(
                of: address, in: session, { try await EnclaveStanding.ask($0) }),
            freezes.isFrozen || standing.isFrozen || standing.key == nil
        {
            let fleet = try await FreezeExchange(at: address, under: manifest, in: session).survey()
            freezes = fleet.freezes
            active = max(active, fleet.lastActive)
        }
        return rules.version > active ? freezes : FreezeLog()
    }
}

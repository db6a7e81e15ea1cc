// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import RuleEditing
import Rules
import Session
import TextFormats

/// `renclave rules propose`
struct RulesProposeCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "propose", abstract: "Submit rules to the inbox for the members to approve.",
        discussion: """
            Requires a member's token. The command checks the rules and shows what they change. If their version \
            number is already taken, it writes a higher one to the file. Members then run renclave inbox approve ID, \
            and the last approval loads the rules. In a terminal, you're asked for your own approval right away.
            """,
        examples: [#"renclave rules propose --note "for the May invoices""#])

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file = RulesEditOptions.usualFile

    @Option(help: ArgumentHelp("Tell the members the reason for the change.", valueName: "text"))
    var note: String?

    @Flag(help: "Also approve the rules, without asking.")
    var approve = false

    @Flag(help: "Propose the active rules again, updated for a change of members, instead of a file.")
    var newMembers = false

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var reading: ProposalOptions
    @OptionGroup var gateway: GatewayOptions

    func validate() throws {
        var object = JSONObject()
        let field = RulesProposal.Keys.keys.note
        object.write(field, note)
        do {
            _ = try JSONBody(object.finished(), Fields([field]))[field]
        } catch {
            throw ValidationError("--note must be a single line of visible text, 1 to 256 bytes long.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        var copy = await own.refresh(in: session)
        let manifests = try own.manifests(in: session)
        guard let manifest = manifests.last else { throw QuorumOptions.missing }
        let written = newMembers ? nil : try reachableRules(under: manifest, in: session)
        let (name, address) = try (member.name(among: manifest.manifestSet, in: session), gateway.address(in: session))
        let proven = try await ProvenRules(at: address, under: manifest, in: session)
        // During a freeze, the same rules are proposed under a higher version, which ends it.
        if let written, proven.areInForce(written), !proven.freezes.isFrozen {
            _ = try await RulesDelivery(of: written, resumptions: [], at: address, under: manifest, in: session)
            try session.output.lines(["These rules are already active. Nothing was proposed."])
            return .done
        }
        let others = try await GatewayClient.withClient(of: address, in: session) { try await $0.proposals() }
        let rules =
            if let written {
                try numbered(written, after: others, proven, under: manifest, in: session)
            } else {
                try adjustedRules(after: others, proven, under: manifests, in: session)
            }
        let exchange = GrantExchange(address: address, manifest: manifest, among: manifests, session: session)
        let review = ProposalReview(
            rules: rules, proven: proven, options: reading, exchange: exchange, session: session)
        try review.requireApprovable()
        let proposal = try await GatewayClient.withClient(of: address, in: session) { [note] in
            try await $0.propose(rules, replacing: proven.current, by: name, note: note, under: manifest)
        }
        let identifier = Hex.encode(rules.proposalIdentifier)
        try session.output.lines(["Proposed. Ask the members to run: renclave inbox approve \(identifier)"])
        for other in others where other.state == .waiting && other.identifier != rules.proposalIdentifier {
            session.output.remark(
                """
                Warning: The proposal \(other.name) is also pending. Whichever rules are loaded last replace all \
                others, so agree with the other members on which proposal to approve.
                """)
        }
        try await review.show(proposal)
        guard try wantsToApprove(review, in: session) else { return .done }
        let key = try member.approver(under: manifest, in: session)
        try await review.approve(proposal, as: key)
        await copy?.drillIfMissing(as: key)
        return .done
    }

    private func reachableRules(under manifest: CheckedManifest, in session: CommandSession) throws -> SigningRules {
        let written = try RulesFile(draft: file, under: manifest, in: session)
        guard written.rules.remarks.areRulesReachable else {
            _ = written.remarkOnOrder(to: session.output)
            throw CommandFailure.failed(
                "One of the rules is unreachable, so it would never apply. Nothing was proposed.",
                hint: "Move or remove that rule.")
        }
        return written.rules
    }

    /// The active rules, adjusted to the present members.
    private func adjustedRules(
        after others: [RulesProposal], _ proven: ProvenRules, under manifests: [CheckedManifest],
        in session: CommandSession
    ) throws -> SigningRules {
        guard let present = manifests.last, let former = manifests.last(where: { !$0.hasMembers(of: present) }) else {
            throw CommandFailure.failed(
                "--new-members doesn't apply, because the members have never changed. Nothing was proposed.")
        }
        // After a restart, the enclave has no rules, and requires at least those that were active.
        let seen = try ProvenRules.lastSeen(under: present, in: session)
        guard let active = proven.current ?? seen.flatMap({ $0.version + 1 >= proven.lowestVersion ? $0 : nil }) else {
            throw CommandFailure.failed(
                "Can't verify which rules are active. Nothing was proposed.",
                hint: "Ask a member who approved the active rules to run this command.")
        }
        var draft = try RulesDraft(active.bytes, path: "The document", under: present)
        try draft.replace(former.manifestSet, with: present.manifestSet)
        draft.remarks.forEach(session.output.remark)
        return try draft.finish(lowest: proven.freeVersion(for: active, after: others, in: session), in: session)
    }

    private func wantsToApprove(_ review: ProposalReview, in session: CommandSession) throws(CommandFailure) -> Bool {
        guard !approve else {
            try review.confirm(isGiven: true)
            return true
        }
        guard session.input.isTerminal else { return false }
        session.output.remark("As a member, you can approve it now.")
        if (try? review.confirm(isGiven: false)) != nil { return true }
        session.output.remark("The proposal is in the inbox, but you haven't approved it.")
        return false
    }

    /// The rules with a version above all that members may have approved. A proposal that waits keeps its own.
    private func numbered(
        _ rules: SigningRules, after others: [RulesProposal], _ proven: ProvenRules, under manifest: CheckedManifest,
        in session: CommandSession
    ) throws(CommandFailure) -> SigningRules {
        let lowest = try proven.freeVersion(for: rules, after: others, in: session)
        guard rules.version < lowest else { return rules }
        let isWaiting = others.contains { $0.identifier == rules.proposalIdentifier && $0.state == .waiting }
        let memory = RulesMemory(quorumKey: rules.quorumKey, in: session)
        if isWaiting, (try? memory.demandNewest(rules)) != nil { return rules }
        if let current = proven.current, rules.version < current.version {
            session.output.remark(
                "Warning: \(file) is older than version \(current.version), so it would undo that version's "
                    + "changes. To start from the active rules, run: renclave rules get --force")
            if session.input.isTerminal {
                try Confirmation.ask("Propose it anyway?", isGiven: false, in: session)
            }
        }
        var draft = try RulesDraft(file, under: manifest, in: session)
        let raised = try draft.finish(lowest: lowest, in: session)
        try draft.write(raised, in: session)
        session.output.remark(
            "Note: Version \(rules.version) is already taken, so \(file) was updated to version \(raised.version).")
        return raised
    }
}

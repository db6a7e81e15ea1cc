// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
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

            A file that was made from rules that have since been replaced is refused, because it would undo the later \
            changes.
            """,
        examples: [#"renclave rules propose --note "for the May invoices""#, "renclave rules propose --again 4b441203"])

    @Argument(help: ArgumentHelp("The rules.", valueName: "file"), completion: .file())
    var file = RulesEditOptions.usualFile

    @Flag(help: "Propose the active rules again, updated for a change of members, instead of a file.")
    var newMembers = false

    @Option(
        help: ArgumentHelp(
            "Propose an older file on purpose, to undo the changes in the active rules with this ID.", valueName: "id"))
    var replace: String?

    @Option(
        help: ArgumentHelp(
            "Propose the change of this proposal again, on the active rules, instead of a file.", valueName: "id"))
    var again: String?

    @OptionGroup var proposing: ProposerOptions
    @OptionGroup var reading: ProposalOptions

    func validate() throws {
        guard let again else { return }
        try InboxIdentifier.requireDigits(again)
        guard !newMembers, replace == nil, file == RulesEditOptions.usualFile else {
            throw ValidationError("--again can't be combined with a file, --new-members or --replace.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let proposer = try await Proposer(proposing, reading: reading, in: session)
        if let again {
            try await repeatProposal(beginningWith: again.lowercased(), by: proposer, in: session)
            return .done
        }
        guard !newMembers else {
            try await proposer.propose(adjustedRules(for: proposer, in: session), reading: reading)
            return .done
        }
        let (proven, manifest) = (proposer.proven, proposer.manifest)
        // An old file's other mistakes, such as a former member, would hide the cause. They are reported below.
        if let parsed = try? RulesFile(file, in: session).rules {
            try await requireCurrent(parsed, for: proposer, in: session)
        }
        let written = try RulesFile(draft: file, under: manifest, in: session).rules
        try proposer.requireReachable(written)
        // During a freeze, the same rules are proposed under a higher version, which ends it.
        if proven.areInForce(written), !proven.freezes.isFrozen {
            _ = try await RulesDelivery(of: written, resumptions: [], at: proven.address, under: manifest, in: session)
            try session.output.lines(["These rules are already active. Nothing was proposed."])
            return .done
        }
        try await proposer.propose(numbered(written, for: proposer, in: session), reading: reading)
        return .done
    }

    /// Members see the result as a change of the active rules, so a gateway gains nothing by naming a wrong base.
    private func repeatProposal(
        beginningWith digits: String, by proposer: Proposer, in session: CommandSession
    ) async throws {
        guard let earlier = try proposer.others.proposal(beginningWith: digits) else {
            throw CommandFailure.failed("The inbox has no proposal \(digits).", hint: "Run renclave inbox --all.")
        }
        let proposed = try earlier.rules(under: proposer.manifest)
        let base = try await earlier.base(
            among: proposer.others, at: proposer.proven.address, under: proposer.manifest, in: session)
        guard let base else {
            throw CommandFailure.failed(
                "Can't find the rules that this proposal was made from. Nothing was proposed.",
                hint: "To propose its whole document instead: renclave rules get again.json --proposal \(earlier.name) "
                    + "&& renclave rules propose again.json")
        }
        var draft = try proposer.draft()
        try draft.apply(changeFrom: base, to: proposed)
        guard draft.isChanged else {
            // A recipient that it removes may only have been renamed, so a member decides.
            throw CommandFailure.failed(
                "This proposal's change makes no difference to the active rules. Nothing was proposed.",
                hint: "Check them with renclave rules show. To drop it: renclave inbox reject \(earlier.name) "
                    + "--reason TEXT")
        }
        try await proposer.propose(proposer.finish(&draft), reading: reading, after: earlier)
    }

    /// Refuses a file that would undo changes which were loaded after it was made.
    private func requireCurrent(_ rules: SigningRules, for proposer: Proposer, in session: CommandSession) async throws
    {
        let seen = try ProvenRules.lastSeen(under: proposer.manifest, in: session)
        guard let active = proposer.proven.current ?? seen, active.quorumKey == rules.quorumKey else { return }
        let identifier = Hex.encode(active.proposalIdentifier)
        let ancestry = try RulesAncestry(of: rules, in: session)
        guard replace?.lowercased() != identifier, !ancestry.includes(active) else { return }
        let history = try await RulesHistory(quorumKey: rules.quorumKey, at: proposer.proven.address, in: session)
        let cause: String
        switch ancestry.standing(against: active, known: history.hashes.union(proposer.others.map(\.hash))) {
        case .current: return
        case .outdated: cause = "was made from rules that have since been replaced, so it would undo the later changes"
        case .doubtful: cause = "is older than version \(active.version), so it would undo that version's changes"
        }
        let rollback = "renclave rules propose \(file.shellWord) --replace \(identifier)"
        throw CommandFailure.refused(
            "\(file) \(cause). Nothing was proposed.",
            details: [
                .hint(RulesProposal.howToStartAgain),
                .init(label: "note", text: "To undo those changes on purpose: \(rollback)"),
            ])
    }

    /// The active rules, adjusted to the present members.
    private func adjustedRules(for proposer: Proposer, in session: CommandSession) throws -> SigningRules {
        let present = proposer.manifest
        guard let former = proposer.manifests.last(where: { !$0.hasMembers(of: present) }) else {
            throw CommandFailure.failed(
                "--new-members doesn't apply, because the members have never changed. Nothing was proposed.")
        }
        var draft = try proposer.draft()
        try draft.replace(former.manifestSet, with: present.manifestSet)
        draft.remarks.forEach(session.output.remark)
        return try proposer.finish(&draft)
    }

    /// The rules with a version above all that members may have approved. A proposal that waits keeps its own.
    private func numbered(
        _ rules: SigningRules, for proposer: Proposer, in session: CommandSession
    ) throws(CommandFailure) -> SigningRules {
        let lowest = try proposer.proven.freeVersion(for: rules, after: proposer.others, in: session)
        guard rules.version < lowest else { return rules }
        let isWaiting = proposer.others.contains { $0.identifier == rules.proposalIdentifier && $0.state == .waiting }
        let memory = RulesMemory(quorumKey: rules.quorumKey, in: session)
        if isWaiting, (try? memory.demandNewest(rules)) != nil { return rules }
        var draft = try RulesDraft(file, under: proposer.manifest, in: session)
        let raised = try draft.finish(lowest: lowest, in: session)
        try draft.write(raised, in: session)
        session.output.remark(
            "Note: Version \(rules.version) is already taken, so \(file) was updated to version \(raised.version).")
        return raised
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import Rules
import Session
import TextFormats

/// `renclave budget show`
struct BudgetShowCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Show each budget's balance, when it refills, and who holds the grant.",
        discussion: "The gateway also queries its peers. If you provide your quorum file, each enclave's signature is "
            + "verified. The exit status is 1 if more than one enclave holds a grant.",
        examples: ["renclave budget show"])

    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Print one JSON object: budgets, grant, frozen.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifests = try await own.manifests(in: session)
        let key = manifests.last?.quorumKey
        let (runs, keeper) = try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            let runs = try await $0.runs(of: key)
            return (runs, await $0.grantKeeper(beside: runs, under: manifests, in: session))
        }
        if let key {
            try FreezeMemory(quorumKey: key.fingerprint, in: session).learn(from: runs)
        } else {
            session.output.remark("The enclaves' signatures weren't verified. To verify them, pass --quorum.")
        }
        if json {
            var object = JSONObject()
            (runs.holder ?? runs.first)?.status.writeSummary(to: &object)
            try session.output.json(JSONValue.oneLine(object.finished()))
        } else {
            let rows = runs.budgetPage(keeper: keeper)
            try session.output.lines(rows.isEmpty ? ["The active rules have no budgets."] : LabelledLines(rows).lines)
        }
        try runs.requireOneGrant()
        return .done
    }
}

/// `renclave budget grant`
struct BudgetGrantCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "grant", abstract: "Approve the grant that lets an enclave spend the budgets.",
        discussion: """
            A single run of a single enclave tracks all budgets. To do so, it needs a grant approved by at least the \
            threshold number of members, and by more than half of all members. renclave rules approve creates and \
            renews the grant, so run this command only if renclave budget show doesn't find one.

            While more approvals are needed, the command prints a line of text. A member who can't reach the gateway \
            runs the command with that line in --add, and sends back the line that it prints for them.
            """)

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var lost: LostGrantOptions

    @Flag(help: "Confirm, after a change of members, that the previous members never approved a grant.")
    var firstGrant = false

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Add the lines that other members sent you, or files that each contain one.", valueName: "line-or-file"))
    var add: [String] = []

    @OptionGroup var accepted: AttestationOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Approve without asking. Replacing a lost grant also requires --machines-gone.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        let manifests = try await own.manifests(in: session)
        guard let manifest = manifests.last else { throw QuorumOptions.missing }
        let exchange = GrantExchange(
            address: try gateway.address(in: session), manifest: manifest, among: manifests, session: session)
        let offers = try add.map { try offer(in: $0, session) }
        let situation = await exchange.situation(with: offers)
        if let keeper = situation.keeper {
            throw CommandFailure.failed(
                "The grant wasn't approved: \(keeper.words).",
                hint: "If that machine was removed or can't be unlocked, run this on it: sudo renclave server forget")
        }
        guard
            let run = situation.runs.holder
                ?? situation.runs.max(by: { $0.status.rulesVersion < $1.status.rulesVersion })
        else {
            throw situation.failure
                ?? .failed(
                    "Couldn't reach any enclave that has the quorum key. To check the enclaves, run: renclave status")
        }
        let end = try end(of: run.status, manifest, in: session)
        for line in LabelledLines(situation.runs.budgetPage(keeper: nil)).lines { session.output.remark(line) }

        try Confirmation.demandPossible(isGiven: yes, in: session)
        let key = try member.approver(under: manifest, in: session)
        try Confirmation.ask("Let one enclave spend these budgets?", isGiven: yes, in: session)
        let dialogue = GrantDialogue(
            lost: lost, isFirstGrant: firstGrant, logs: lost.logs, accepted: accepted, exchange: exchange,
            session: session,
            situation: situation)
        let outcome = try await dialogue.approve(as: key, rulesVersion: UInt64(run.status.rulesVersion), until: end)
        if case .declined(let cause) = outcome {
            let deed = manifest.machines.isEmpty ? "stop every enclave" : "run renclave server forget on every machine"
            let hint = """
                Run this command in a terminal. Or \(deed) that doesn't report its status, and then add \
                --machines-gone.
                """
            throw CommandFailure.failed(
                "The grant wasn't approved: \(cause).", hint: lost.machinesGone || session.input.isTerminal ? nil : hint
            )
        }
        if run.status.custody == .held { lost.logs.remarkIfUnused(to: session.output) }
        let approval = outcome.remarked(on: session.output)
        let line = MemberMessage.grant(GrantOffer(approval, run: situation.run(for: outcome)?.signed)).line
        guard situation.failure == nil else {
            session.output.remark("Can't reach the gateway. Send this line to the member who sent you theirs:")
            try session.output.lines([line])
            return .done
        }
        let delivery = try await exchange.deliver(offers.compactMap(\.approval) + [approval].compactMap(\.self))
        if case .held = delivery {
            try session.output.lines([exchange.words(delivery)])
            return .done
        }
        session.output.remark(exchange.words(delivery))
        session.output.remark("If a member can't reach the gateway, send them this line to pass to --add:")
        try session.output.lines([line])
        return .done
    }

    /// When a grant for the run's rules ends.
    private func end(of status: RunStatus, _ manifest: CheckedManifest, in session: CommandSession) throws -> Int64 {
        guard case .held(_, let end) = status.rules, end > session.clock().milliseconds,
            !status.budgets.isEmpty
        else {
            throw CommandFailure.failed(
                "There are no active rules with budgets, so there is nothing to grant.",
                hint: "To see your next step, run: renclave status")
        }
        let highest = try RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).highest
        guard status.rulesVersion >= highest else {
            throw CommandFailure.failed(
                """
                The enclave has version \(status.rulesVersion) of the rules, but you've already seen version \
                \(highest).
                """,
                hint: "Load the newer rules first: renclave rules load FILE")
        }
        return end
    }

    private func offer(in text: String, _ session: CommandSession) throws -> GrantOffer {
        let line = MemberMessage.isOne(text) ? text : try MemberFiles.readText(text, "file", in: session)
        guard case .grant(let offer) = try MemberMessage(line: line) else {
            throw CommandFailure.failed(
                """
                One of the lines passed to --add didn't come from renclave budget grant. Copy the line from the other \
                member again.
                """)
        }
        return offer
    }
}

extension GrantSituation {
    /// The run that an approval is for.
    func run(for outcome: GrantApprover.Outcome) -> ProvenRun? {
        guard case .approved(_, let terms) = outcome else { return runs.holder }
        return runs.first { $0.status.ticket == terms.grant || $0.status.grant?.identifier == terms.grant }
    }
}

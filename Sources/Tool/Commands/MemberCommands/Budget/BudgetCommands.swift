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
        commandName: "show", abstract: "Show what each budget has left, when it returns, and who holds the grant.",
        discussion: "The gateway asks its peers too. With your quorum file, each run's signature is verified. "
            + "The exit status is 1 if more than one run holds a grant.",
        examples: ["renclave budget show"])

    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Print one JSON object: budgets, grant, frozen.")
    var json = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        await own.refresh(in: session)
        let manifests = try own.manifests(in: session)
        let key = manifests.last?.quorumKey
        let (runs, keeper) = try await GatewayClient.withClient(of: gateway.address(in: session), in: session) {
            let runs = try await $0.runs(of: key)
            return (runs, await $0.grantKeeper(beside: runs, under: manifests, in: session))
        }
        if let key {
            try FreezeMemory(quorumKey: key.fingerprint, in: session).learn(from: runs)
        } else {
            session.output.remark("Not verified: the enclaves' signatures. Use --quorum.")
        }
        if json {
            var object = JSONObject()
            (runs.holder ?? runs.first)?.status.writeSummary(to: &object)
            try session.output.json(JSONValue.oneLine(object.finished()))
        } else {
            let rows = runs.budgetRows(keeper: keeper)
            try session.output.lines(rows.isEmpty ? ["The rules in force have no budgets."] : LabelledLines(rows).lines)
        }
        try runs.requireOneGrant()
        return .done
    }
}

/// `renclave budget grant`
struct BudgetGrantCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "grant", abstract: "Give an enclave the grant for the budgets, as a member.",
        discussion: """
            One run of one enclave counts all budgets. It needs a grant by the threshold, and by more than half of the \
            members. renclave rules approve gives and renews it, so run this only if renclave budget show finds none.
            While approvals are missing, the command prints a line. A member who does not reach the gateway runs it \
            with that line in --add, and sends their own line back.
            """)

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var lost: LostGrantOptions

    @Flag(help: "After a change of members: confirm that the earlier members never gave a grant.")
    var firstGrant = false

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Add the lines that other members sent, or files with one.", valueName: "line-or-file"))
    var add: [String] = []

    @OptionGroup var accepted: AttestationOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Approve without asking. A lost grant also needs --machines-gone.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        await own.refresh(in: session)
        let manifests = try own.manifests(in: session)
        guard let manifest = manifests.last else { throw QuorumOptions.missing }
        let exchange = GrantExchange(
            address: try gateway.address(in: session), manifest: manifest, among: manifests, session: session)
        let offers = try add.map { try offer(in: $0, session) }
        let situation = await exchange.situation(with: offers)
        if let keeper = situation.keeper {
            throw CommandFailure.failed(
                "You approve no grant: \(keeper.words).",
                hint: "If that machine is removed or cannot be unlocked, root runs renclave server forget there.")
        }
        guard
            let run = situation.runs.holder
                ?? situation.runs.max(by: { $0.status.rulesVersion < $1.status.rulesVersion })
        else {
            throw situation.failure ?? .failed("No enclave with the key was reached.")
        }
        let end = try end(of: run.status, manifest, in: session)
        for line in LabelledLines(situation.runs.budgetRows(keeper: nil)).lines { session.output.remark(line) }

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
            let hint = "Run it at a terminal. Or \(deed) that gives no status, and add --machines-gone."
            throw CommandFailure.failed(
                "You approve no grant: \(cause).", hint: lost.machinesGone || session.input.isTerminal ? nil : hint)
        }
        if run.status.custody == .held { lost.logs.remarkIfUnused(to: session.output) }
        let approval = outcome.remarked(on: session.output)
        let line = MemberMessage.grant(GrantOffer(approval, run: situation.run(for: outcome)?.signed)).line
        guard situation.failure == nil else {
            session.output.remark("The gateway cannot be reached. Send this line to the member who sent you theirs:")
            try session.output.lines([line])
            return .done
        }
        let delivery = try await exchange.deliver(offers.compactMap(\.approval) + [approval].compactMap(\.self))
        if case .held = delivery {
            try session.output.lines([exchange.words(delivery)])
            return .done
        }
        session.output.remark(exchange.words(delivery))
        session.output.remark("A member who does not reach the gateway needs this line for --add:")
        try session.output.lines([line])
        return .done
    }

    /// When a grant for the run's rules ends.
    private func end(of status: RunStatus, _ manifest: CheckedManifest, in session: CommandSession) throws -> Int64 {
        guard case .held(_, let end) = status.rules, end > session.clock().milliseconds,
            !status.budgets.isEmpty
        else {
            throw CommandFailure.failed(
                "No rules with budgets are in force.",
                hint: "Run renclave rules approve FILE and renclave rules load FILE.")
        }
        let highest = try RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).highest
        guard status.rulesVersion >= highest else {
            throw CommandFailure.failed(
                "The enclave has version \(status.rulesVersion) of the rules, but you have seen version \(highest).",
                hint: "Run renclave rules load FILE first.")
        }
        return end
    }

    private func offer(in text: String, _ session: CommandSession) throws -> GrantOffer {
        let line =
            MemberMessage.isOne(text)
            ? text : String(decoding: try MemberFiles.read(text, "file", in: session), as: UTF8.self)
        guard case .grant(let offer) = try MemberMessage(line: line) else {
            throw CommandFailure.failed("A line in --add is not from renclave budget grant.")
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

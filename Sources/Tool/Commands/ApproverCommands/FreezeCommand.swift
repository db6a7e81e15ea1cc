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

/// `renclave freeze`
struct FreezeCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "freeze", abstract: "Stop all signing and all exports, as one member alone.",
        discussion: """
            It voids the rules in force, newer ones that you have approved, and all before them, at this instance and \
            its peers. Nothing is signed until a higher version is approved and loaded. It stops only enclaves that \
            receive it: compare the list with your instances. Against a hostile host, stop the machines.
            Servers store it even while they are locked. The exit status is 1 until each listed machine has signed.
            An approver with may_freeze names their key with --key FILE, and voids only the rules in force.
            """,
        examples: ["renclave freeze", "renclave freeze --key dora.secret --quorum treasury.quorum"])

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Freeze without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try own.manifestForEmergency(in: session) else { throw QuorumOptions.missing }
        var freeze = try await FleetFreeze(at: gateway.address(in: session), under: manifest, in: session)

        try Confirmation.demandPossible(isGiven: yes, in: session)
        let key = try member.person(among: manifest.manifestSet, orIn: nil, in: session)
        guard manifest.manifestSet.index(ofAlias: key.alias) != nil else {
            return try await run(asApprover: key, under: manifest, in: session)
        }
        try confirm(version: freeze.version, in: session)
        try await freeze.send(as: key)
        let status = try report(freeze, listed: manifest.machines, to: session.output)
        try freeze.remember()
        return status
    }

    private func run(
        asApprover key: OwnKey, under manifest: CheckedManifest, in session: CommandSession
    ) async throws -> CommandStatus {
        let freeze = try await ApproverFreeze(at: gateway.address(in: session), under: manifest, in: session)
        try confirm(version: freeze.rules.version, in: session)
        let runs = try await freeze.send(as: key, in: session)
        try session.output.lines(runs.map { "\($0.status.isFrozen ? "Frozen" : "NOT FROZEN"): \($0.words)" })
        session.output.remark("Only these enclaves have signed for it. Tell the members now.")
        guard runs.count >= manifest.machines.count else {
            session.output.remark(
                "Warning: Only \(runs.count) of the \(manifest.machines.count) machines have signed. "
                    + "The others may still sign: ask a member to run renclave freeze.")
            return .failed
        }
        return !runs.isEmpty && runs.allSatisfy(\.status.isFrozen) ? .done : .failed
    }

    private func confirm(version: UInt64, in session: CommandSession) throws {
        try Confirmation.ask("Void version \(version) of the rules, and stop all signing?", isGiven: yes, in: session)
    }

    private func report(_ freeze: FleetFreeze, listed: [Machine], to output: CommandOutput) throws -> CommandStatus {
        let version = freeze.version
        let frozen = freeze.runs.filter(\.status.isFrozen)
        let others = freeze.runs.filter { !$0.status.isFrozen }
        let missing = listed.except(freeze.frozenMachines)
        var lines = frozen.map { "Frozen: \($0.words)" }
        lines += freeze.frozenMachines.map { "Frozen: the machine \($0.name.quoted)" }
        lines += others.map { "NOT FROZEN: \($0.words)" }.sorted()
        lines += missing.map { "NOT FROZEN: the machine \($0.name.quoted)" }
        try output.lines(lines)
        if let failure = freeze.failure { output.remark("Warning: \(failure.sentence)") }
        warn(of: missing, waiting: freeze.waitingMachines, on: output)
        let behind = frozen.filter { $0.status.rulesVersion < version }
        for run in behind {
            output.remark(
                "Warning: Version \(version) can still be loaded into \(run.words). Run the command again. "
                    + "An enclave of an earlier release cannot void a draft: stop or update it.")
        }
        output.remark(
            "Only these enclaves have signed for it. Run the command with --url for any other, or stop its machine.")
        output.remark("To sign again, members approve and load rules with version \(version + 1) or higher.")
        output.remark(
            "If other members have already approved such rules, anyone with that file can end the freeze. "
                + "Then one of them must run renclave freeze too.")
        return others.isEmpty && behind.isEmpty && missing.isEmpty ? .done : .failed
    }

    private func warn(of missing: [Machine], waiting: [Machine], on output: CommandOutput) {
        if !waiting.isEmpty {
            output.remark(
                "Warning: The enclave on \(waiting.names) waits for the key, which can still come with the old rules. "
                    + "Restart it, and run the command again.")
        }
        let others = missing.except(waiting)
        guard !others.isEmpty else { return }
        output.remark(
            "Warning: The freeze is not stored on \(others.names). A machine that is off can come back with its old "
                + "rules. Run the command again when it responds, or erase it with renclave server forget.")
    }
}

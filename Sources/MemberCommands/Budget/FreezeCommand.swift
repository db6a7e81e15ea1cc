// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Quorum
import Rules

/// `renclave freeze`
struct FreezeCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "freeze", abstract: "Stop all signing and all exports, as one member alone.",
        discussion: """
            It voids the rules in force, newer ones that you have approved, and all before them, at this instance and \
            its peers. Nothing is signed until a higher version is approved and loaded. It stops only enclaves that \
            receive it: compare the list with your instances. Against a hostile host, stop the machines.
            """)

    @OptionGroup var member: OwnKeyOptions
    @OptionGroup var own: QuorumOptions
    @OptionGroup var gateway: GatewayOptions

    @Flag(help: "Freeze without asking.")
    var yes = false

    func run(in session: CommandSession) async throws -> CommandStatus {
        guard let manifest = try own.manifest(in: session) else { throw QuorumOptions.missing }
        let (address, quorumKey) = (try gateway.address(in: session), manifest.quorumKey)
        let before = try await GatewayClient.withClient(of: address, in: session) { try await $0.runs(of: quorumKey) }
        let newest = before.max { $0.status.rulesVersion < $1.status.rulesVersion }
        let shown = UInt64(newest?.status.rulesVersion ?? 0)
        let history = try? await GatewayClient.withClient(of: address, in: session) {
            try await FreezeHistory(of: quorumKey, runs: before, asking: $0, in: session)
        }
        let memory = RulesMemory(quorumKey: quorumKey.fingerprint, in: session)
        let version = history?.highestVersion ?? max(shown, memory.highest)

        try Confirmation.demandPossible(isGiven: yes, in: session)
        let key = try member.approver(under: manifest, in: session)
        try Confirmation.ask("Void version \(version) of the rules, and stop all signing?", isGiven: yes, in: session)
        func send(_ order: FreezeOrder) async throws -> [ProvenRun] {
            let signed = try TextPurpose.freeze.sign(order.text, as: key.alias, with: key.pair, for: quorumKey)
            return try await GatewayClient.withClient(of: address, in: session) {
                try await $0.freeze(by: signed, evidence: [newest?.signed].compactMap(\.self), of: quorumKey)
            }
        }
        // An enclave of an earlier release refuses an order with a draft, so the plain one goes first.
        var after = try await send(FreezeOrder(version: shown))
        if version > shown, let raised = try? await send(FreezeOrder(version: shown, draftVersion: version)) {
            after = raised + after.filter { run in !raised.contains { $0.status.run == run.status.run } }
        }

        let frozen = after.filter(\.status.isFrozen)
        // A gateway whose enclave is locked or down can keep only a frozen status, not the order.
        _ = try? await GatewayClient.withClient(of: address, in: session) {
            try await $0.freeze(by: nil, evidence: frozen.prefix(1).map(\.signed), of: quorumKey)
        }
        let status = try report(frozen, among: before + after, voiding: version, to: session.output)
        try memory.rememberFreeze(among: frozen, in: session)
        return status
    }

    private func report(
        _ frozen: [ProvenRun], among all: [ProvenRun], voiding version: UInt64, to output: CommandOutput
    ) throws -> CommandStatus {
        let others = all.filter { run in !frozen.contains { $0.status.run == run.status.run } }
        try output.lines(frozen.map { "Frozen: \($0.words)" } + Set(others.map { "NOT FROZEN: \($0.words)" }).sorted())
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
        return others.isEmpty && behind.isEmpty ? .done : .failed
    }
}

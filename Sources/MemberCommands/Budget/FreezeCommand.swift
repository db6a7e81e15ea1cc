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
            It voids the rules in force, and all before them, at this instance and its peers. Nothing is signed until \
            the members approve and load a higher version. It stops only enclaves that receive it: compare the list \
            with your instances. Against a hostile host, stop the machines.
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
        let version = newest?.status.rulesVersion ?? 0

        try Confirmation.demandPossible(isGiven: yes, in: session)
        let key = try member.approver(under: manifest, in: session)
        try Confirmation.ask("Void version \(version) of the rules, and stop all signing?", isGiven: yes, in: session)
        let order = try TextPurpose.freeze.sign(
            FreezeOrder(version: UInt64(version)).text, as: key.alias, with: key.pair, for: quorumKey)
        let after = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.freeze(by: order, evidence: [newest?.signed].compactMap(\.self), of: quorumKey)
        }

        let frozen = after.filter(\.status.isFrozen)
        let others = (before + after).filter { run in !frozen.contains { $0.status.run == run.status.run } }
        try session.output.lines(
            frozen.map { "Frozen: \($0.words)" } + Set(others.map { "NOT FROZEN: \($0.words)" }).sorted())
        try RulesMemory(quorumKey: quorumKey.fingerprint, in: session).rememberFreeze(among: frozen, in: session)
        session.output.remark(
            "Only these enclaves have signed for it. Run the command with --url for any other, or stop its machine.")
        session.output.remark("To sign again, members approve and load rules with version \(version + 1) or higher.")
        return others.isEmpty ? .done : .failed
    }
}

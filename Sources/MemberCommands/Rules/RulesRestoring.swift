// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Client
import Contract
import Quorum
import Rules
import TextFormats

/// Brings the rules back into an enclave that members unlock. The key is loaded in any case, so what goes wrong here is
/// a remark, not a failure.
struct RulesRestoring: Sendable {
    let address: GatewayAddress
    let session: CommandSession

    /// Leaves this member's rules with the gateway. The member who completes the key may know fewer approvals.
    func offer(under manifest: CheckedManifest) async {
        guard let own = ownRules(under: manifest) else { return }
        _ = try? await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(RulesCalls.offer, own.json)
        }
    }

    /// Loads the newest rules that this member, or one who unlocked before, has approved or seen.
    func load(under manifest: CheckedManifest) async {
        do {
            try await GatewayClient.withClient(of: address, in: session) { try await load(under: manifest, with: $0) }
        } catch {
            session.output.remark("Warning: The rules are not loaded. \((error as? CommandFailure)?.sentence ?? "")")
            session.output.remark("Approve a new version if needed. Then run: renclave rules load FILE")
        }
    }

    private func load(under manifest: CheckedManifest, with client: GatewayClient) async throws(CommandFailure) {
        let memory = memory(of: manifest)
        let offered = await offers(of: client).filter { $0.rules.quorumKey == manifest.quorumKey.fingerprint }
        let known = [ownRules(under: manifest)].compactMap(\.self) + offered
        let complete = known.lazy
            .map { known.reduce(into: $0) { $0.add($1) }.checked(under: manifest) }
            .filter { $0.approvals.count >= manifest.manifestSet.threshold }
        let held = UInt64(clamping: try await EnclaveStanding.ask(client).rulesVersion ?? 0)
        guard let newest = complete.max(by: { $0.rules.version < $1.rules.version }),
            newest.rules.version >= memory.highest
        else {
            guard held < memory.highest else { return }
            throw .failed(
                "You have approved or seen version \(memory.highest), but too few approvals of today's members are at "
                    + "hand.")
        }
        guard newest.rules.version > held else { return }
        let answer = try await client.call(RulesCalls.load, newest.json)
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        session.output.remark("Version \(newest.rules.version) of the rules is in force.")
        try memory.rememberInForce(newest, in: session)
    }

    private func memory(of manifest: CheckedManifest) -> RulesMemory {
        RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
    }

    private func ownRules(under manifest: CheckedManifest) -> ApprovedRules? {
        let memory = memory(of: manifest)
        return memory.approved(version: memory.highest, in: session)
    }

    /// An earlier gateway keeps no offers.
    private func offers(of client: GatewayClient) async -> [ApprovedRules] {
        let offers = try? await client.call(RulesCalls.offered).read(RulesCalls.offered, from: address) {
            body throws(RequestError) in try body[RulesCalls.offers].compactMap { try? ApprovedRules($0) }
        }
        return offers ?? []
    }
}

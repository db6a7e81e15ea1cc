// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
import Rules
package import Session

/// One member's freeze of an instance and its peers, and who has signed for it.
package struct FleetFreeze: Sendable {
    /// The highest version to void.
    package private(set) var version: UInt64
    /// Each run that has responded, with its last status.
    package private(set) var runs: [ProvenRun] = []
    /// Why the servers gave no statuses for the last order.
    package private(set) var failure: CommandFailure?
    private var machines: [ProvenMachine] = []
    private var orderForServers: SignedText?

    private let address: GatewayAddress
    private let manifest: CheckedManifest
    private let memory: RulesMemory
    private let session: any ToolSession

    private var isOnServers: Bool { !manifest.machines.isEmpty }
    private var frozenRuns: [ProvenRun] { runs.filter(\.status.isFrozen) }

    /// Asks which rules the fleet has. Servers can be frozen without any run.
    package init(at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession) async throws
    {
        self.address = address
        self.manifest = manifest
        self.session = session
        memory = RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        // A damaged record must not delay the emergency stop. `remember()` reports it afterwards.
        version = memory.highestReadableVersion
        do {
            runs = try await ask { try await $0.runs(of: manifest.quorumKey) }
        } catch {
            guard isOnServers else { throw error }
            machines = (try? await ask { try await $0.machines(of: manifest, in: session) })?.proven ?? []
        }
        version = highestKnownVersion
    }

    /// Sends the order. Peers may hang, so only then does it ask them for the versions that they once had.
    package mutating func send(as member: OwnKey) async throws {
        let quorumKey = manifest.quorumKey
        try await sendOrder(as: member)
        let kept = try? await ask { try await FreezeHistory.highestVersion(of: quorumKey, keptBy: $0) }
        let highest = max(highestKnownVersion, kept ?? 0)
        if highest > version {
            version = highest
            try? await sendOrder(as: member)
        }
        guard let frozen = frozenRuns.first else { return }
        // For gateways whose enclaves are locked or down. Unlike an order, a status outlives a change of members.
        _ = try? await ask { try await $0.freeze(by: nil, evidence: [frozen.signed], of: quorumKey) }
    }

    /// Records the freeze, so that it goes with this member's next share. A damaged record may hold a higher version,
    /// so it is not replaced.
    package func remember() throws(CommandFailure) {
        do {
            try memory.requireIntactFreezes()
        } catch {
            throw .failed(
                "The freeze was sent, but can't be recorded. \(error.sentence)",
                hint: "Restore that file or move it away. Then run renclave freeze again.")
        }
        if let orderForServers { try memory.remember(freezeOrder: orderForServers) }
        try memory.rememberFreeze(among: runs)
    }

    /// The listed machines that have signed that they store the freeze, or that they hold nothing.
    package var frozenMachines: [Machine] {
        manifest.machines.filter { machine in
            let statuses = machines.filter { $0.machine == machine }
            return !statuses.isEmpty && statuses.allSatisfy(isFrozen)
        }
    }

    /// The machines that cannot store a freeze, because they wait for the key and have no state yet.
    package var waitingMachines: [Machine] {
        machines.filter { $0.status.stored == nil && $0.status.run == nil && $0.hasBooted }.map(\.machine)
    }

    private func isFrozen(_ machine: ProvenMachine) -> Bool {
        if let stored = machine.stored(for: manifest) { return stored.isFrozen && stored.rulesVersion >= version }
        return machine.holdsNothing || machine.servesOtherKey(than: manifest)
    }

    private var highestKnownVersion: UInt64 {
        let shown = runs.map(\.status.rulesVersion) + machines.compactMap { $0.stored(for: manifest)?.rulesVersion }
        return max(version, UInt64(clamping: shown.max() ?? 0))
    }

    // MARK: Orders

    private mutating func sendOrder(as member: OwnKey) async throws {
        guard isOnServers else { return try await sendToRuns(as: member) }
        // As a draft, the version needs no evidence, so peers can pass the order to a machine with older rules.
        let order = try sign(FreezeOrder(version: 0, draftVersion: version), as: member)
        orderForServers = order
        try? await sendToRuns(as: member)
        let (manifest, session, evidence) = (self.manifest, self.session, frozenRuns.prefix(1).map(\.signed))
        do {
            let roll = try await ask { client in
                try await client.machines(MachineCalls.freeze, of: manifest, in: session) { body in
                    body.write(BudgetCalls.order) { order.write(to: &$0) }
                    body.write(BudgetCalls.runs, texts: evidence)
                }
            }
            machines = roll.proven
            failure = nil
        } catch let refusal as CommandFailure {
            machines = []
            failure = refusal
        }
    }

    private mutating func sendToRuns(as member: OwnKey) async throws {
        guard let newest = runs.max(by: { $0.status.rulesVersion < $1.status.rulesVersion }) else { return }
        let shown = UInt64(newest.status.rulesVersion)
        // An enclave of an earlier release refuses an order with a draft, so the plain one goes first.
        try await send(sign(FreezeOrder(version: shown), as: member), evidence: newest)
        guard version > shown else { return }
        try? await send(sign(FreezeOrder(version: shown, draftVersion: version), as: member), evidence: newest)
    }

    private mutating func send(_ order: SignedText, evidence: ProvenRun) async throws {
        let quorumKey = manifest.quorumKey
        let after = try await ask { try await $0.freeze(by: order, evidence: [evidence.signed], of: quorumKey) }
        runs = after + runs.filter { run in !after.contains { $0.status.run == run.status.run } }
    }

    private func sign(_ order: FreezeOrder, as member: OwnKey) throws -> SignedText {
        try member.sign(order.text, as: .freeze, for: manifest.quorumKey)
    }

    private func ask<Value: Sendable>(
        _ work: @escaping @Sendable (GatewayClient) async throws -> Value
    ) async throws -> Value {
        try await GatewayClient.withClient(of: address, in: session, work)
    }
}

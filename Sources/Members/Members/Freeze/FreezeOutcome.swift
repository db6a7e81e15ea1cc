// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
package import Session

/// Who has signed for a freeze.
package struct FreezeOutcome: Sendable {
    /// For the newest manifest that a listed machine has stored, or else for the user's own.
    package private(set) var proof: FleetProof
    /// A listed machine has stored a newer manifest that could not be fetched, so unknown machines may sign.
    package private(set) var lacksManifest = false
    private let change: StateChange

    /// The user's quorum file may be older than the list of machines. A listed machine signs the hash of its manifest.
    init(
        of change: StateChange, at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession
    ) async {
        self.change = change
        proof = await FleetProof(at: address, under: manifest, in: session)
        while let newest = proof.stored.max(by: { $0.manifestNonce < $1.manifestNonce }),
            newest.manifestNonce > proof.manifest.manifest.namespace.nonce
        {
            let stored = try? await GatewayClient.withClient(of: address, in: session) {
                try await OfferedManifest.held(by: $0, MachineCalls.storedManifest).checked()
            }
            guard let stored, stored.hash == newest.manifestHash else {
                lacksManifest = true
                return
            }
            proof = await FleetProof(at: address, under: stored, in: session)
        }
    }

    /// Asks again, for the machines of a later manifest.
    package func judged(
        under later: CheckedManifest, at address: GatewayAddress, in session: any ToolSession
    ) async -> FreezeOutcome {
        await FreezeOutcome(of: change, at: address, under: later, in: session)
    }

    /// The runs, and on servers also the machines. A run that still signs may be on a machine that is no longer listed.
    package var receipt: FleetProof.Receipt {
        let listed = proof.receipt(for: change)
        let runs = proof.manifest.machines.isEmpty ? [] : proof.runs
        return FleetProof.Receipt(
            confirmed: runs.filter { change.isActive(in: $0.status) }.map(\.words) + listed.confirmed,
            behind: runs.filter { !change.isActive(in: $0.status) }.map(\.words) + listed.behind)
    }

    /// Who has confirmed it, and what each confirmation means.
    package var confirmations: [String] {
        let (stopped, listed) = (": this enclave has stopped signing", proof.receipt(for: change).confirmed)
        guard !proof.manifest.machines.isEmpty else { return listed.map { $0 + stopped } }
        return proof.runs.filter { change.isActive(in: $0.status) }.map { $0.words + stopped }
            + listed.map { $0 + ": it stays frozen after a restart" }
    }

    /// The listed machines that have not stored it.
    package var missingMachines: [String] { proof.manifest.machines.isEmpty ? [] : proof.receipt(for: change).behind }

    /// Whether the command may report success.
    package var isComplete: Bool { !lacksManifest && !receipt.confirmed.isEmpty && receipt.behind.isEmpty }
}

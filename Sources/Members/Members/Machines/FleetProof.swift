// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
package import Quorum
import QuotedText
package import Session

/// Fresh, signed statuses of the fleet. A command reports a change as done only from these: never from a gateway's
/// response, or from the member's own record.
package struct FleetProof: Sendable {
    /// Who shows a change, and who doesn't: the listed machines on servers, otherwise the runs that respond.
    package struct Receipt: Sendable {
        /// Each completes a sentence, as in "the machine "a"".
        package let confirmed: [String]
        package let behind: [String]
    }

    package private(set) var runs: [ProvenRun] = []
    /// Empty except on servers.
    package private(set) var machines: [ProvenMachine] = []
    /// Why there are no statuses: of machines on servers, otherwise of runs.
    package private(set) var failure: CommandFailure?
    package let manifest: CheckedManifest

    /// Asks the instance and its peers.
    package init(at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession) async {
        self.manifest = manifest
        do {
            runs = try await GatewayClient.withClient(of: address, in: session) {
                try await $0.runs(of: manifest.quorumKey)
            }
        } catch {
            failure = error as? CommandFailure
        }
        guard !manifest.machines.isEmpty else { return }
        do {
            failure = nil
            machines = try await GatewayClient.withClient(of: address, in: session) {
                try await $0.machines(of: manifest, in: session).proven
            }
        } catch {
            failure = error as? CommandFailure
        }
    }

    /// What the runs and the machines know about freezes, together.
    package var freezes: FreezeLog {
        var log = stored.reduce(runs.map(\.status).freezes) { $0.merging($1.freezes) }
        log.keepOpen((runs.map(\.status.freezes) + stored.map(\.freezes)).stillOpen)
        return log
    }

    /// What the machines store for this quorum key.
    var stored: [MachineStatus.Stored] { machines.compactMap { $0.stored(for: manifest) } }

    /// Tells who has stored a change; on Nitro and in a trial, where it is active.
    package func receipt(for change: StateChange) -> Receipt {
        let verdicts: [(name: String, isConfirmed: Bool)] =
            manifest.machines.isEmpty
            ? runs.map { ($0.words, change.isActive(in: $0.status)) }
            : manifest.machines.map { ("the machine \($0.name.quoted)", hasStored(change, on: $0)) }
        return Receipt(
            confirmed: verdicts.filter(\.isConfirmed).map(\.name),
            behind: verdicts.filter { !$0.isConfirmed }.map(\.name))
    }

    /// Requires that one enclave shows a change. Peers take it from there, so the others are only named.
    ///
    /// - Parameter subject: the change, as the start of a sentence.
    package func require(_ change: StateChange, _ subject: String, reporter: any Reporter) throws(CommandFailure) {
        let receipt = receipt(for: change)
        guard !receipt.confirmed.isEmpty else {
            let causes = machines.compactMap(\.status.problem).prefix(1) + [failure?.sentence].compactMap(\.self)
            let outcome = manifest.machines.isEmpty ? "active" : "stored, so a restart may undo it"
            throw .failed(
                (["\(subject) hasn't been confirmed: no enclave has returned signed proof that it is \(outcome)."]
                    + causes)
                    .joined(separator: " "), hint: "Check renclave status, then run the command again.")
        }
        guard !receipt.behind.isEmpty else { return }
        if case .grant = change { return }
        reporter.remark(
            """
            Note: Not confirmed yet by \(receipt.behind.joined(separator: "; ")). Running peers catch up within \
            seconds.
            """
        )
    }

    /// A cloned machine responds twice, and each copy must show the change.
    private func hasStored(_ change: StateChange, on machine: Machine) -> Bool {
        let statuses = machines.filter { $0.machine == machine }.map(\.status)
        return !statuses.isEmpty
            && statuses.allSatisfy { change.isStored(by: $0, quorumKey: manifest.quorumKey.fingerprint) }
    }
}

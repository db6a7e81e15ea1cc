// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
package import Session

/// What the machines of a quorum file have signed, after they were offered its present manifest.
package struct MachineDelivery: Sendable {
    /// What is missing until removed machines can get the key from no one.
    package struct Removal: Sendable {
        package let removed: [Machine]
        /// Remaining machines that have not signed that they store the removal.
        package let machines: [Machine]
        /// Members who have approved no manifest since, and so may lack the new file.
        package let members: [String]
        /// So many members with an old file could unlock a removed machine.
        package let threshold: Int

        package var isComplete: Bool { machines.isEmpty && members.count < threshold }
    }

    package let file: QuorumFile
    package let roll: MachineRoll
    /// Why no machine was heard.
    package let failure: CommandFailure?

    /// Sends the manifest. That of the genesis, and one for Nitro, come only with shares.
    package init(_ file: QuorumFile, to address: GatewayAddress, in session: any ToolSession) async throws {
        self.file = file
        let present = file.present.manifest.checked
        let isSent = present.level.isServer && file.manifest(before: present) != nil
        await file.leaveChanges(at: address, in: session)
        let result = try await GatewayClient.withClients(of: [address], in: session) {
            clients -> (MachineRoll, CommandFailure?) in
            do throws(CommandFailure) {
                if isSent { return (try await clients[0].storeManifest(of: file, in: session), nil) }
                return (try await clients[0].machines(of: present, former: file.formerMachines, in: session), nil)
            } catch {
                return (MachineRoll(silent: present.machines), error)
            }
        }
        roll = result.0
        failure = result.1
    }

    /// nil if no machine was removed.
    package var removal: Removal? {
        let removed = file.formerMachines
        let confirmed = file.confirmed
        guard let last = confirmed.lastIndex(where: { $0.checked.machines.contains(where: removed.contains) }) else {
            return nil
        }
        let since = Array(confirmed[(last + 1)...])
        let present = file.present.manifest.checked
        // A machine that joined later can boot no manifest that lists a removed one.
        let earlier = confirmed[...last].flatMap(\.checked.machines)
        let informed = since.flatMap(\.approvals).map(\.member.publicKey)
        return Removal(
            removed: removed,
            machines: present.machines.filter { earlier.contains($0) && !hasSigned($0, for: since.map(\.checked)) },
            members: present.shareSet.set.members.filter { !informed.contains($0.publicKey) }.map(\.alias),
            threshold: present.shareSet.threshold)
    }

    /// Whether a machine has signed that it stores one of these manifests, or holds nothing of the key.
    package func hasSigned(_ machine: Machine, for manifests: [CheckedManifest]) -> Bool {
        let statuses = roll.proven.filter { $0.machine == machine }
        guard !statuses.isEmpty else { return false }
        let (change, genesis) = (StateChange.manifest(manifests.map(\.hash)), file.genesis.manifest)
        return statuses.allSatisfy { proven in
            change.isStored(by: proven.status, quorumKey: genesis.quorumKey.fingerprint) || proven.holdsNothing
                || proven.servesOtherKey(than: genesis)
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import GatewayAccess
package import Quorum
import QuotedText
package import Session
import TextFormats

extension QuorumFile {
    /// The machines that the members have removed, or left for Nitro.
    package var formerMachines: [Machine] { confirmed.map(\.checked).formerMachines }

    /// The machines of the genesis that a manifest leaves out, and for which neither the reader nor a threshold of its
    /// members has signed. Earlier members prove nothing: with the key, root on such a machine can invent them.
    ///
    /// - Parameter reader: a member's name in that manifest.
    package func doubtfulFirstMachines(beside manifest: CheckedManifest, reader: String?) -> [Machine] {
        genesis.manifest.machines.except(manifest.machines).filter { machine in
            let signers = manifests.filter { $0.checked.machines.contains(machine) }.flatMap(\.approvals)
            let vouching = manifest.manifestSet.set.members.filter { member in
                signers.contains { $0.member.publicKey == member.publicKey }
            }
            return vouching.count < manifest.manifestSet.threshold && !vouching.contains { $0.alias == reader }
        }
    }

    /// The confirmed manifests that lead to one, the oldest first, and then that one.
    package func history(through manifest: CheckedManifest) -> [CheckedManifest] {
        let earlier = confirmed.map(\.checked).prefix { $0.hash != manifest.hash && $0.nonce <= manifest.nonce }
        return Array(earlier) + [manifest]
    }

    /// The confirmed manifest that one follows; nil for that of the genesis.
    package func manifest(before manifest: CheckedManifest) -> CheckedManifest? {
        history(through: manifest).dropLast().last
    }

    /// Refuses a manifest with a level that the key cannot get, or with machines that people cannot tell apart.
    package func requireLevel(of manifest: CheckedManifest) throws(CommandFailure) {
        try (self.manifest(before: manifest) ?? genesis.manifest).place.requireMove(to: manifest.place)
        let names = manifest.machines.map(\.name)
        if let name = names.first(where: { name in names.count { $0 == name } > 1 }) {
            throw .failed(
                "Two machines would have the name \(name.quoted).",
                hint: """
                    To replace a machine, run renclave ceremony machines with both --add and --remove \
                    \(name.shellWord)
                    """)
        }
    }

    /// Refuses a server's manifest from before a change of machines or of the level. Under it, a removed machine could
    /// get the key.
    package func requirePresentPlace(_ manifest: CheckedManifest) throws(CommandFailure) {
        guard manifest.level.isServer, !manifest.hasPlace(of: present.manifest.checked) else { return }
        throw .failed(
            "Manifest \(manifest.nonce) predates the last change to the quorum's machines or security level.",
            hint: "Restart the enclave with the release specified in manifest \(present.manifest.checked.nonce), "
                + "then run the command again.")
    }
}

extension [CheckedManifest] {
    /// The machines of earlier manifests that the last one does not list.
    package var formerMachines: [Machine] {
        reduce(into: [Machine]()) { $0 += $1.machines.except($0) }.except(last?.machines ?? [])
    }
}

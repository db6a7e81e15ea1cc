// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import GatewayAccess
import Members
package import Quorum
import QuotedText
import Session
import TextFormats

// What every screen says about where a key is, and where it has been.
extension LabelledLines {
    /// The level with its warnings, unless the reader has already accepted them. `renclave doctor` always has them.
    package mutating func addLevel(_ level: KeyLevel, isAccepted: Bool = false) {
        add("Hosting", all: [level.words] + (isAccepted ? [] : level.warnings))
    }

    /// The machines that may have the key without being listed.
    ///
    /// - Parameter history: manifests, the oldest first.
    package mutating func addFormerMachines(in history: [CheckedManifest]) {
        let former = history.formerMachines
        guard !former.isEmpty else { return }
        add(
            "Previously on",
            "the server\(former.count == 1 ? "" : "s") \(former.names), where root could have copied the key")
    }

    /// The level, and the machines or the root, of the last manifest.
    ///
    /// - Parameter memory: marks what is new to a member; nil if the reader is no member.
    mutating func addPlace(_ history: [CheckedManifest], against memory: LevelMemory?) throws(CommandFailure) {
        guard let manifest = history.last else { return }
        addLevel(manifest.level, isAccepted: memory?.accepts(manifest) == true)
        if let accepted = memory?.otherLevel(than: manifest) { addBelow("NEW TO YOU. You accepted: \(accepted.words)") }
        let new = memory?.newMachines(in: manifest) ?? []
        let machines = try manifest.machines.map { (machine) throws(CommandFailure) -> String in
            guard new.contains(machine) else { return machine.name.quoted }
            return "\(machine.name.quoted), NEW TO YOU: \(try machine.words().text)"
        }
        add("Machines", all: machines)
        if manifest.level == .trial { add("Root", manifest.rootWords) }
        addFormerMachines(in: history)
    }
}

/// What differs between two manifests, besides the members of the share set.
package struct ManifestDifference {
    let old: CheckedManifest
    package let new: CheckedManifest

    /// Compares two manifests.
    package init(old: CheckedManifest, new: CheckedManifest) {
        self.old = old
        self.new = new
    }

    /// For a person; empty if nothing changes.
    package var lines: [String] {
        var lines: [String] = []
        let before = old.manifest.enclave
        let after = new.manifest.enclave
        if old.level != new.level {
            lines.append("THE LEVEL CHANGES. Before: \(old.level.words)")
        } else if before.pcr3 != after.pcr3 {
            lines.append("the enclave gets a different role. Before: PCR3 \(Hex.encode(before.pcr3))")
        }
        if !old.level.isServer, !new.hasPlace(of: old) { lines.append("THE ROOT CHANGES. Before: \(old.rootWords)") }
        lines += old.machines.except(new.machines).map { "the machine \($0.name.quoted) is removed" }
        lines += new.machines.except(old.machines).map { "the machine \($0.name.quoted) is added" }
        if before.registers.prefix(3) != after.registers.prefix(3) || old.manifest.pivot != new.manifest.pivot {
            lines.append("the enclave gets a different build. Before: \(old.release.quoted)")
        }
        if old.manifestSet.set != new.manifestSet.set, new.manifestSet.set != new.shareSet.set {
            lines.append(
                """
                RELEASES WILL NEED DIFFERENT KEYS OR A DIFFERENT NUMBER OF APPROVALS. Check this with the other \
                members
                """)
        }
        if old.manifest.resolvers != new.manifest.resolvers || old.manifest.patchSet != new.manifest.patchSet {
            lines.append("the enclave gets different resolvers or a different patch set")
        }
        return lines
    }
}

extension CheckedManifest {
    fileprivate var rootWords: String {
        let root = RootFingerprint(ofCertificate: manifest.enclave.awsRootCertificate)
        return KnownRoot(root)?.meaning ?? "private, SHA-256 \(root)"
    }
}

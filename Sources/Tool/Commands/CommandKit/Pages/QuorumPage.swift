// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
package import GatewayAccess
package import Members
package import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

/// A manifest that a command has added to a quorum file, for the members to approve.
package struct Proposal {
    /// The help text of `--json`.
    package static let jsonHelp = "Print one JSON object: quorum_file, quorum_key_fingerprint, manifest_hash, words."

    package let path: String
    package let manifest: CheckedManifest
    package let words: SpokenWords

    package init(_ manifest: CheckedManifest, in path: String) throws(CommandFailure) {
        self.path = path
        self.manifest = manifest
        words = try SpokenWords(of: manifest)
    }

    /// The line that `renclave approve` shows too.
    package var line: String { "Words  \(words.text)" }

    package var json: String {
        JSONValue.fields([
            "quorum_file": .string(path), "quorum_key_fingerprint": .hex(manifest.quorumKey.fingerprint),
            "manifest_hash": .hex(manifest.hash), "words": .string(words.text),
        ]).line
    }
}

/// What a member must know about a quorum before they approve it: one screen.
package struct QuorumPage {
    package let file: QuorumFile
    /// The manifest to approve.
    package let manifest: ApprovedManifest
    /// The member who reads the page.
    let reader: String?
    /// What the reader has accepted before.
    package let memory: LevelMemory?
    package let words: SpokenWords

    /// - Parameter words: those of the manifest.
    package init(
        file: QuorumFile, manifest: ApprovedManifest, reader: String?, memory: LevelMemory?, words: SpokenWords
    ) {
        self.file = file
        self.manifest = manifest
        self.reader = reader
        self.memory = memory
        self.words = words
    }

    /// The lines, without line ends.
    package func lines() throws(CommandFailure) -> [String] {
        var rows = LabelledLines()
        let checked = manifest.checked
        rows.add("Quorum", checked.manifest.namespace.name.quoted)
        if checked.level == .trial {
            let isPublic = KnownRoot(checked.manifest.enclave.awsRootCertificate) == .development
            let forger = isPublic ? "anyone" : "anyone with the root's key"
            rows.addBelow("TRIAL: \(forger) can forge this enclave's attestation. Do not protect money with it.")
        }
        try rows.addPlace(file.history(through: checked), against: memory)
        try rows.addCreators(file.doubtfulFirstMachines(beside: checked, reader: reader))
        addMembers(to: &rows)
        addGrant(to: &rows)
        addChange(to: &rows)
        rows.add("Recovery key", recoveryKey)
        rows.add(
            "Release", "\(checked.release.quoted), revision \(checked.manifest.namespace.nonce)")
        if !checked.level.isServer { rows.add("Role", role) }
        if !manifest.approvals.isEmpty {
            rows.add("Approved by", manifest.approvals.map(\.member.alias.quoted).joined(separator: ", "))
        }
        rows.addGap()
        rows.add("Words", words.text)
        return rows.lines
    }

    private func addMembers(to rows: inout LabelledLines) {
        let (deciding, sharing) = (manifest.checked.manifestSet, manifest.checked.shareSet)
        guard deciding.set != sharing.set else {
            rows.add("Members", "any \(sharing.threshold) of \(sharing.keys.count) unlock the key and approve releases")
            return addNames(of: sharing, to: &rows)
        }
        rows.add("Unlock the key", "any \(sharing.threshold) of \(sharing.keys.count)")
        addNames(of: sharing, to: &rows)
        rows.add("Approve releases", "any \(deciding.threshold) of \(deciding.keys.count)")
        addNames(of: deciding, to: &rows)
    }

    private func addGrant(to rows: inout LabelledLines) {
        let needed = manifest.checked.manifestSet.neededForGrant
        guard needed > manifest.checked.shareSet.threshold else { return }
        rows.add("Budgets", "need a grant from \(needed) members, so paying after a restore takes \(needed) backups")
    }

    private func addNames(of members: CheckedMembers, to rows: inout LabelledLines) {
        for member in members.set.members {
            rows.addBelow("\(member.alias.quoted)\(member.alias == reader ? " (you)" : "")")
        }
    }

    private func addChange(to rows: inout LabelledLines) {
        guard let before = file.manifest(before: manifest.checked) else { return }
        let lines =
            MemberDifference(from: before, to: manifest.checked).lines
            + ManifestDifference(old: before, new: manifest.checked).lines
        rows.add("Changes", all: lines.isEmpty ? ["none"] : lines)
        guard file.pendingChange != nil else { return }
        rows.addBelow(
            "Any \(before.shareSet.threshold) of the old keys can restore the quorum key until they are destroyed")
        if let former = file.formerMembers(under: manifest.checked) {
            rows.add("WARNING", all: [former.sentence, FormerMembers.wayOut])
        }
    }

    private var recoveryKey: String {
        guard let key = file.genesis.recoveryKey else { return "none" }
        return "ITS HOLDER ALONE CAN OPEN THE QUORUM KEY: \(ManifestPage.fingerprint(key))"
    }

    private var role: String {
        let register = manifest.checked.manifest.enclave.pcr3
        return register.isAllZero ? "none" : "PCR3 \(Hex.encode(register))"
    }
}

extension LabelledLines {
    /// Warns of machines that the key was created on, and that too few of the members have approved.
    package mutating func addCreators(_ machines: [Machine]) throws(CommandFailure) {
        for machine in machines {
            add("Created on", "\(machine.name.quoted), APPROVED BY TOO FEW OF THESE MEMBERS")
            addBelow("That machine may have kept the key. Continue only if earlier members confirm its words:")
            addBelow(try machine.words().text)
        }
    }
}

/// Who joins and who leaves between two manifests.
package struct MemberDifference {
    private let old: CheckedMembers
    private let new: CheckedMembers

    package init(from old: CheckedManifest, to new: CheckedManifest) {
        (self.old, self.new) = (old.shareSet, new.shareSet)
    }

    /// For a person; empty if nothing changes.
    package var lines: [String] {
        let (before, after) = (old.set.members, new.set.members)
        var lines = after.filter { !before.contains($0) }.map { member in
            "\(member.alias.quoted) \(before.contains { $0.alias == member.alias } ? "renews their key" : "joins")"
        }
        lines += before.filter { member in !after.contains { $0.alias == member.alias } }
            .map { "\($0.alias.quoted) leaves" }
        if old.threshold != new.threshold {
            lines.append("\(new.threshold) members are required, instead of \(old.threshold)")
        }
        return lines
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Intent
import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

/// What a member's last checked backup contained, and what a backup must contain now.
package struct BackupRecord {
    private static let mark = "renclave_backup"

    private let file: QuorumFile
    private let folder: RecordFolder?
    private let name: String
    private let session: any ToolSession

    /// - Parameter file: the member's newest.
    package init(for file: QuorumFile, in session: any ToolSession) {
        self.file = file
        self.session = session
        name = "backup-\(Hex.encode(file.head.checked.quorumKey.fingerprint)).json"
        folder = session.stateDirectory.map {
            RecordFolder($0, of: "record of your backup", remedy: "Run renclave check-backup again.")
        }
    }

    /// A proposal needs no backup until it's loaded.
    private func needed() throws(CommandFailure) -> BackupContents {
        let memory = RulesMemory(quorumKey: file.head.checked.quorumKey.fingerprint, in: session)
        let rules = try [memory.approved(version: memory.highestInForce), memory.newest()].compactMap(\.self)
        return BackupContents(shares: [file.present.shares], rules: rules, under: file.head.checked)
    }

    /// A warning if the member needs a new backup. A trial needs none.
    package var reminder: String? {
        guard file.head.checked.level != .trial,
            let own = MemberFolder.own(among: file.head.checked.shareSet.people, in: session).first
        else { return nil }
        let steps =
            "Copy \(StagedFile.directory(of: own.path).shellWord) to another disk, and pass the copy to "
            + "renclave check-backup."
        do {
            guard let checked = try read() else {
                return "Warning: You haven't checked a backup of your key yet. \(steps)"
            }
            return try needed().missing(from: checked).map { "Warning: Your last backup doesn't have \($0). \(steps)" }
        } catch {
            return "Warning: \(error.sentence) \(steps)"
        }
    }

    private func read() throws(CommandFailure) -> Set<[UInt8]>? {
        try folder?.read(name, in: session) { bytes in
            let json = try JSONValue(parsing: bytes)
            guard json.member(Self.mark) == .number(1) else { throw QuorumError.malformedJSON }
            return Set(try json.required("contents").elements().map { try $0.hexBytes(count: 32) })
        }
    }

    /// A warning if a restore would bring back earlier rules.
    package func warning(aboutRulesIn backup: Backups) throws(CommandFailure) -> String? {
        let active = try RulesMemory(quorumKey: file.head.checked.quorumKey.fingerprint, in: session).highestInForce
        guard let last = backup.currentRules.last, last.version < active else { return nil }
        return
            "Warning: The backup has version \(last.version) of the rules, but version \(active) is active. A restore "
            + "would undo the later changes."
    }

    /// Requires that a folder has all that is needed, and that the member's key opens their share in it.
    ///
    /// - Parameter isCopy: whether to record it as the member's backup.
    /// - Returns: what the folder has, to complete a sentence.
    package func check(_ backup: Backups, with key: MemberKey, isCopy: Bool) throws(CommandFailure) -> String {
        if let damage = backup.damage.first { throw damage }
        for copy in backup.copies { try copy.requireUndamaged() }
        let present = file.head.checked
        let sets = backup.quorum.shareSets(for: backup.quorum.head.checked)
        let opens = try backup.quorum.checkShare(of: OwnKey(alias: "", pair: key)) != nil
        let contents = BackupContents(shares: opens ? sets : [], rules: backup.rules, under: present)
        if let missing = try needed().missing(from: Set(contents.items.map(\.digest))) {
            throw .failed("The folder doesn't have \(missing).", hint: "Make a new copy, and check that one.")
        }
        if isCopy {
            let json = JSONValue.fields([
                Self.mark: .number(1), "contents": .array(contents.items.map { .hex($0.digest) }),
            ])
            try folder?.write(json.compact() + [UInt8(ascii: "\n")], to: name)
        }
        guard !backup.rules.isEmpty else { return "your key and your share, but no rules or wallets yet" }
        let count = Set(backup.currentRules.flatMap(\.names.wallets).map(\.source)).count
        let isApproved = backup.rules.contains { $0.isComplete(under: present) }
        return "your key, your share, \(count) wallet\(count == 1 ? "" : "s") and "
            + (isApproved ? "the approved rules" : "rules that still need approvals from the current members")
    }
}

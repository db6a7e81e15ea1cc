// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Intent
import Quorum
import QuotedText
import RuleAnalysis
import Rules
package import Session
import TextFormats

/// What a member's last checked backup contained.
package struct BackupRecord {
    private static let mark = "renclave_backup"

    private let file: QuorumFile
    private let folder: RecordFolder?
    private let name: String
    /// Earlier releases recorded only shares and wallets, and still read their own file.
    private let releasedName: String
    private let memory: RulesMemory
    private let session: any ToolSession

    /// - Parameter file: the member's newest.
    package init(for file: QuorumFile, in session: any ToolSession) {
        let key = file.head.checked.quorumKey.fingerprint
        self.file = file
        self.session = session
        name = "checked-backup-\(Hex.encode(key)).json"
        releasedName = "backup-\(Hex.encode(key)).json"
        memory = RulesMemory(quorumKey: key, in: session)
        folder = session.stateDirectory.map {
            RecordFolder($0, of: "record of your backup", remedy: "Run renclave check-backup again.")
        }
    }

    /// A proposal needs no backup until it's loaded.
    private func standing(of backup: BackupContents) throws(CommandFailure) -> BackupContents.Standing {
        let present = BackupContents(
            manifest: file.head.checked, rules: try memory.newest()?.rules,
            freezes: try FreezeMemory(quorumKey: file.head.checked.quorumKey.fingerprint, in: session).read().log
                .openIdentifiers)
        let split = file.present.shares.commitments.namespaceNonce
        return backup.standing(against: present, hasNewShares: backup.manifest.map { $0.nonce < split } == true)
    }

    /// A note or a warning if the member needs a new backup. A trial needs none.
    package var reminder: String? {
        guard file.head.checked.level != .trial,
            let own = MemberFolder.own(among: file.head.checked.shareSet.people, in: session).first
        else { return nil }
        let steps =
            "Copy \(StagedFile.directory(of: own.path).shellWord) to another disk, and pass the copy to "
            + "renclave check-backup."
        do {
            guard let checked = try read() else {
                return try folder?.has(releasedName) == true
                    ? "Warning: Your last backup hasn't been checked for its rules and freezes. \(steps)"
                    : "Warning: You haven't checked a backup of your key yet. \(steps)"
            }
            switch try standing(of: checked) {
            case .current: return nil
            case .behind(let text):
                return "Note: Your last backup doesn't have \(text). When convenient, renew it. \(steps)"
            case .unsafe(let text): return "Warning: Your last backup doesn't have \(text). Renew it now. \(steps)"
            }
        } catch {
            return "Warning: \(error.sentence) \(steps)"
        }
    }

    private func read() throws(CommandFailure) -> BackupContents? {
        try folder?.read(name, in: session) { bytes in
            let json = try JSONValue(parsing: bytes)
            guard json.member(Self.mark) == .number(2) else { throw QuorumError.malformedJSON }
            return try BackupContents(
                manifest: confirmed(json.required("manifest").hexBytes(count: 32)),
                rules: json.optional("rules").map { try SigningRules(Array($0.text().utf8)) },
                freezes: Set(json.required("freezes").elements().map { try $0.hexBytes() }))
        }
    }

    private func confirmed(_ hash: [UInt8]) -> CheckedManifest? { file.confirmed.first { $0.hash == hash }?.checked }

    /// Requires that a folder is safe to restore, and that the member's key opens their share in it.
    ///
    /// - Parameter isCopy: whether to record it as the member's backup.
    /// - Returns: what the folder has, to complete a sentence.
    package func check(_ backup: Backups, with key: MemberKey, isCopy: Bool) throws(CommandFailure) -> String {
        if let damage = backup.damage.first { throw damage }
        for copy in backup.copies { try copy.requireUndamaged() }
        let (present, head) = (file.head.checked, backup.quorum.head.hash)
        let contents = BackupContents(
            manifest: backup.quorum.hasConfirmed(present.hash) ? present : confirmed(head),
            rules: try backup.rules(upTo: memory.highest), freezes: try backup.freezes().openIdentifiers)
        let opens = try backup.quorum.checkShare(of: OwnKey(alias: "", pair: key)) != nil
        if case .unsafe(let missing) = opens ? try standing(of: contents) : .unsafe("your current key share") {
            throw .failed("The folder doesn't have \(missing).", hint: "Make a new copy, and check that one.")
        }
        if isCopy {
            let json = JSONValue.fields([
                Self.mark: .number(2), "manifest": .hex(contents.manifest?.hash ?? head),
                "rules": contents.rules.map { .string(String(decoding: $0.bytes, as: UTF8.self)) },
                "freezes": .array(contents.freezes.map { .hex($0) }),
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

extension Backups {
    /// The newest that a restore would load. A later proposal doesn't count.
    fileprivate func rules(upTo version: UInt64) -> SigningRules? { currentRules.last { $0.version <= version } }
}

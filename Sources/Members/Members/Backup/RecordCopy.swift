// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Session
import TextFormats

/// A copy of a member's rules, freezes and grant beside their key, so that one folder is their whole backup.
///
/// The record itself stays in the state directory, where tools of earlier releases also read it. Earlier rules stay in
/// the copy, because they may name a wallet that was removed while it had funds.
struct RecordCopy {
    let folder: RecordFolder
    private let quorumKey: [UInt8]
    private let session: any ToolSession

    /// - Parameter quorumKey: the fingerprint.
    init(of quorumKey: [UInt8], inside member: MemberFolder, in session: any ToolSession) {
        self.quorumKey = quorumKey
        self.session = session
        folder = RecordFolder(
            Directory.path(of: "rules-\(Hex.encode(quorumKey))", in: member.path), of: "backup file",
            remedy: "Replace it with the same file from another backup, or from another member.")
    }

    /// The copies that this user has.
    static func all(of quorumKey: [UInt8], in session: any ToolSession) -> [RecordCopy] {
        guard let data = try? DataFolder(in: session) else { return [] }
        return data.quorums.map {
            RecordCopy(of: quorumKey, inside: MemberFolder(path: data.folder(of: $0)), in: session)
        }
        .filter { MemberFiles.isDirectory($0.folder.path) }
    }

    var rules: RulesMemory { RulesMemory(quorumKey: quorumKey, copiedTo: folder, in: session) }

    /// Brings the copy up to date. If it knows more, as after a restore, the record first gains what it lacks.
    func update() throws(CommandFailure) {
        let own = RulesMemory(quorumKey: quorumKey, in: session)
        guard let record = own.folder else { return }
        try Directory.make(folder.path)
        let (copied, seen, highest) = try (rules.highestInForce, own.highestInForce, own.highestWithProposals)
        if copied > seen || highest == 0, case let files = try rules.currentFiles(), !files.isEmpty {
            try own.markAsFromBackup()
            try copy(files, from: folder, to: record)
        }
        try copy(own.currentFiles(), from: record, to: folder)
        try FreezeMemory(quorumKey: quorumKey, in: session).reconcile(with: folder)
        for name in try Set(folder.names() + record.names()) where GrantMemory.isFile(name) {
            try reconcileGrant(name, with: record)
        }
    }

    private func reconcileGrant(_ name: String, with record: RecordFolder) throws(CommandFailure) {
        guard let own = try GrantMemory.read(name, from: record, in: session) else {
            _ = try GrantMemory.read(name, from: folder, in: session)
            return try copy([name], from: folder, to: record)
        }
        if let copied = try? GrantMemory.read(name, from: folder, in: session), copied.isLater(than: own) {
            return try copy([name], from: folder, to: record)
        }
        try copy([name], from: record, to: folder)
    }

    /// Reads all that a restore would read.
    func requireUndamaged() throws(CommandFailure) {
        _ = try rules.currentFiles()
        _ = try FreezeMemory(quorumKey: quorumKey, in: session).evidence(in: folder)
        for name in try folder.names() where GrantMemory.isFile(name) {
            _ = try GrantMemory.read(name, from: folder, in: session)
        }
    }

    /// Repeats a write to the record.
    func write(_ bytes: [UInt8], to name: String) {
        do {
            try folder.write(bytes, to: name)
        } catch {
            session.reporter.remark(MemberFolder.warning(about: error))
        }
    }

    /// The record is already saved, so a failure must not stop the command.
    func updateOrWarn() {
        do {
            try update()
        } catch {
            session.reporter.remark(MemberFolder.warning(about: error))
        }
    }

    private func copy(_ names: [String], from source: RecordFolder, to target: RecordFolder) throws(CommandFailure) {
        for name in names {
            guard let bytes = try source.read(name, in: session, decode: \.self),
                try bytes != target.read(name, in: session, decode: \.self)
            else { continue }
            try target.write(bytes, to: name)
        }
    }
}

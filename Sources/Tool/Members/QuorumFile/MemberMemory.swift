// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Quorum
package import Session
import TextFormats

/// The last finished change of members that this user has seen for a quorum key. It keeps a member who stayed from
/// helping one who left back in.
///
/// The quorum key has signed each change, so every command may record one from any file. A record is an empty file
/// with the name `NONCE-DIGEST`, so two commands at once lose nothing.
struct MemberMemory {
    private struct Record: Equatable {
        let nonce: UInt32
        /// Of the people and thresholds, in hexadecimal digits.
        let digest: String
    }

    /// New records go to the first.
    private let folders: [RecordFolder]

    /// - Parameter state: the directory of `--state`, which counts beside the usual one.
    init(of quorumKey: QuorumPublicKey, state: String? = nil, in session: any ToolSession) {
        folders = [state, session.stateDirectory].compactMap(\.self).map {
            RecordFolder(
                Directory.path(of: "members-\(Hex.encode(quorumKey.fingerprint))", in: $0), of: "record of members",
                remedy: "Move that file aside, then run renclave status with your latest quorum file.")
        }
    }

    private func records() throws(CommandFailure) -> [Record] {
        var records: [Record] = []
        for folder in folders {
            for name in try folder.names() {
                let parts = name.split(separator: "-").map(String.init)
                guard parts.count == 2, let nonce = UInt32(parts[0]), Hex.decode(parts[1])?.count == SHA256.byteCount
                else { throw folder.damage(in: name) }
                records.append(Record(nonce: nonce, digest: parts[1]))
            }
        }
        return records
    }

    /// Whether a manifest is from before the last change, or has other members than that change gave.
    func isOutdated(_ manifest: CheckedManifest) throws(CommandFailure) -> Bool {
        let records = try records()
        guard let last = records.map(\.nonce).max() else { return false }
        return manifest.nonce < last || !records.contains(Record(nonce: last, digest: Self.digest(of: manifest)))
    }

    /// Records the last change of a file. A command that only reads must work without a place to write, so it warns.
    func remember(_ file: QuorumFile, in session: any ToolSession) {
        guard let manifest = file.lastChange?.manifest.checked, let folder = folders.first else { return }
        let name = "\(manifest.nonce)-\(Self.digest(of: manifest))"
        do {
            if try !folder.has(name) { try folder.write([], to: name) }
        } catch {
            session.reporter.remark("Warning: Couldn't record the change of members on this machine. \(error.sentence)")
        }
    }

    private static func digest(of manifest: CheckedManifest) -> String {
        let sets = [manifest.manifestSet, manifest.shareSet].flatMap { members in
            SHA256.digest([UInt8(clamping: members.threshold)] + members.keys.flatMap(\.bytes))
        }
        return Hex.encode(SHA256.digest(sets))
    }
}

extension QuorumFile {
    /// Reads the bytes of a file, and remembers its last change of members.
    package init(_ bytes: [UInt8], in session: any ToolSession) throws(CommandFailure) {
        try self.init(bytes)
        rememberMembers(in: session)
    }

    /// - Parameter state: the directory of `--state`.
    package func rememberMembers(state: String? = nil, in session: any ToolSession) {
        MemberMemory(of: genesis.manifest.quorumKey, state: state, in: session).remember(self, in: session)
    }

    /// The present manifest, after a warning if the user has seen later members.
    package func presentManifest(in session: any ToolSession) throws(CommandFailure) -> ApprovedManifest {
        let manifest = present.manifest
        if try MemberMemory(of: manifest.checked.quorumKey, in: session).isOutdated(manifest.checked) {
            session.reporter.remark(
                """
                Warning: This quorum file predates a change of members that you have already seen. Use the latest \
                quorum file.
                """)
        }
        return manifest
    }
}

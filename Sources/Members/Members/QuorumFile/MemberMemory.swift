// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import Quorum
import Session
import TextFormats

/// The last finished change of members that this user has seen for a quorum key. It keeps a member who stayed from
/// helping one who left back in.
///
/// Unlike ``ChainMemory``, it can judge a manifest that comes without a quorum file. A record is an empty file with
/// the name `NONCE-DIGEST`, so two commands at once lose nothing.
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

    /// The nonce of the last change; nil if none is recorded.
    func lastNonce() throws(CommandFailure) -> UInt32? { try records().map(\.nonce).max() }

    /// Records the last change of a file that ``ChainMemory`` has accepted.
    ///
    /// - Parameter base: if the user has left a branch, the last manifest that stays. Later records are removed.
    func remember(_ file: QuorumFile, leavingAfter base: CheckedManifest? = nil) throws(CommandFailure) {
        guard let folder = folders.first else { return }
        let name = file.lastChange.map { "\($0.manifest.checked.nonce)-\(Self.digest(of: $0.manifest.checked))" }
        if let name, try !folder.has(name) { try folder.write([], to: name) }
        guard let base else { return }
        for record in try records() where record.nonce > base.nonce && "\(record.nonce)-\(record.digest)" != name {
            for folder in folders { try folder.remove("\(record.nonce)-\(record.digest)") }
        }
    }

    private static func digest(of manifest: CheckedManifest) -> String {
        let sets = [manifest.manifestSet, manifest.shareSet].flatMap { members in
            SHA256.digest([UInt8(clamping: members.threshold)] + members.keys.flatMap(\.bytes))
        }
        return Hex.encode(SHA256.digest(sets))
    }
}

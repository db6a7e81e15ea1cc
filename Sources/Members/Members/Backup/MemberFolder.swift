// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
package import Quorum
import QuotedText
package import Session
import TextFormats

/// The folder with a member's key for one quorum, or a backup of it. It also has the quorum file and a ``RecordCopy``.
package struct MemberFolder: Equatable, Sendable {
    package let path: String

    /// The folders in which `renclave join` has left a key of one of these people.
    package static func own(among people: [(String, QuorumPublicKey)], in session: any ToolSession) -> [MemberFolder] {
        let keys = (try? MemberKeyring(in: session))?.entries(of: people, in: session) ?? []
        return Set(keys.map { StagedFile.directory(of: $0.path) }).sorted().map { MemberFolder(path: $0) }
    }

    /// Gives the user's folder all that a backup needs, also if their quorum file is elsewhere.
    package static func updateOwn(with file: QuorumFile, in session: any ToolSession) {
        for folder in own(among: file.head.checked.shareSet.people, in: session) {
            do {
                try folder.keep(file, in: session)
            } catch {
                session.reporter.remark(warning(about: error))
            }
            RecordCopy(of: file.head.checked.quorumKey.fingerprint, inside: folder, in: session).updateOrWarn()
        }
    }

    static func warning(about failure: CommandFailure) -> String {
        "Warning: Couldn't update the folder that you back up. \(failure.sentence)"
    }

    private func keep(_ file: QuorumFile, in session: any ToolSession) throws(CommandFailure) {
        var kept = file.settled
        kept.document = nil
        if MemberFiles.exists(usualPath) {
            let bytes = try MemberFiles.read(usualPath, "quorum file", in: session)
            guard bytes != file.text, bytes != kept.text else { return }
        }
        guard try !file.isOnOtherBranch(in: session) else { return }
        try kept.merge(into: path(for: file, in: session), keepingProposals: true, in: session)
    }

    private var name: String { String(path.split(separator: "/").last ?? "") }
    private var usualPath: String { Directory.path(of: "\(name).quorum", in: path) }

    /// Where it keeps a quorum file. The file of an earlier key stays, because it can be the only way to its wallets.
    func path(for file: QuorumFile, in session: any ToolSession) throws(CommandFailure) -> String {
        let key = file.genesis.manifest.quorumKey
        guard MemberFiles.exists(usualPath),
            try Self.quorumFile(at: usualPath, in: session).head.checked.quorumKey != key
        else { return usualPath }
        return Directory.path(of: "\(name)-\(Hex.encode(key.fingerprint).prefix(8)).quorum", in: path)
    }

    /// Reads a file without leaving a record of it.
    static func quorumFile(at path: String, in session: any ToolSession) throws(CommandFailure) -> QuorumFile {
        let bytes = try MemberFiles.read(path, "quorum file", in: session)
        do {
            return try QuorumFile(bytes)
        } catch {
            throw .failed("Can't use \(path.quoted). \(error.sentence)", hint: "Replace it with another member's copy.")
        }
    }

    /// The paths of its files with this ending. macOS leaves a hidden twin of each file on a USB drive.
    func files(endingIn ending: String) -> [String] {
        Directory.files(in: path).filter { $0.hasSuffix(ending) && !$0.hasPrefix(".") }
            .map { Directory.path(of: $0, in: path) }
    }
}

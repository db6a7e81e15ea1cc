// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Quorum
package import Session
import TextFormats

/// The chain that this user has followed for a quorum key. A file that is passed by hand replaces their own copy, so
/// only this record can tell whether it continues what they had.
struct ChainMemory {
    /// How a file relates to the record.
    enum Standing {
        /// It has the same chain, or one that the tool would follow.
        case current
        /// It lacks changes that the user has seen.
        case behind
        case forked
    }

    private static let mark = "renclave_chain"

    private let folder: RecordFolder?
    private let name: String
    private let members: MemberMemory
    private let session: any ToolSession

    /// - Parameter state: the directory of `--state`.
    init(for file: QuorumFile, state: String? = nil, in session: any ToolSession) {
        let key = file.genesis.manifest.quorumKey
        folder = (state ?? session.stateDirectory).map {
            RecordFolder(
                $0, of: "record of changes",
                remedy: "Move that file aside, then run renclave status with your latest quorum file.")
        }
        name = "chain-\(Hex.encode(key.fingerprint)).json"
        members = MemberMemory(of: key, state: state, in: session)
        self.session = session
    }

    private func hashes() throws(CommandFailure) -> [[UInt8]] {
        try folder?.read(name, in: session) { bytes in
            let json = try JSONValue(parsing: bytes)
            guard json.member(Self.mark) == .number(1) else { throw QuorumError.malformedJSON }
            return try json.required("manifests").elements().map { try $0.hexBytes(count: 32) }
        } ?? []
    }

    func standing(of file: QuorumFile) throws(CommandFailure) -> Standing {
        let hashes = try hashes()
        if let last = hashes.last {
            if file.follows(last) { return .current }
            return hashes.contains(file.head.hash) ? .behind : .forked
        }
        // Earlier releases recorded only the last change of members.
        guard let nonce = try members.lastNonce() else { return .current }
        guard file.head.checked.nonce >= nonce else { return .behind }
        guard let known = file.confirmed.last(where: { $0.checked.nonce == nonce }),
            try !members.isOutdated(known.checked)
        else { return .forked }
        return file.present.shares.commitments.successions.contains { $0.after == known.hash } ? .current : .forked
    }

    /// Records a file's chain, if `isAccepted` still says so once no other command can change the record.
    func record(_ file: QuorumFile, if isAccepted: () throws(CommandFailure) -> Bool) throws(CommandFailure) {
        guard let folder else { return }
        let last = try hashes().last
        guard last != file.head.hash else { return try members.remember(file) }
        guard last != nil || file.confirmed.count > 1 else { return }
        let lock = try folder.lock()
        defer { lock.release() }
        guard try isAccepted() else { return }
        let known = try hashes()
        let hasLeft = if let last = known.last { !file.hasConfirmed(last) } else { try standing(of: file) == .forked }
        let base = (file.confirmed.last { known.contains($0.hash) } ?? file.confirmed[0]).checked
        if hasLeft {
            var nonces = try NonceMemory(
                directory: folder.path, allowing: .init(rollback: false, newQuorumKey: false), in: session)
            try nonces.leaveBranch(at: base, for: file, in: session)
        }
        try members.remember(file, leavingAfter: hasLeft ? base : nil)
        let json = JSONValue.fields([Self.mark: .number(1), "manifests": .array(file.confirmed.map { .hex($0.hash) })])
        try folder.write(json.compact() + [UInt8(ascii: "\n")], to: name)
    }
}

extension QuorumFile {
    /// Whether a tool whose chain ended with this manifest would follow the file to its end.
    func follows(_ hash: [UInt8]) -> Bool {
        guard hash != head.hash else { return true }
        let parts = VerifiedParts(of: self)
        let tree = ManifestTree(chain: confirmed.map(\.checked), others: abandoned, splitBases: parts.splitBases)
        guard tree.contains(hash) else { return false }
        var earlier = settled
        earlier.confirmed = tree.chain(to: hash).compactMap { parts[$0.hash] }
        earlier.abandoned = []
        return Following(earlier, settled.offer, by: .file) { $0.hash == head.hash }.file.hasConfirmed(head.hash)
    }

    /// Reads the bytes of a file, and remembers its chain if that continues the user's own.
    package init(_ bytes: [UInt8], in session: any ToolSession) throws(CommandFailure) {
        try self.init(bytes)
        remember(in: session)
    }

    /// A command that only reads must work without a place to write, so a failure is a warning.
    ///
    /// - Parameters:
    ///   - earlier: the file from which ``Following`` has led to this one.
    ///   - state: the directory of `--state`.
    package func remember(followedFrom earlier: QuorumFile? = nil, state: String? = nil, in session: any ToolSession) {
        let memory = ChainMemory(for: self, state: state, in: session)
        do {
            try memory.record(self) { () throws(CommandFailure) in
                if let earlier, try memory.standing(of: earlier) == .current { return true }
                return try memory.standing(of: self) == .current
            }
        } catch {
            session.reporter.remark(
                "Warning: Couldn't record the quorum's last change on this machine. \(error.sentence)")
        }
    }

    /// Whether it's on another branch than the one that the user has followed.
    package func isOnOtherBranch(state: String? = nil, in session: any ToolSession) throws(CommandFailure) -> Bool {
        try ChainMemory(for: self, state: state, in: session).standing(of: self) == .forked
    }

    /// Makes its branch the user's own, after they have confirmed its words. The record never goes back on a branch.
    package func rememberAsChosen(state: String?, in session: any ToolSession) throws(CommandFailure) {
        for directory in Set([nil, state]) {
            let memory = ChainMemory(for: self, state: directory, in: session)
            try memory.record(self) { () throws(CommandFailure) in try memory.standing(of: self) != .behind }
        }
    }

    /// The present manifest, after a warning if the user has seen later members or another branch.
    package func presentManifest(in session: any ToolSession) throws(CommandFailure) -> ApprovedManifest {
        if try isOnOtherBranch(in: session) {
            session.reporter.remark("Warning: \(Self.otherBranch) \(Self.wayToChoose)")
        } else if try MemberMemory(of: head.checked.quorumKey, in: session).isOutdated(head.checked) {
            session.reporter.remark(
                """
                Warning: This quorum file predates a change of members that you have already seen. Use the latest \
                quorum file.
                """)
        }
        return head
    }

    fileprivate static let otherBranch =
        "This quorum file conflicts with a change that you have already seen, so it may bring back a removed member or "
        + "machine."
    fileprivate static let wayToChoose =
        "Use the copy that you had before. If the members agreed on this one, pass it to renclave ceremony choose."
}

extension NonceChoices {
    /// Refuses a file from another branch.
    ///
    /// - Parameter toApprove: whether to also refuse a proposal that passes over a change that the user has seen.
    package func requireOwnBranch(
        _ file: QuorumFile, toApprove: Bool = false, in session: any ToolSession
    ) throws(CommandFailure) {
        file.remember(state: state, in: session)
        guard !rollback else { return }
        switch try ChainMemory(for: file, state: state, in: session).standing(of: file) {
        case .forked: throw .failed(QuorumFile.otherBranch, hint: QuorumFile.wayToChoose)
        case .behind where toApprove && file.nonceBeforeProposal != nil:
            throw .failed(
                "This change was proposed before another one that you have seen completed, and would undo it.",
                hint: "Do not approve it. Prepare it again from the latest quorum file.")
        case .behind, .current: break
        }
    }
}

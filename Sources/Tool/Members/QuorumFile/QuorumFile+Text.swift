// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Quorum
package import Session
package import TextFormats

// MARK: - Reading

extension QuorumFile {
    /// The version of the format. Later versions may add members, which this one refuses.
    private static let version = 1
    private static let mark = "renclave_quorum"
    private static let members = [mark, "genesis", "manifests", "splits", "change", "drills", "document"]

    /// Whether a JSON document claims to be a quorum file.
    package static func isOne(_ json: JSONValue) -> Bool { json.member(mark) != nil }

    /// Reads a quorum file, or a ceremony of an earlier release: its folder, or the answer to the genesis.
    package static func read(_ path: String, in session: any ToolSession) throws(CommandFailure) -> QuorumFile {
        if MemberFiles.isDirectory(path) { return try read(CeremonyDirectory(path: path), in: session) }
        return try QuorumFile(MemberFiles.read(path, "quorum file", in: session), in: session)
    }

    package init(_ bytes: [UInt8]) throws(CommandFailure) {
        guard let json = try? JSONValue(parsing: bytes) else { throw .noQuorumFile }
        guard let version = json.member(Self.mark) else {
            try self.init(StoredGenesis(bytes), [])
            isEarlier = true
            return
        }
        guard version == .number(Self.version), case .object(let members) = json,
            members.allSatisfy({ Self.members.contains($0.name) })
        else {
            throw .failed(
                "This quorum file was written by a newer release of renclave.",
                hint: Self.upgradeHint(for: json))
        }
        do {
            try self.init(
                StoredGenesis(json.required("genesis").compact()),
                json.required("manifests").elements().map { (envelope) throws(QuorumError) in
                    try ManifestEnvelope.decode(envelope.compact())
                })
            if let change = try json.optional("change") {
                let (change, approvals) = try ApprovedChange.read(change)
                add(change, approvals)
            }
            for split in try json.optional("splits")?.elements() ?? [] { try add(SplitShares(split.compact())) }
            for answer in try json.optional("drills")?.elements() ?? [] { try add(DrillAnswer(answer)) }
            document = try json.optional("document").map { (text) throws(QuorumError) in try text.byteArray() }
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            throw .noQuorumFile
        }
    }

    /// Nothing in a file of a newer format is verified, so its release is only quoted.
    private static func upgradeHint(for json: JSONValue) -> String {
        let hint = "Upgrade to the release that the other members use."
        guard case .array(let envelopes)? = json.member("manifests"),
            let release = envelopes.last?.member("manifest")?.member("enclave")?.text("qosCommit"), !release.isEmpty
        else { return hint }
        return "\(hint) The file's latest manifest is for \(release.cut(toScalars: 100).quoted)."
    }

    private static func read(
        _ directory: CeremonyDirectory, in session: any ToolSession
    ) throws(CommandFailure) -> QuorumFile {
        let answer = try MemberFiles.read(directory.genesisPath, "genesis", in: session)
        var file = try QuorumFile(StoredGenesis(answer), [directory.read(in: session).manifest.envelope])
        file.isEarlier = true
        return file
    }
}

// MARK: - Writing

extension QuorumFile {
    /// One line of JSON.
    package var text: [UInt8] {
        JSONValue.fields([
            Self.mark: .number(Self.version),
            "genesis": genesis.json,
            "manifests": .array(manifests.map(\.envelope.json)),
            "splits": splits.count == 1 ? nil : .array(splits.compactMap(\.json)),
            "change": change?.json,
            "drills": drills.isEmpty ? nil : .array(drills.map(\.json)),
            "document": document.map { .string(ByteText.mark + Base64.encode($0)) },
        ]).compact() + [UInt8(ascii: "\n")]
    }

    /// Saves what was added since the file was read, and keeps what others added meanwhile. A ceremony of an earlier
    /// release stays as it is; the result is a quorum file beside it.
    ///
    /// - Parameter keepingProposals: false to drop those that only the file on the disk has.
    /// - Returns: the path of the quorum file.
    package mutating func save(
        to source: String, keepingProposals: Bool = true, in session: any ToolSession
    ) throws(CommandFailure) -> String {
        guard !MemberFiles.isStandardInput(source) else {
            throw .failed(
                "The quorum file cannot be saved to standard input. Nothing was saved.", hint: "Specify a file path.")
        }
        let path = isEarlier ? Self.path(beside: source) : source
        let lock = try FileLock(directoryOf: path)
        defer { lock.release() }
        var merged = self
        if MemberFiles.exists(path) {
            let stored = try QuorumFile.read(path, in: session)
            try merged.add(keepingProposals ? stored : stored.settled)
        }
        merged.document = document
        try StagedFile(merged.text.span, for: path, mode: 0o644).publish(replacing: MemberFiles.exists(path))
        if isEarlier { session.reporter.remark("Use \(path) from now on. It contains everything from \(source).") }
        merged.isEarlier = false
        self = merged
        return path
    }

    /// `treasury.quorum` for the folder `treasury` or the file `treasury.json`.
    private static func path(beside source: String) -> String {
        var name = source
        while name.hasSuffix("/") { name.removeLast() }
        return (name.hasSuffix(".json") ? String(name.dropLast(5)) : name) + ".quorum"
    }
}

extension Profile {
    /// The bytes of its quorum file; nil if it has none.
    ///
    /// - Throws: ``CommandFailure`` if the file is gone, or has another key.
    package func quorumFile(in session: any ToolSession) throws(CommandFailure) -> [UInt8]? {
        guard let quorum else { return nil }
        let subject = "\(quorum.path), the quorum file for the profile \(name.quoted),"
        let hint = "Restore your copy, or run: renclave profile add \(name.shellWord) --quorum FILE"
        guard MemberFiles.exists(quorum.path) else { throw .failed("\(subject) is missing.", hint: hint) }
        let bytes = try MemberFiles.read(quorum.path, "quorum file", in: session)
        guard try QuorumFile(bytes).genesis.manifest.quorumKey.fingerprint == quorum.key else {
            throw .failed("\(subject) has been replaced with a file for a different quorum key.", hint: hint)
        }
        return bytes
    }
}

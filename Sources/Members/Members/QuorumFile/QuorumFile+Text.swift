// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAccess
import Quorum
import QuotedText
package import Session
package import TextFormats

// MARK: - Reading

extension QuorumFile {
    /// The version of the format. Later versions may add members, which this one refuses.
    private static let version = 1
    private static let mark = "renclave_quorum"
    private static let members = [mark, "genesis", "manifests", "splits", "change", "drills", "document"]
    /// Holds the abandoned branches and the choices. It's inside `genesis`, where earlier releases ignore it, because
    /// a fork must not keep their tools from reading the file.
    private static let forksMember = "renclave_forks"
    /// It's in the same place, for the same reason.
    private static let expectedMember = "renclave_expected_shares"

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
            self.init(try StoredGenesis(bytes))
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
            self.init(try Self.genesis(in: json))
            try restore(QuorumOffer(json), forks: Self.forks(in: json))
            document = try json.optional("document").map { (text) throws(QuorumError) in try text.byteArray() }
            expectedShares = try json.required("genesis").optional(Self.expectedMember)?.hexBytes(count: 32)
        } catch let failure as CommandFailure {
            throw failure
        } catch {
            throw .noQuorumFile
        }
    }

    static func genesis(in json: JSONValue) throws -> StoredGenesis {
        let members = try json.required("genesis").members().filter {
            ![forksMember, expectedMember].contains($0.name)
        }
        return try StoredGenesis(JSONValue.object(members).compact())
    }

    static func forks(in json: JSONValue) throws -> QuorumOffer {
        try json.member("genesis")?.member(forksMember).map { try QuorumOffer($0) } ?? QuorumOffer()
    }

    /// Takes a file's word for the order of its completed changes, because earlier releases named no bases.
    /// ``ChainMemory`` compares the result with what the user has seen before.
    private mutating func restore(_ main: QuorumOffer, forks: QuorumOffer) throws(CommandFailure) {
        var parts = VerifiedParts(of: self)
        parts.add(main)
        let (listed, splitBases) = (parts.manifests, parts.splitBases)
        parts.add(forks)
        if let rejection = parts.rejections.first { throw rejection }
        confirmed = [listed[0]]
        for candidate in listed.dropFirst().sorted(by: { $0.checked.nonce < $1.checked.nonce }) {
            let (old, new) = (head.checked, candidate.checked)
            let isSplit = splitBases[new.hash] != nil && old.place.mayMove(to: new.place)
            let passesOver = new.link.map { $0.baseNonce <= old.nonce && $0.baseHash != old.hash } == true
            if isSplit
                || candidate.isUpdate(of: old) && !passesOver
                    && !new.awaitsSplit(after: old, pending: parts.pendingChanges)
            {
                confirmed.append(candidate)
            } else {
                proposed.append(candidate)
            }
        }
        abandoned = Array(parts.manifests.dropFirst(listed.count))
        shareSets = parts.shareSets
        choices = forks.choices
        for (change, approvals) in main.changes { add(change, approvals) }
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
        var file = QuorumFile(try StoredGenesis(answer))
        try file.restore(QuorumOffer(envelopes: [directory.read(in: session).manifest.envelope]), forks: QuorumOffer())
        file.isEarlier = true
        return file
    }
}

// MARK: - Writing

extension QuorumFile {
    /// One line of JSON.
    package var text: [UInt8] { text(of: manifests, abandoned: abandoned) }

    /// The same with only some of the manifests.
    func text(of manifests: [ApprovedManifest], abandoned: [ApprovedManifest]) -> [UInt8] {
        var first = genesis.json
        if !abandoned.isEmpty || !choices.isEmpty, case .object(let members) = first {
            let forks = offer(of: abandoned) + QuorumOffer(choices: choices)
            first = .object(members + [JSONMember(name: Self.forksMember, value: .object(forks.members))])
        }
        if document != nil, let expectedShares, case .object(let members) = first {
            first = .object(members + [JSONMember(name: Self.expectedMember, value: .hex(expectedShares))])
        }
        var members = [
            JSONMember(name: Self.mark, value: .number(Self.version)), JSONMember(name: "genesis", value: first),
        ]
        members += offer(of: manifests).members
        if let document {
            members.append(JSONMember(name: "document", value: .string(ByteText.mark + Base64.encode(document))))
        }
        return JSONValue.object(members).compact() + [UInt8(ascii: "\n")]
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
        try merge(into: path, keepingProposals: keepingProposals, in: session)
        if isEarlier { session.reporter.remark("Use \(path) from now on. It contains everything from \(source).") }
        isEarlier = false
        MemberFolder.updateOwn(with: self, in: session)
        return path
    }

    /// Writes the file, and gains what the one on the disk has.
    mutating func merge(into path: String, keepingProposals: Bool, in session: any ToolSession) throws(CommandFailure) {
        let lock = try FileLock(directoryOf: path)
        defer { lock.release() }
        var merged = self
        if MemberFiles.exists(path) {
            let stored = try QuorumFile.read(path, in: session)
            let other = keepingProposals ? stored : stored.settled
            if (confirmed + abandoned).contains(where: { $0.hash == stored.head.hash }) {
                try merged.add(other)
            } else {
                // Another command has moved the file meanwhile, and its branch stays.
                merged = other
                try merged.add(self)
            }
        }
        merged.document = document
        merged.expectedShares = expectedShares
        merged.isEarlier = isEarlier
        try StagedFile(merged.text.span, for: path, mode: 0o644).publish(replacing: MemberFiles.exists(path))
        self = merged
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

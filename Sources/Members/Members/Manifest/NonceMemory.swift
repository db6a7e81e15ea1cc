// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Quorum
import QuotedText
package import Session
import TextFormats

/// The record of the manifests that this member accepted. It prevents accepting an older one by mistake, which may
/// trust an application that is known to be bad.
///
/// `nonces.json`, in a directory that only its owner may enter, has the highest nonce and the manifest's hash for each
/// namespace name and quorum key. The last entry of a name has its current quorum key. People know a namespace only by
/// its name, so a different key under the same name is treated like an older manifest.
package struct NonceMemory: Sendable {
    /// The objections that a member overrides.
    struct Allowance {
        let rollback: Bool
        let newQuorumKey: Bool
    }

    /// Why a manifest conflicts with the record.
    fileprivate enum Objection {
        case lowerNonce(UInt32, below: UInt32)
        case otherManifest(hash: String)
        case otherKey(fingerprint: String)
        /// The manifest would pass, but for a proposal that the member approved.
        case proposal(nonce: UInt32)
    }

    fileprivate struct Entry {
        let name: String
        let quorumKeyFingerprint: String
        let nonce: UInt32
        let manifestHash: String
        /// For a proposal: the nonce of the manifest that counted before it.
        var proposedAfter: UInt32?

        func isFor(_ other: Entry) -> Bool {
            hasName(of: other) && quorumKeyFingerprint == other.quorumKeyFingerprint
        }

        func hasName(of other: Entry) -> Bool {
            name.utf8.elementsEqual(other.name.utf8)
        }
    }

    static let lockName = "nonces.lock"

    private static let name = "nonces.json"

    private let folder: RecordFolder
    private let allowance: Allowance
    private var entries: [Entry]

    /// Reads the record, which is empty if there is no file.
    ///
    /// - Throws: ``CommandFailure`` for a damaged file, which is never treated as empty.
    init(directory: String, allowing allowance: Allowance, in session: any ToolSession) throws(CommandFailure) {
        folder = RecordFolder(
            directory, of: "record of nonces",
            remedy: "Restore it. If you move it aside instead, renclave won't be able to detect outdated manifests.")
        self.allowance = allowance
        entries = try Self.read(folder, in: session)
    }

    private static func read(_ folder: RecordFolder, in session: any ToolSession) throws(CommandFailure) -> [Entry] {
        try folder.read(name, in: session) { bytes in
            try JSONValue(parsing: bytes).required("namespaces").elements().map { try Entry($0) }
        } ?? []
    }
}

// MARK: - Comparing

extension NonceMemory {
    /// Compares a manifest with the record. An allowed conflict only causes a warning.
    ///
    /// - Throws: ``CommandFailure`` for a lower nonce, a different manifest with the same nonce, a different quorum
    ///   key, and a level that the key cannot get.
    package func check(_ manifest: CheckedManifest, in session: any ToolSession) throws(CommandFailure) {
        let offered = Entry(manifest)
        try levels(of: manifest, in: session).check(manifest, proposal: proposal(for: manifest))
        try check(objections(to: offered), name: offered.name, in: session)
    }

    /// The record of levels and machines for a manifest's key, which is in the same directory.
    package func levels(of manifest: CheckedManifest, in session: any ToolSession) throws(CommandFailure) -> LevelMemory
    {
        try LevelMemory(of: manifest.quorumKey, directory: folder.path, in: session)
    }

    /// Whether exactly this manifest was accepted before.
    package func knows(_ manifest: CheckedManifest) -> Bool {
        let offered = Entry(manifest)
        return entries.contains { $0.isFor(offered) && $0.manifestHash == offered.manifestHash }
    }

    /// Whether a manifest for the same quorum key was accepted before.
    package func knowsKey(of manifest: CheckedManifest) -> Bool {
        let offered = Entry(manifest)
        return entries.contains { $0.isFor(offered) }
    }

    /// Checks the name for a quorum key that is about to be created, which differs from every known one.
    package func checkBirth(inNamespace name: String, in session: any ToolSession) throws(CommandFailure) {
        guard let known = entries.last(where: { $0.name.utf8.elementsEqual(name.utf8) }) else { return }
        try check([.otherKey(fingerprint: known.quorumKeyFingerprint)], name: name, in: session)
    }

    private func check(
        _ objections: [Objection],
        name: String,
        in session: (any ToolSession)?
    ) throws(CommandFailure) {
        for objection in objections {
            guard objection.isAllowed(by: allowance) else {
                throw .failed(
                    """
                    This manifest conflicts with what you previously accepted in the namespace \(name.quoted): \
                    \(objection.words).
                    """,
                    hint: objection.hint
                )
            }
            session?.reporter.remark("Warning: \(objection.words).")
        }
    }

    private func objections(to offered: Entry) -> [Objection] {
        var found: [Objection] = []
        if let current = entries.last(where: { $0.hasName(of: offered) }), !current.isFor(offered) {
            found.append(.otherKey(fingerprint: current.quorumKeyFingerprint))
        }
        guard let known = entries.first(where: { $0.isFor(offered) }) else { return found }
        if let before = known.proposedAfter, before <= offered.nonce, offered.nonce < known.nonce {
            found.append(.proposal(nonce: known.nonce))
        } else if offered.nonce < known.nonce {
            found.append(.lowerNonce(offered.nonce, below: known.nonce))
        } else if offered.nonce == known.nonce, offered.manifestHash != known.manifestHash {
            found.append(
                known.proposedAfter == nil ? .otherManifest(hash: known.manifestHash) : .proposal(nonce: known.nonce))
        }
        return found
    }
}

extension NonceMemory.Objection {
    fileprivate func isAllowed(by allowance: NonceMemory.Allowance) -> Bool {
        switch self {
        case .otherKey: allowance.rollback || allowance.newQuorumKey
        case .lowerNonce, .otherManifest, .proposal: allowance.rollback
        }
    }

    fileprivate var words: String {
        switch self {
        case .lowerNonce(let offered, let known):
            "you accepted nonce \(known), but this manifest has nonce \(offered)"
        case .otherManifest(let hash): "you accepted a different manifest with the same nonce, \(hash)"
        case .otherKey(let fingerprint): "you accepted a different quorum key, \(fingerprint)"
        case .proposal(let nonce): "you approved manifest \(nonce), and other members may have completed that change"
        }
    }

    fileprivate var hint: String {
        switch self {
        case .otherKey: "If all members agreed on a new key, add --new-quorum-key."
        case .lowerNonce, .otherManifest: "If all members agreed to this, add --rollback."
        case .proposal:
            "If they completed it, use their quorum file and that release. If they abandoned it, run: renclave "
                + "ceremony forget"
        }
    }
}

// MARK: - Remembering

extension NonceMemory {
    /// Records that a manifest was accepted; never lowers a nonce.
    ///
    /// - Parameter present: for a proposal, the nonce of the manifest that counts until enough members approve.
    package mutating func remember(
        _ manifest: CheckedManifest, proposedAfter present: UInt32? = nil, in session: any ToolSession
    ) throws(CommandFailure) {
        try change(Entry(manifest), in: session) { (memory, known) throws(CommandFailure) in
            var agreed = Entry(manifest)
            // The warnings for allowed conflicts were already printed.
            try memory.check(memory.objections(to: agreed), name: agreed.name, in: nil)
            if let known, known.nonce > agreed.nonce { return known }
            let before = known.map { $0.proposedAfter ?? $0.nonce } ?? 0
            if let present, before < agreed.nonce { agreed.proposedAfter = max(present, before) }
            return agreed
        }
    }

    /// The nonce of the proposal that this member approved, and has not seen finished.
    package func proposal(for manifest: CheckedManifest) -> UInt32? {
        entries.first { $0.isFor(Entry(manifest)) && $0.proposedAfter != nil }?.nonce
    }

    /// Records that the members have finished the proposal, if it is one of these manifests.
    mutating func finishProposal(among confirmed: [CheckedManifest], in session: any ToolSession) throws(CommandFailure)
    {
        guard let finished = confirmed.first(where: knows), proposal(for: finished) != nil else { return }
        try change(Entry(finished), in: session) { _, known in
            known.flatMap { $0.nonce > finished.nonce ? $0 : nil } ?? Entry(finished)
        }
    }

    /// Goes back from a proposal to the manifest that counts, but never behind what counted before the proposal.
    package mutating func forgetProposal(
        keeping present: CheckedManifest, in session: any ToolSession
    ) throws(CommandFailure) {
        try change(Entry(present), in: session) { (_, known) throws(CommandFailure) in
            guard let before = known?.proposedAfter, before <= present.nonce else {
                throw .failed(
                    """
                    This quorum file is older than the one that you accepted before the proposal. Nothing was \
                    changed.
                    """,
                    hint: "Use the latest copy of the quorum file.")
            }
            return Entry(present)
        }
        try levels(of: present, in: session).forget(after: present, in: session)
    }

    /// Goes back to a manifest that stays, if what this member last accepted is no longer in their chain.
    mutating func leaveBranch(
        at base: CheckedManifest, for file: QuorumFile, in session: any ToolSession
    ) throws(CommandFailure) {
        guard knowsKey(of: base), !file.manifests.contains(where: { knows($0.checked) }) else { return }
        try change(Entry(base), in: session) { _, _ in Entry(base) }
        try levels(of: base, in: session).forget(after: file.head.checked, in: session)
    }

    /// Forgets a proposal whose base has got another successor. It can no longer be completed on this branch.
    mutating func forgetOutdatedProposal(in file: QuorumFile, _ session: any ToolSession) throws(CommandFailure) {
        let head = file.head.checked
        guard let entry = entries.first(where: { $0.isFor(Entry(head)) }), let baseNonce = entry.proposedAfter,
            baseNonce < head.nonce, head.nonce <= entry.nonce,
            let base = file.confirmed.last(where: { $0.checked.nonce == baseNonce })
        else { return }
        try leaveBranch(at: base.checked, for: file, in: session)
    }

    /// Replaces the entry of a quorum key. Reads the record again under a lock, because another command may have
    /// changed it.
    private mutating func change(
        _ key: Entry, in session: any ToolSession, to next: (NonceMemory, Entry?) throws(CommandFailure) -> Entry
    ) throws(CommandFailure) {
        let lock = try folder.lock(file: Self.lockName)
        defer { lock.release() }
        entries = try Self.read(folder, in: session)
        let entry = try next(self, entries.first { $0.isFor(key) })
        entries = entries.filter { !$0.isFor(key) } + [entry]
        let json = JSONValue.fields(["namespaces": .array(entries.map(\.json))])
        try folder.write(json.compact() + [UInt8(ascii: "\n")], to: Self.name)
    }
}

extension NonceMemory.Entry {
    fileprivate init(_ manifest: CheckedManifest) {
        self.init(
            name: manifest.manifest.namespace.name,
            quorumKeyFingerprint: Hex.encode(manifest.quorumKey.fingerprint),
            nonce: manifest.manifest.namespace.nonce,
            manifestHash: Hex.encode(manifest.hash)
        )
    }

    fileprivate init(_ json: JSONValue) throws(QuorumError) {
        self.init(
            name: try json.required("name").text(),
            quorumKeyFingerprint: Hex.encode(try json.required("quorum_key_fingerprint").hexBytes(count: 32)),
            nonce: UInt32(clamping: try json.required("nonce").unsigned(max: UInt64(UInt32.max))),
            manifestHash: Hex.encode(try json.required("manifest_hash").hexBytes(count: 32)),
            proposedAfter: try json.optional("proposed_after").map { (nonce) throws(QuorumError) in
                UInt32(clamping: try nonce.unsigned(max: UInt64(UInt32.max)))
            }
        )
    }

    fileprivate var json: JSONValue {
        .fields([
            "name": .string(name), "quorum_key_fingerprint": .string(quorumKeyFingerprint), "nonce": .number(nonce),
            "manifest_hash": .string(manifestHash), "proposed_after": proposedAfter.map { .number($0) },
        ])
    }
}

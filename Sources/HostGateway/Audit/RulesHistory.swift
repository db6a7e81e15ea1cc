// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Logging
import Protocol

/// Each version of the rules that an enclave of the fleet has held, with its approvals. The audit log has only their
/// hashes. Nothing here is trusted: readers verify the approvals.
///
/// As an actor, it blocks at most one thread on the disk.
actor RulesHistory: StoreHolder {
    /// A long history takes several rounds, so that a reader doesn't wait for all of it, and the peer's rate limit
    /// leaves room for other calls.
    private static let mostFetchesInRound = 64
    private static let longestRound = Duration.seconds(5)

    nonisolated let kind = StoreKind.earlierRules
    nonisolated let revisions = PeerRevisions()
    private let store: Store
    /// nil if nothing can be kept.
    private let file: AppendedFile<RulesIndex.Version>?
    private var index = RulesIndex()
    private var recorded: (enclave: [UInt8], version: UInt64)?
    /// The enclave's last rules, until the disk has them.
    private var unsaved: [UInt8]?
    private var hasWarnedOfRoom = false

    init(store: Store) {
        let file = store.files?.earlierRules
        self.store = store
        self.file = file?.isOpen == true ? file : nil
        for line in file?.content ?? [] { index.add(line.summary, at: line.range) }
    }

    var hashes: [[UInt8]] { index.lines.map(\.version.hash) }

    /// How many versions it has, and one of them in the form of `GET /rules`.
    func version(at place: Int) -> (count: Int, json: [UInt8]?) {
        (index.lines.count, index.lines.indices.contains(place) ? file?.read(index.lines[place].range) : nil)
    }

    /// Records the enclave's rules if they are new.
    func note(_ info: EnclaveInfo, of enclave: any EnclaveAccess) async {
        guard file != nil, let version = info.rules?.version else { return }
        save()
        if let recorded, recorded == (info.enclaveIdentifier, version) { return }
        guard let text = try? await enclave.ask(.rules, NoFields(), requestIdentifier: EnclaveWatcher.identifier),
            RulesIndex.Version(line: text.json) != nil
        else { return }
        recorded = (info.enclaveIdentifier, version)
        unsaved = text.json
        save()
    }

    func save() {
        if let line = unsaved, keep(line) { unsaved = nil }
    }

    /// - Returns: whether the file has the line now.
    func keep(_ line: [UInt8]) -> Bool {
        guard let version = RulesIndex.Version(line: line) else { return false }
        if index.hashes.contains(version.hash) { return true }
        store.write(to: file) { file in
            index.add(version, at: try file.append(line))
            revisions.advance()
        }
        return index.hashes.contains(version.hash)
    }

    // MARK: Peers

    func catchUp() async { await catchUp(for: nil) }

    func catchUp(for reader: Received?) async {
        guard file != nil else { return }
        await store.askPeers(about: kind, for: reader) { [self] peer in
            if reader != nil || revisions.isDue(peer) { try await fetch(from: peer) }
        }
    }

    private func fetch(from peer: PeerClient) async throws {
        let answer = try await revisions.ask(peer, AuditCalls.rules, query: ["index=\(Int32.max)"])
        let body = try JSONBody(answer: answer, AuditCalls.rules)
        let revision = try body[AuditCalls.revision.required()]
        // If the peer's list shifts meanwhile, so does its revision, and the next round fetches the rest.
        let missing = index.missing(among: try body[AuditCalls.versionHashes] ?? [])
        let end = ContinuousClock.now + Self.longestRound
        for (fetches, place) in missing.enumerated() {
            guard fetches < Self.mostFetchesInRound, .now < end else { return }
            guard hasRoomForCopies() else { return revisions.record(nil, of: peer) }
            let page = try await peer.ask(AuditCalls.rules, query: "index=\(place)")
            guard let line = try JSONBody(answer: page, AuditCalls.rules)[AuditCalls.version], keep(line) else {
                return
            }
        }
        revisions.record(revision, of: peer)
    }

    private func hasRoomForCopies() -> Bool {
        if index.hasRoomForCopies, file?.hasRoomForCopies == true { return true }
        if !exchange(&hasWarnedOfRoom, with: true) {
            store.logger.warning(
                """
                cannot copy earlier rules from a peer, because the disk is nearly full or AUDIT_FILE.rules has \
                reached its limit; see docs/operating/evidence.md
                """)
        }
        return false
    }
}

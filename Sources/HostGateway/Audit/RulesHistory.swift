// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Logging
import Protocol
import Synchronization

/// Each version of the rules that an enclave of the fleet has held, with its approvals. The audit log has only their
/// hashes. Nothing here is trusted: readers verify the approvals. It also tells the lock which callers have
/// been removed, or have a new key.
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
    private let lock: GatewayLock
    /// nil if nothing can be kept.
    private let file: AppendedFile<RulesIndex.Version>?
    private var index: RulesIndex
    private var recorded: (enclave: [UInt8], rules: RulesIndex.Version)?
    /// What the lock was last told about: the hash of the enclave's rules, and the number of versions.
    private var told: (own: [UInt8]?, count: Int)?
    /// The enclave's last rules, until the disk has them.
    private var unsaved: [UInt8]?
    private var hasWarnedOfRoom = false

    init(store: Store, lock: GatewayLock) {
        let file = store.files?.earlierRules
        self.store = store
        self.lock = lock
        self.file = file?.isOpen == true ? file : nil
        var index = RulesIndex()
        for line in file?.content ?? [] { index.add(line.summary, at: line.range) }
        self.index = index
        // The ports open before the enclave has been asked.
        let ended = store.files?.endedTokens.content ?? EndedTokens()
        var access = CallerAccess(ended: ended.joined(with: store.files?.endedHashes?.content ?? EndedTokens()))
        access.suspend(index.latestRemovals, keys: index.latestKeys)
        lock.callers.withLock { [access] in $0 = access }
    }

    var hashes: [[UInt8]] { index.lines.map(\.version.hash) }

    /// How many versions it has, and one of them in the form of `GET /rules`.
    func version(at place: Int) -> (count: Int, json: [UInt8]?) {
        (index.lines.count, index.lines.indices.contains(place) ? file?.read(index.lines[place].range) : nil)
    }

    /// Records the enclave's rules if they are new, and ends the access of the callers that are gone.
    ///
    /// - Parameter info: nil if the enclave doesn't respond.
    func note(_ info: EnclaveInfo?, of enclave: any EnclaveAccess) async {
        guard file != nil else { return }
        saveRules()
        let own = await record(info, of: enclave)
        tellLock(own: own)
        guard own != nil else { return }
        let tokens = lock.holders
        let before = lock.callers.withLock { $0.ended }
        lock.callers.withLock { $0.settle(among: tokens) }
        if lock.callers.withLock({ $0.ended }) != before { saveEndedTokens() }
    }

    /// - Returns: the enclave's rules; nil if it has none, or doesn't respond.
    private func record(_ info: EnclaveInfo?, of enclave: any EnclaveAccess) async -> RulesIndex.Version? {
        guard let info, let version = info.rules?.version else { return nil }
        if let recorded, recorded.enclave == info.enclaveIdentifier, recorded.rules.number == Int64(clamping: version) {
            return recorded.rules
        }
        guard let text = try? await enclave.ask(.rules, NoFields(), requestIdentifier: EnclaveWatcher.identifier),
            let rules = RulesIndex.Version(line: text.json)
        else { return nil }
        recorded = (info.enclaveIdentifier, rules)
        unsaved = text.json
        saveRules()
        return rules
    }

    /// A gateway whose enclave has no rules still serves its peers' audit logs, so it goes by their rules.
    private func tellLock(own: RulesIndex.Version?) {
        if let told, told.own == own?.hash, told.count == index.lines.count { return }
        told = (own?.hash, index.lines.count)
        let removals = own.map { index.removals(under: $0) } ?? index.latestRemovals
        let keys = own?.keys ?? index.latestKeys
        lock.callers.withLock { $0.suspend(removals, keys: keys) }
    }

    func save() {
        saveRules()
        saveEndedTokens()
    }

    private func saveRules() {
        if let line = unsaved, keep(line) { unsaved = nil }
    }

    private func saveEndedTokens() {
        let ended = lock.callers.withLock { $0.ended }
        let endedHashes = store.files?.endedHashes
        store.write(to: store.files?.endedTokens) { file in
            try file.write(ended)
            // The callers' keys stay out, because the next log may be that of another quorum.
            try endedHashes?.write(EndedTokens(hashes: ended.hashes))
        }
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
                reached its limit; see docs/operating/statements.md
                """)
        }
        return false
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Synchronization
import TextFormats

/// The fleet's uploads. Each gateway fetches and saves those of its peers.
final class SharedUploads: StoreHolder {
    let kind = StoreKind.uploads
    let revisions = PeerRevisions()
    private let state: Mutex<FleetUploads>
    private let store: Store
    private let lock: GatewayLock

    init(store: Store, lock: GatewayLock) {
        let saved = store.files.map { FleetUploads(own: $0.uploads.content, copies: $0.peerUploads.content) }
        state = Mutex(saved ?? FleetUploads())
        self.store = store
        self.lock = lock
    }

    var kept: FleetUploads { state.withLock { $0 } }

    /// The members and callers who have a token here.
    var invited: [Invitee] { lock.invitees.filter { $0.role == .member || $0.role == .seed } }

    var sendersWithTokens: Set<String> { kept.senders.intersection(lock.invitees.map(\.name)) }

    /// Returns when the upload is on the disk. If that fails, it stays in memory.
    ///
    /// - Returns: whether it is new.
    /// - Throws: if it doesn't fit beside the smaller ones. Nothing has changed then.
    func add(_ upload: Upload) async throws -> Bool {
        let outcome = await change { $0.add(upload) }
        guard outcome != .tooLarge else {
            throw RequestError(
                .outOfRange, "content", "is too large for the remaining upload space",
                hint: "send it as a file instead")
        }
        return outcome == .added
    }

    /// The oldest first. A sender's token counts if this gateway or a peer that responds has it.
    func listed(for reader: Received) async -> [Upload] {
        let senders = await store.askPeers(about: kind, for: reader) { try await self.fetch(from: $0) }
        return kept.listed(tokens: sendersWithTokens.union(senders.joined()))
    }

    func catchUp() async {
        await store.askPeers(about: kind) { [self] peer in
            if revisions.isDue(peer) { _ = try await fetch(from: peer) }
        }
    }

    /// Merges and saves a peer's uploads.
    func take(_ uploads: [Upload]) async {
        if !uploads.isEmpty { await change { $0.merge(uploads, at: Moment.now.milliseconds) } }
    }

    func save() async {
        await store.save(\.uploads) { self.kept.own }
        await store.save(\.peerUploads) { self.kept.copies }
    }

    /// - Returns: the senders who have a token at the peer.
    private func fetch(from peer: PeerClient) async throws -> [String] {
        let body = try JSONBody(answer: await revisions.ask(peer, UploadCalls.list), UploadCalls.list)
        let uploads = try body[UploadCalls.uploads].suffix(UploadList.capacity).compactMap { try? Upload($0) }
        let (revision, senders) = try (body[AuditCalls.revision], body[UploadCalls.senders.required()])
        await take(uploads)
        revisions.record(revision, of: peer)
        return senders
    }

    private func change<Value: Sendable>(_ work: (inout FleetUploads) -> Value) async -> Value {
        let value = state.withLock { state in
            let before = state
            defer { if state != before { revisions.advance() } }
            return work(&state)
        }
        await save()
        return value
    }
}

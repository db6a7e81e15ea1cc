// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Protocol
import Synchronization
import TextFormats

/// The inboxes of the peers. It remembers which of them have missed a change, and waits for none that has timed out,
/// until ``repair(_:)`` reaches it again.
final class InboxPeers: Sendable {
    /// How many other gateways there are, and how many of them have stored a change.
    struct Reach: Sendable {
        var stored = 0
        var peers = 0
    }

    private enum Delivery {
        /// - Parameter by: tells gateways apart.
        case stored(by: String)
        case missed
    }

    /// Merges and saves a peer's entries.
    typealias Take = @Sendable ([InboxEntry]) async -> Void

    /// What this gateway knows of a peer's whole inbox.
    private struct Progress {
        /// All changes up to this one are merged.
        var revision: UInt64?
        /// The open entries that it has listed, or was offered.
        var known: Set<[UInt8]> = []
    }

    private struct State {
        var silent: Set<PeerEndpoint> = []
        /// The IDs of the entries whose changes they have missed.
        var behind: [PeerEndpoint: Set<[UInt8]>] = [:]
        var progress: [PeerEndpoint: Progress] = [:]
    }

    /// Half of a gateway's usual limit for a body.
    static let page = InboxSize(count: 256, bytes: 512 << 10)
    /// For more keys, it asks for all changes instead.
    private static let mostKeys = 16
    /// Enough for a full inbox. A peer can't keep a reader waiting for longer.
    private static let mostPages = InboxRoom.total.bytes / page.bytes + 2
    private static let identifier = "inbox"

    private let peers: Peers
    private let own: Inbox
    private let ownGateway: String
    private let state = Mutex(State())

    init(_ peers: Peers, of own: Inbox, ownGateway: String) {
        self.peers = peers
        self.own = own
        self.ownGateway = ownGateway
    }

    /// Takes each peer's entries, after it has got the open ones that it lacks. Only it knows whether it has signed
    /// them.
    ///
    /// - Parameter keys: of the entries that matter; nil for all.
    /// - Returns: the peers that have responded, by their runs.
    func fetch(keys: Set<[UInt8]>?, requestIdentifier: String, _ take: @escaping Take) async -> [[UInt8]: PeerEndpoint]
    {
        let runs = await peers.collect(requestIdentifier: requestIdentifier) {
            [self] peer -> ([UInt8], PeerEndpoint)? in
            guard !isSilent(peer) else { return nil }
            guard let keys, keys.count <= Self.mostKeys else {
                return await exchangeChanges(with: peer, take).map { ($0, peer.endpoint) }
            }
            return await exchangeEntries(withKeys: keys, with: peer, take).map { ($0, peer.endpoint) }
        }
        return Dictionary(runs) { _, last in last }
    }

    /// A rejection is worth the wait for a silent peer, which may be back.
    func publish(_ entries: [InboxEntry]) async -> Reach {
        let hasRejection = entries.contains { $0.state == .rejected }
        let deliveries = await peers.collect(requestIdentifier: Self.identifier) { [self] peer in
            isSilent(peer) && !hasRejection ? miss(entries.map(\.identifier), at: peer) : await send(entries, to: peer)
        }
        var (holders, missed) = (Set<String>(), 0)
        for delivery in deliveries {
            if case .stored(let gateway) = delivery { holders.insert(gateway) } else { missed += 1 }
        }
        holders.remove(ownGateway)
        return Reach(stored: holders.count, peers: holders.count + missed)
    }

    /// A gateway that has restarted doesn't know what its peers had missed.
    func assumeAllAreBehind() async {
        let all = await peers.endpoints()
        let identifiers = own.entries.map(\.identifier)
        state.withLock { state in
            for peer in all { state.behind[peer, default: []].formUnion(identifiers) }
        }
    }

    /// Gives the peers that are behind or silent what they have missed, and takes their changes.
    func repair(_ take: @escaping Take) async {
        guard state.withLock({ !$0.behind.isEmpty || !$0.silent.isEmpty }) else { return }
        await peers.withClients(requestIdentifier: Self.identifier) { clients in
            let listed = clients.map(\.endpoint)
            let due = state.withLock { state in
                state.silent.formIntersection(listed)
                state.behind = state.behind.filter { listed.contains($0.key) }
                state.progress = state.progress.filter { listed.contains($0.key) }
                return state.silent.union(state.behind.keys)
            }
            _ = await clients.filter { due.contains($0.endpoint) }.collect(until: { _ in false }) { [self] peer in
                await repair(peer, take)
            }
        }
    }

    // MARK: One peer

    private func isSilent(_ peer: PeerClient) -> Bool { state.withLock { $0.silent.contains(peer.endpoint) } }

    private func miss(_ identifiers: [[UInt8]], at peer: PeerClient) -> Delivery {
        state.withLock { $0.behind[peer.endpoint, default: []].formUnion(identifiers) }
        return .missed
    }

    private func repair(_ peer: PeerClient, _ take: Take) async -> Delivery {
        let responds = await list(at: peer, Self.query(for: [[UInt8](repeating: 0, count: 32)])) != nil
        // A change from now on marks it again.
        let identifiers = state.withLock { $0.behind.removeValue(forKey: peer.endpoint) } ?? []
        let missed = identifiers.compactMap(own.entry)
        guard responds else { return miss(missed.map(\.identifier), at: peer) }
        let delivery = await send(missed.sorted { $0.precedes($1) }, to: peer)
        _ = await exchangeChanges(with: peer, take)
        return delivery
    }

    /// - Returns: the peer's run.
    private func exchangeEntries(withKeys keys: Set<[UInt8]>, with peer: PeerClient, _ take: Take) async -> [UInt8]? {
        let open = own.entries(withKeys: keys).filter(\.isOpen)
        guard var copy = await list(at: peer, Self.query(for: keys)) else { return nil }
        let known = Set(copy.entries.map(\.identifier))
        let missing = open.filter { !known.contains($0.identifier) }
        if !missing.isEmpty, case .stored = await send(missing, to: peer) {
            copy = await list(at: peer, Self.query(for: keys)) ?? copy
        }
        await take(copy.entries)
        return copy.run
    }

    /// - Returns: the peer's run.
    private func exchangeChanges(with peer: PeerClient, _ take: Take) async -> [UInt8]? {
        var progress = state.withLock { $0.progress[peer.endpoint] } ?? Progress()
        guard let copy = await takeChanges(of: peer, &progress, take) else { return nil }
        if !isOwn(progress.revision) {
            let open = own.entries.filter(\.isOpen)
            let missing = open.filter { !progress.known.contains($0.identifier) }
            // If it misses them now, the repair sends them.
            progress.known = Set(open.map(\.identifier))
            if !missing.isEmpty, case .stored = await send(missing, to: peer) {
                _ = await takeChanges(of: peer, &progress, take)
            }
        }
        state.withLock { [progress] in $0.progress[peer.endpoint] = progress }
        return copy.run
    }

    /// - Returns: its last response; nil if there was none.
    private func takeChanges(of peer: PeerClient, _ progress: inout Progress, _ take: Take) async -> PeerInbox? {
        var last: PeerInbox?
        for _ in 0..<Self.mostPages {
            if isOwn(progress.revision) { progress = Progress(revision: own.revisions.upperBound) }
            let digits = Hex.encode(progress.revision?.littleEndianBytes ?? [])
            guard let copy = await list(at: peer, "\(AuditCalls.revision.name)=\(digits)") else { break }
            await take(copy.entries)
            if copy.hasRestarted(since: progress.revision) { progress.known = [] }
            progress.known.formUnion(copy.entries.map(\.identifier))
            progress.revision = copy.revision
            last = copy
            guard copy.hasMore else { break }
        }
        return last
    }

    /// `PEERS` can include this gateway.
    private func isOwn(_ revision: UInt64?) -> Bool { revision.map { own.revisions.contains($0) } ?? false }

    private static func query(for keys: Set<[UInt8]>) -> String {
        "keys=" + keys.map { Hex.encode($0) }.joined(separator: ",")
    }

    private func ask(
        _ peer: PeerClient, _ call: Call, query: String = "", body: [UInt8] = []
    ) async throws(JoinFailure.Cause) -> [UInt8] {
        do {
            let answer = try await peer.ask(call, query: query[...], body: body)
            state.withLock { _ = $0.silent.remove(peer.endpoint) }
            return answer
        } catch {
            state.withLock { state in
                if error == .timedOut { state.silent.insert(peer.endpoint) } else { state.silent.remove(peer.endpoint) }
            }
            throw error
        }
    }

    private func list(at peer: PeerClient, _ query: String) async -> PeerInbox? {
        try? await PeerInbox(ask(peer, InboxCalls.list, query: query))
    }

    private func send(_ entries: [InboxEntry], to peer: PeerClient) async -> Delivery {
        var (gateway, rest) = (peer.endpoint.url, entries[...])
        do {
            while case let batch = rest.prefix(filling: Self.page), !batch.isEmpty {
                gateway = try await send(batch: batch[...], to: peer)
                rest.removeFirst(batch.count)
            }
            return .stored(by: gateway)
        } catch {
            return miss(rest.map(\.identifier), at: peer)
        }
    }

    /// A peer can have a lower limit for bodies, so a batch that is too large goes in halves.
    ///
    /// - Returns: the peer's gateway.
    private func send(batch: ArraySlice<InboxEntry>, to peer: PeerClient) async throws -> String {
        var body = JSONObject()
        body.write(InboxCalls.entries, Array(batch)) { $1.write(to: &$0) }
        do {
            let answer = try await ask(peer, InboxCalls.copies, body: body.finished())
            return try JSONBody(answer: answer, InboxCalls.copies)[InboxCalls.gateway]
        } catch JoinFailure.Cause.refused(status: Reason.bodyTooLarge.status, reason: _) where batch.count > 1 {
            _ = try await send(batch: batch.prefix(batch.count / 2), to: peer)
            return try await send(batch: batch.dropFirst(batch.count / 2), to: peer)
        }
    }
}

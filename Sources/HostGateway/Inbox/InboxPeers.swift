// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Synchronization
import TextFormats

/// The inboxes of the peers. It remembers which of them have missed a change, and waits for none that has timed out,
/// until ``repair(from:)`` reaches it again.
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

    private struct State {
        var silent: Set<PeerEndpoint> = []
        var behind: Set<PeerEndpoint> = []
    }

    private static let identifier = "inbox"
    /// Half of a gateway's usual limit for a body.
    private static let mostBytesInCall = 512 << 10

    private let peers: Peers
    private let ownGateway: String
    private let state = Mutex(State())

    init(_ peers: Peers, ownGateway: String) {
        self.peers = peers
        self.ownGateway = ownGateway
    }

    /// Asks each peer for its entries, after it has got the open ones that it lacks. Only it knows whether it has
    /// signed them.
    ///
    /// - Parameter key: of the entries that matter; nil for all.
    func copies(key: [UInt8]?, offering open: [InboxEntry], requestIdentifier: String) async -> [PeerInbox] {
        await peers.collect(requestIdentifier: requestIdentifier) { [self] peer in
            guard !isSilent(peer), let copy = await list(at: peer, key: key) else { return nil }
            let known = Set(copy.entries.map(\.identifier))
            let missing = open.filter { !known.contains($0.identifier) }
            guard !missing.isEmpty, case .stored = await send(missing, to: peer) else { return copy }
            return await list(at: peer, key: key) ?? copy
        }
    }

    /// A rejection is worth the wait for a silent peer, which may be back.
    func publish(_ entries: [InboxEntry]) async -> Reach {
        let hasRejection = entries.contains { $0.state == .rejected }
        let deliveries = await peers.collect(requestIdentifier: Self.identifier) { [self] peer in
            isSilent(peer) && !hasRejection ? miss(peer) : await send(entries, to: peer)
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
        state.withLock { $0.behind.formUnion(all) }
    }

    /// Gives all entries to the peers that are behind or silent.
    ///
    /// - Returns: the entries of those that have responded.
    func repair(from inbox: Inbox) async -> [PeerInbox] {
        guard state.withLock({ !$0.behind.isEmpty || !$0.silent.isEmpty }) else { return [] }
        return await peers.withClients(requestIdentifier: Self.identifier) { clients in
            let listed = clients.map(\.endpoint)
            // A change from now on marks them again.
            let due = state.withLock { state in
                state.silent.formIntersection(listed)
                return exchange(&state.behind, with: []).union(state.silent)
            }
            return await clients.filter { due.contains($0.endpoint) }.collect(until: { _ in false }) { [self] peer in
                guard await list(at: peer, key: [UInt8](repeating: 0, count: 32)) != nil else {
                    _ = miss(peer)
                    return nil
                }
                _ = await send(inbox.entries, to: peer)
                return await list(at: peer, key: nil)
            }
        }
    }

    // MARK: One peer

    private func isSilent(_ peer: PeerClient) -> Bool { state.withLock { $0.silent.contains(peer.endpoint) } }

    private func miss(_ peer: PeerClient) -> Delivery {
        state.withLock { _ = $0.behind.insert(peer.endpoint) }
        return .missed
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

    private func list(at peer: PeerClient, key: [UInt8]?) async -> PeerInbox? {
        let query = key.map { "key=\(Hex.encode($0))" } ?? ""
        return try? await PeerInbox(ask(peer, InboxCalls.list, query: query), of: peer.endpoint)
    }

    private func send(_ entries: [InboxEntry], to peer: PeerClient) async -> Delivery {
        var gateway = peer.endpoint.url
        do {
            for batch in Self.batches(of: entries) { gateway = try await send(batch: batch, to: peer) ?? gateway }
            return .stored(by: gateway)
        } catch {
            return miss(peer)
        }
    }

    /// - Returns: the peer's gateway, if it tells that.
    private func send(batch: [InboxEntry], to peer: PeerClient) async throws -> String? {
        var body = JSONObject()
        body.write(InboxCalls.entries, batch) { $1.write(to: &$0) }
        do {
            let answer = try await ask(peer, InboxCalls.copies, body: body.finished())
            return try JSONBody(answer: answer, InboxCalls.copies)[InboxCalls.gateway]
        } catch {
            // An earlier release has no such route, and a peer can have a lower limit for bodies.
            guard case .refused? = error as? JoinFailure.Cause else { throw error }
            for entry in batch { _ = try await ask(peer, InboxCalls.copy, body: entry.json) }
            return nil
        }
    }

    private static func batches(of entries: [InboxEntry]) -> [[InboxEntry]] {
        var (batches, room) = ([[InboxEntry]](), 0)
        for entry in entries {
            let count = entry.json.count
            if count > room {
                batches.append([])
                room = mostBytesInCall
            }
            batches[batches.count - 1].append(entry)
            room -= count
        }
        return batches
    }
}

/// A peer's response to `GET /inbox`.
struct PeerInbox: Sendable {
    let peer: PeerEndpoint
    let run: [UInt8]?
    let entries: [InboxEntry]

    fileprivate init(_ answer: [UInt8], of peer: PeerEndpoint) throws {
        let body = try JSONBody(answer: answer, InboxCalls.list)
        self.peer = peer
        run = try body[InboxCalls.run]
        entries = try body[InboxCalls.entries].prefix(Inbox.mostEntries).compactMap { try? InboxEntry($0) }
    }
}

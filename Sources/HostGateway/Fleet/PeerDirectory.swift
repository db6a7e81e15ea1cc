// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPClient

/// Finds the instances behind the names in `PEERS`. This instance can be among them; their answers show which one it
/// is.
struct PeerDirectory: Sendable {
    /// The maximum number of instances that are asked for one name in a round.
    static let addressLimit = 64

    let peers: [PeerAddress]
    let resolver: any NameResolver

    /// The instances that `PEERS` names by address.
    var numbered: [PeerEndpoint] {
        peers.filter(\.isNumeric).map { PeerEndpoint(peer: $0, address: $0.host) }
    }

    /// The peers whose names must be looked up, grouped by name.
    var named: [[PeerAddress]] {
        var groups: [[PeerAddress]] = []
        for peer in peers where !peer.isNumeric {
            if let index = groups.firstIndex(where: { $0.contains { $0.host == peer.host } }) {
                groups[index].append(peer)
            } else {
                groups.append([peer])
            }
        }
        return groups
    }

    /// All instances, each address once. Names are looked up at the same time, so a slow one delays no other.
    ///
    /// - Parameter limit: after this time, a name counts as unresolved.
    func endpoints(waiting limit: Duration) async -> [PeerEndpoint] {
        let groups = named
        var found = groups.map(Self.unresolved)
        await withTaskGroup(of: (Int, [PeerEndpoint]?).self) { lookups in
            for (index, peers) in groups.enumerated() {
                lookups.addTask { (index, try? await withTimeLimit(limit) { await endpoints(of: peers) }) }
            }
            for await case (let index, let endpoints?) in lookups { found[index] = endpoints }
        }
        var urls: Set<String> = []
        return (numbered + found.joined()).filter { urls.insert($0.url).inserted }
    }

    /// The instances behind one entry of `PEERS`.
    func endpoints(behind peer: PeerAddress) async -> [PeerEndpoint] {
        peer.isNumeric ? [PeerEndpoint(peer: peer, address: peer.host)] : await endpoints(of: [peer])
    }

    private static func unresolved(_ peers: [PeerAddress]) -> [PeerEndpoint] {
        peers.map { PeerEndpoint(peer: $0, address: nil) }
    }

    /// Every instance behind a name, in the resolver's order. If the lookup fails, each peer is listed without an
    /// address.
    ///
    /// - Parameter peers: with the same name, which is looked up once.
    func endpoints(of peers: [PeerAddress]) async -> [PeerEndpoint] {
        guard let name = peers.first?.host else { return [] }
        let addresses = await resolver.addresses(of: name)
        guard !addresses.isEmpty else { return Self.unresolved(peers) }
        var endpoints: [PeerEndpoint] = []
        for address in addresses {
            for peer in peers where endpoints.count < Self.addressLimit {
                let endpoint = PeerEndpoint(peer: peer, address: address)
                if !endpoints.contains(endpoint) { endpoints.append(endpoint) }
            }
        }
        return endpoints
    }
}

/// Looks up the addresses of a name.
protocol NameResolver: Sendable {
    /// The IPv4 addresses and the IPv6 addresses (without brackets) of a name; empty if there are none or the lookup
    /// takes too long.
    func addresses(of name: String) async -> [String]
}

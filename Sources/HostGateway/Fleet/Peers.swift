// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import HTTPClient
import Logging
import NIOCore
import Protocol

/// The instances of `PEERS`, and how to reach them.
struct Peers: Sendable {
    let directory: PeerDirectory
    let patience: PeerClient.Patience
    let eventLoopGroup: any EventLoopGroup
    let logger: Logger
    let attendance = PeerAttendance()

    init(_ settings: GatewaySettings, patience: PeerClient.Patience, eventLoopGroup: any EventLoopGroup, logger: Logger)
    {
        directory = PeerDirectory(peers: settings.peers, resolver: SystemResolver())
        var patience = patience
        patience.credentials = { try PeerCredentials(settings.lock) }
        self.patience = patience
        self.eventLoopGroup = eventLoopGroup
        self.logger = logger
    }

    /// All instances, which may include this one.
    func endpoints() async -> [PeerEndpoint] {
        await directory.endpoints(waiting: SystemResolver.patience)
    }

    /// Runs work with a client for each instance.
    ///
    /// - Parameter lookupLimit: how long to wait for the addresses of a name.
    func withClients<Value>(
        requestIdentifier: String, lookupLimit: Duration = SystemResolver.patience,
        _ work: ([PeerClient]) async -> Value
    ) async -> Value {
        let http = PeerClient.http(on: eventLoopGroup, patience)
        defer { http.closeIdleConnections() }
        return await work(
            directory.endpoints(waiting: lookupLimit).map {
                PeerClient(endpoint: $0, requestIdentifier: requestIdentifier, patience: patience, http: http)
            })
    }

    /// Runs work for all instances at the same time, and collects the results.
    func collect<Value: Sendable>(
        requestIdentifier: String, _ work: @escaping @Sendable (PeerClient) async -> Value?
    ) async -> [Value] {
        await withClients(requestIdentifier: requestIdentifier) { await $0.collect(until: { _ in false }, work) }
    }

    /// The same for work without a result.
    func withEach(requestIdentifier: String, _ work: @escaping @Sendable (PeerClient) async -> Void) async {
        _ = await collect(requestIdentifier: requestIdentifier) { await work($0) }
    }

    /// Tells all instances of a change of members. One that misses it asks its own peers later.
    func announce(_ change: BootStandardRequest) async {
        await withEach(requestIdentifier: "members") { peer in
            do throws(JoinFailure.Cause) {
                try await peer.tell(change)
            } catch {
                logger.warning(
                    """
                    a peer did not accept the change of members; if it doesn't catch up, restart its enclave so \
                    that it rejoins with the new members
                    """,
                    metadata: ["peer": "\(peer.endpoint)", "cause": "\(error)"])
            }
        }
    }
}

extension [PeerClient] {
    /// Runs work for all of them at the same time. The results are in the order in which they come.
    ///
    /// - Parameter isEnough: ends the wait for the others, which may be down.
    func collect<Value: Sendable>(
        until isEnough: (Value) -> Bool, _ work: @escaping @Sendable (PeerClient) async -> Value?
    ) async -> [Value] {
        await withTaskGroup(of: Value?.self) { group in
            for peer in self { group.addTask { await work(peer) } }
            var values: [Value] = []
            for await case let value? in group {
                values.append(value)
                if isEnough(value) { group.cancelAll() }
            }
            return values
        }
    }
}

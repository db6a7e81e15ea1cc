// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AsyncHTTPClient
import Contract
import Logging
import NIOCore
import Protocol

/// The instances of `PEERS`, and how to reach them.
struct Peers: Sendable {
    let directory: PeerDirectory
    let patience: PeerClient.Patience
    let eventLoopGroup: any EventLoopGroup
    let logger: Logger

    init(_ settings: GatewaySettings, eventLoopGroup: any EventLoopGroup, logger: Logger) {
        directory = PeerDirectory(peers: settings.peers, resolver: SystemResolver())
        patience = PeerClient.Patience(credentials: { try PeerCredentials(settings.lock) })
        self.eventLoopGroup = eventLoopGroup
        self.logger = logger
    }

    /// Runs work for all instances at the same time. This one can be among them.
    func withEach(requestIdentifier: String, _ work: @escaping @Sendable (PeerClient) async -> Void) async {
        var endpoints = directory.numbered
        for peers in directory.named { endpoints += await directory.endpoints(of: peers) }
        // The client can only fail while it shuts down, when the work is done.
        try? await HTTPClient.withHTTPClient(
            eventLoopGroup: eventLoopGroup, configuration: PeerClient.configuration(patience)
        ) { [endpoints] http in
            await withDiscardingTaskGroup { group in
                for endpoint in endpoints {
                    let peer = PeerClient(
                        endpoint: endpoint, requestIdentifier: requestIdentifier, patience: patience, http: http)
                    group.addTask { await work(peer) }
                }
            }
        }
    }

    /// Tells all instances of a change of members. One that misses it asks its own peers later.
    func announce(_ change: BootStandardRequest) async {
        await withEach(requestIdentifier: "members") { peer in
            do throws(JoinFailure.Cause) {
                try await peer.tell(change)
            } catch {
                logger.warning(
                    "a peer has not taken the change of members",
                    metadata: ["peer": "\(peer.endpoint)", "cause": "\(error)"])
            }
        }
    }
}

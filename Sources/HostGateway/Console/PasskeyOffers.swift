// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Synchronization

/// Carries new passkeys from the console to a member's tool. Nothing here is trusted: people compare words.
///
/// Memory is enough. The page leaves its passkey again whenever it shows those words.
final class PasskeyOffers: Sendable {
    private let offers = Mutex<[OfferedPasskey]>([])
    private let peers: Peers?

    init(peers: Peers?) {
        self.peers = peers
    }

    var routes: [Route] {
        [
            Route(PasskeyCalls.offer) { [self] received in
                keep(try OfferedPasskey(JSONBody(received.body, PasskeyCalls.offer.request)))
                return .answer(.json { _ in })
            },
            Route(PasskeyCalls.offered) { [self] received in .task { await self.list(received) } },
        ]
    }

    /// When there is no room, the oldest goes. One with the same name stays, because anyone can claim a name.
    private func keep(_ offer: OfferedPasskey) {
        offers.withLock { $0 = ($0.filter { $0 != offer } + [offer]).suffix(PasskeyCalls.mostOffers) }
    }

    private func list(_ received: Received) async -> Answer {
        let others = await (received.isPassed ? nil : peers)?.collect(requestIdentifier: received.requestIdentifier) {
            try? await Self.offers(of: $0)
        }
        var all = offers.withLock { $0 }
        // `PEERS` may name this instance too.
        for offer in (others ?? []).joined() where !all.contains(offer) { all.append(offer) }
        return .json { $0.write(PasskeyCalls.offers, all) { $1.write(to: &$0) } }
    }

    private static func offers(of peer: PeerClient) async throws -> [OfferedPasskey] {
        let body = try JSONBody(answer: await peer.ask(PasskeyCalls.offered), PasskeyCalls.offered)
        return try body[PasskeyCalls.offers].suffix(PasskeyCalls.mostOffers).map(OfferedPasskey.init)
    }
}

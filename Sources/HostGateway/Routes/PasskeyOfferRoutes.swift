// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// Carries new passkeys from the console to a member's tool. Nothing here is trusted: people compare words.
///
/// Memory is enough. The page leaves its passkey again whenever it shows those words.
final class PasskeyOfferRoutes: RouteGroup {
    /// A passkey replaces no other with the same name, because anyone can claim a name.
    private let offers = Offers<OfferedPasskey>(OfferLimit(count: PasskeyCalls.mostOffers))
    private let peers: Peers?

    init(peers: Peers?) {
        self.peers = peers
    }

    var routes: [Route] {
        [
            Route(PasskeyCalls.offer) { [self] received in
                offers.add([try OfferedPasskey(JSONBody(received.body, PasskeyCalls.offer.request))])
                return .answer(.json { _ in })
            },
            Route(PasskeyCalls.offered) { [self] received in .task { await self.list(received) } },
        ]
    }

    private func list(_ received: Received) async -> Answer {
        let others = await (received.isPassed ? nil : peers)?.collect(requestIdentifier: received.requestIdentifier) {
            try? await Self.offers(of: $0)
        }
        let all = offers.merged(with: others ?? [])
        return .json { $0.write(PasskeyCalls.offers, all) { $1.write(to: &$0) } }
    }

    private static func offers(of peer: PeerClient) async throws -> [OfferedPasskey] {
        let body = try JSONBody(answer: await peer.ask(PasskeyCalls.offered), PasskeyCalls.offered)
        return try body[PasskeyCalls.offers].suffix(PasskeyCalls.mostOffers).map(OfferedPasskey.init)
    }
}

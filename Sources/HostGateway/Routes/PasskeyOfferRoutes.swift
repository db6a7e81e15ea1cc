// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// Carries new passkeys from the console to a member's tool. Nothing here is trusted: people compare words.
///
/// Memory is enough. The page leaves its passkey again whenever it shows those words.
final class PasskeyOfferRoutes: RouteGroup {
    /// A passkey replaces no other with the same name, because anyone can claim a name.
    private let offers: Offers<OfferedPasskey>

    init(store: Store) {
        offers = Offers(.passkeyOffers, OfferLimit(count: PasskeyCalls.mostOffers), in: store)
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
        let all = await offers.all(for: received, fetching: Self.offers(of:))
        return .json { $0.write(PasskeyCalls.offers, all) { $1.write(to: &$0) } }
    }

    private static func offers(of peer: PeerClient) async throws -> [OfferedPasskey] {
        let body = try JSONBody(answer: await peer.ask(PasskeyCalls.offered), PasskeyCalls.offered)
        return try body[PasskeyCalls.offers].suffix(PasskeyCalls.mostOffers).map(OfferedPasskey.init)
    }
}

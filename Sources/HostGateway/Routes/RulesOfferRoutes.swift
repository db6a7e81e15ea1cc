// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOCore

/// Carries rules from the members who give their shares first to the one who completes the key, and can load them. A
/// member may know only their own approval. Nothing here is checked or trusted: the tool and the enclave do that.
final class RulesOfferRoutes: RouteGroup {
    private struct Offer: Equatable {
        let document: String
        let approvals: [RulesApproval]
    }

    private let offers: Offers<Offer>

    init(store: Store) {
        offers = Offers(.rulesOffers, OfferLimit(count: 16), in: store)
    }

    var routes: [Route] {
        [
            Route(RulesCalls.offer) { [self] received in
                try RulesCalls.offer.check(received.body)
                return .answer(try keep(JSONBody(received.body, RulesCalls.offer.request)))
            },
            Route(RulesCalls.offered) { [self] _ in .answer(list()) },
        ]
    }

    private func keep(_ body: JSONBody) throws -> Answer {
        // They are not kept, but a malformed one is refused as in `POST /rules`.
        _ = try RulesCalls.resumptions(in: body)
        let offer = Offer(
            document: try body[RulesCalls.document],
            approvals: try body[RulesCalls.approvals].map(RulesApproval.init))
        let count = offers.add([offer])
        return .json { $0.write(RulesCalls.offerCount, count) }
    }

    private func list() -> Answer {
        .json { object in
            object.write(RulesCalls.offers, offers.all) { object, offer in
                object.write(RulesCalls.document, offer.document)
                object.write(RulesCalls.approvals, offer.approvals) { $1.write(to: &$0) }
            }
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Carries approvals of a grant, freezes and resumptions to the member who acts last, at any gateway of the fleet.
/// Nothing here is checked or trusted: the tool and the enclave do that.
final class GrantOfferRoutes: RouteGroup {
    private struct Offered: Sendable {
        var approvals: [SignedText]
        var freezes: [SignedText]
        var resumptions: [SignedText]
    }

    private let store: Store
    private let freeze: FreezeKeeper
    private let approvals: Offers<SignedText>

    init(store: Store, freeze: FreezeKeeper) {
        self.store = store
        approvals = Offers(.grantOffers, .signedTexts(bytes: 4 << 20), in: store)
        self.freeze = freeze
    }

    var routes: [Route] {
        [
            Route(BudgetCalls.offer) { [self] received in
                let new = try JSONBody(received.body, BudgetCalls.offer.request).texts(BudgetCalls.approvals)
                approvals.add(new)
                return .answer(Self.answer(own))
            },
            Route(BudgetCalls.offered) { [self] received in .task { Self.answer(await self.ofFleet(received)) } },
        ]
    }

    private var own: Offered {
        let kept = freeze.kept
        return Offered(approvals: approvals.all, freezes: kept.evidence, resumptions: kept.resumptions)
    }

    private func ofFleet(_ received: Received) async -> Offered {
        let others = await store.askPeers(about: .grantOffers, for: received) {
            try Self.offers(in: await $0.ask(BudgetCalls.offered))
        }
        // A member who unlocks asks here first, so the enclave has the peers' freezes before it has the key.
        for other in others { await freeze.receive(other.freezes) }
        var all = own
        all.approvals = approvals.merged(with: others.map(\.approvals))
        for other in others {
            all.freezes += other.freezes.filter { !all.freezes.contains($0) }
            all.resumptions += other.resumptions.filter { !all.resumptions.contains($0) }
        }
        return all
    }

    /// What one peer's gateway keeps about freezes, unchecked.
    static func freezes(of peer: PeerClient) async throws -> [SignedText] {
        try offers(in: await peer.ask(BudgetCalls.offered)).freezes
    }

    private static func offers(in answer: [UInt8]) throws -> Offered {
        let body = try JSONBody(answer: answer, BudgetCalls.offered)
        func texts(_ field: Field<Maybe<List<Object>>>) throws -> [SignedText] {
            try (body[field] ?? []).prefix(Limits.members).map(SignedText.init)
        }
        return try Offered(
            approvals: body.texts(BudgetCalls.offers), freezes: texts(FreezeCalls.kept),
            resumptions: texts(FreezeCalls.keptResumptions))
    }

    private static func answer(_ offers: Offered) -> Answer {
        .json { object in
            object.write(BudgetCalls.offers, texts: offers.approvals)
            object.write(FreezeCalls.kept, offers.freezes) { $1.write(to: &$0) }
            object.write(FreezeCalls.keptResumptions, offers.resumptions) { $1.write(to: &$0) }
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

/// Carries approvals of a grant, and news of freezes, to the member who acts last, at any gateway of the fleet. Nothing
/// here is checked or trusted: the tool and the enclave do that.
final class GrantOfferRoutes: RouteGroup {
    private struct Offered: Sendable {
        var approvals: [SignedText]
        var freezes: [SignedText]
    }

    private let peers: Peers?
    private let freeze: FreezeKeeper
    private let approvals = Offers(.signedTexts(bytes: 4 << 20))

    init(peers: Peers?, freeze: FreezeKeeper) {
        self.peers = peers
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
            Route(BudgetCalls.offerFreeze) { [freeze] received in
                freeze.offer(try SignedText(JSONBody(received.body, BudgetCalls.offerFreeze.request)))
                let known = freeze.statuses
                var answer = Answer.json { $0.write(BudgetCalls.freezes, known) { $1.write(to: &$0) } }
                // A server signs by its stored rules as soon as the shares that follow have arrived.
                answer.prelude = { await freeze.show() }
                return .answer(answer)
            },
        ]
    }

    private var own: Offered { Offered(approvals: approvals.all, freezes: freeze.statuses) }

    private func ofFleet(_ received: Received) async -> Offered {
        guard let peers, !received.isPassed else { return own }
        let others = await peers.collect(requestIdentifier: received.requestIdentifier) {
            try? Self.offers(in: await $0.ask(BudgetCalls.offered))
        }
        var all = Offered(approvals: approvals.merged(with: others.map(\.approvals)), freezes: freeze.statuses)
        for other in others {
            all.freezes += other.freezes.prefix(Limits.members).filter { !all.freezes.contains($0) }
        }
        return all
    }

    /// What one peer's gateway knows of freezes, unchecked.
    static func freezes(of peer: PeerClient) async throws -> [SignedText] {
        try offers(in: await peer.ask(BudgetCalls.offered)).freezes
    }

    private static func offers(in answer: [UInt8]) throws -> Offered {
        let body = try JSONBody(answer: answer, BudgetCalls.offered)
        return try Offered(
            approvals: body.texts(BudgetCalls.offers), freezes: (body[BudgetCalls.freezes] ?? []).map(SignedText.init))
    }

    private static func answer(_ offers: Offered) -> Answer {
        .json { object in
            object.write(BudgetCalls.offers, texts: offers.approvals)
            object.write(BudgetCalls.freezes, offers.freezes) { $1.write(to: &$0) }
        }
    }
}

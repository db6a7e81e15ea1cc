// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import Synchronization

/// What people leave with a gateway for each other. It stays in memory, and nothing in it is checked or trusted: the
/// tool and the enclave do that.
final class Offers<Offer: Equatable & Sendable>: Sendable {
    private let kind: StoreKind
    private let limit: OfferLimit<Offer>
    private let store: Store
    private let kept = Mutex<[Offer]>([])

    init(_ kind: StoreKind, _ limit: OfferLimit<Offer>, in store: Store) {
        self.kind = kind
        self.limit = limit
        self.store = store
    }

    /// The oldest is first.
    var all: [Offer] { kept.withLock { $0 } }

    /// - Returns: how many it has now.
    @discardableResult
    func add(_ new: [Offer]) -> Int {
        kept.withLock { kept in
            kept = limit.adding(new, to: kept)
            return kept.count
        }
    }

    /// The offers of the whole fleet. Those of peers aren't kept.
    func all(
        for reader: Received, fetching offers: @escaping @Sendable (PeerClient) async throws -> [Offer]
    ) async -> [Offer] {
        merged(with: await store.askPeers(about: kind, for: reader, offers))
    }

    /// These and the offers of peers, each once: `PEERS` may name this instance too.
    func merged(with others: [[Offer]]) -> [Offer] {
        var merged = all
        for offer in others.flatMap({ $0.suffix(limit.count) }) where !merged.contains(offer) { merged.append(offer) }
        return merged
    }
}

/// How many offers are kept. Further ones replace the oldest.
struct OfferLimit<Offer: Equatable & Sendable>: Sendable {
    let count: Int
    var bytes = Int.max
    var size: @Sendable (Offer) -> Int = { _ in 0 }

    /// An offer that is repeated becomes the newest.
    func adding(_ new: [Offer], to old: [Offer]) -> [Offer] {
        var offers = Array((old.filter { !new.contains($0) } + new).suffix(count))
        var total = offers.map(size).reduce(0, +)
        while total > bytes { total -= size(offers.removeFirst()) }
        return offers
    }
}

extension OfferLimit<SignedText> {
    /// One for each member.
    static func signedTexts(bytes: Int) -> Self { Self(count: Limits.members, bytes: bytes) { $0.json.count } }
}

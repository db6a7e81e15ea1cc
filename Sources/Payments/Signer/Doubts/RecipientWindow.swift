// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming

/// The last recipients, by their ends.
struct RecipientWindow: Sendable {
    static let size = 25_000
    /// It forgets this many at once, because that takes a sort.
    static let slack = 1000

    private var ranks: [String: Int] = [:]
    private var byEnds: [AddressEnds: [String]] = [:]
    private var lastRank = 0

    /// Makes it the newest.
    mutating func add(_ address: String) {
        lastRank += 1
        guard ranks.updateValue(lastRank, forKey: address) == nil else { return }
        byEnds[AddressEnds(address), default: []].append(address)
        guard ranks.count > Self.size + Self.slack else { return }
        let oldestKept = ranks.values.sorted()[ranks.count - Self.size]
        for (old, rank) in ranks where rank < oldestKept { remove(old) }
    }

    /// In the order in which they were first added.
    func addresses(with ends: AddressEnds) -> [String] { byEnds[ends] ?? [] }

    private mutating func remove(_ address: String) {
        let ends = AddressEnds(address)
        let others = addresses(with: ends).filter { $0 != address }
        byEnds[ends] = others.isEmpty ? nil : others
        ranks[address] = nil
    }
}

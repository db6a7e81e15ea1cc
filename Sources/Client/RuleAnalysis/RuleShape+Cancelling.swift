// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Rules

// What `"also":["cancel"]` adds to a rule.
extension RuleShape {
    /// Whether a shape has the cancellations that the word permits.
    enum Cancelling {
        case never
        case also
        /// A part that has nothing else.
        case only
    }

    /// nil for every chain. A limit with a symbol holds only on the chains of that symbol.
    var chainsOfCancellations: Set<ChainID>? {
        var chains = chainIDs
        for limit in [coinLimit, feeLimit] + (kind.transactions.isCall ? [tokenLimit] : []) {
            let named = Set(limit.entries.compactMap(\.asset.chainID))
            if !named.isEmpty { chains = chains?.intersection(named) ?? named }
        }
        return chains
    }

    /// The cancellations of one caller, with one chain in each part.
    func cancellingParts(for caller: String) -> [RuleShape] {
        guard cancelling != .never else { return [] }
        let chains: [Set<ChainID>?] = chainsOfCancellations?.sorted().map { Set([$0]) } ?? [nil]
        return chains.map { chain in
            var part = self
            part.cancelling = .only
            part.callers = [caller]
            part.subjects = [.sign(.transaction)]
            part.chainIDs = chain
            part.payees = nil
            part.features = []
            part.coinLimit = .nothing
            return part
        }
    }
}

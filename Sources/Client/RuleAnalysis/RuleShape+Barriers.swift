// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Rules

/// What one version of the rules barred, for comparison with the next.
///
/// The enclave refuses a request that matches a weaker rule, if an earlier, stricter one is meant for it. No rule after
/// the weaker one is then tried.
struct Barriers {
    private let old: [RuleShape]
    private let new: [RuleShape]
    /// For each old rule, the place of the first one that it may bar.
    private let firstBarred: [Int?]

    init(among old: [RuleShape], comparedWith new: [RuleShape]) {
        self.old = old
        self.new = new
        firstBarred = old.indices.map { old[($0 + 1)...].firstIndex(where: old[$0].mayBar) }
    }

    /// Whether a new rule may decide a request that a barrier kept from an old rule.
    func areLifted(before oldPlace: Int, for newPlace: Int) -> Bool {
        let (rule, earlier) = (new[newPlace], new[..<newPlace])
        let unkept = old[..<oldPlace].indices.filter { place in
            let stricter = old[place]
            guard let barred = firstBarred[place], barred <= oldPlace, stricter.mayBeMeant(forRequestsOf: rule) else {
                return false
            }
            return !earlier.indices.contains { bars(like: stricter, at: $0, ruleAt: newPlace) }
        }
        guard !unkept.isEmpty else { return false }
        return old[...oldPlace].indices.contains { place in
            let weaker = old[place]
            guard unkept.contains(where: { $0 < place && old[$0].mayBar(weaker) }), weaker.meets(rule) else {
                return false
            }
            // Such a rule matches first. If it is no longer barred, its own change is marked.
            return !earlier.contains { $0.followsShortBudgets(like: weaker) && $0.covers(weaker) }
        }
    }

    /// Whether a new rule keeps from a later one all that an old rule was meant for.
    private func bars(like stricter: RuleShape, at place: Int, ruleAt laterPlace: Int) -> Bool {
        let (heir, later) = (new[place], new[laterPlace])
        guard !later.rule.demandsAsMuch(as: heir.rule), heir.isMeantForAll(of: stricter) else { return false }
        // A wider rule may match such a request, and then pass it on to its fallbacks.
        return stricter.covers(heir) || heir.passage(to: later, behind: new[..<place]).isClosed
    }
}

extension RuleShape {
    /// Whether it can keep a later rule from deciding a request that it does not match itself. If in doubt, it can.
    fileprivate func mayBar(_ later: RuleShape) -> Bool {
        !later.rule.demandsAsMuch(as: rule) && mayBeMeant(forRequestsOf: later)
    }

    /// A rule for coins is also meant for a call that sends some.
    fileprivate func mayBeMeant(forRequestsOf other: RuleShape) -> Bool {
        meets(other) || !kind.transactions.isCall && other.coinLimit != .nothing && meetsWhateverIsCalled(other)
    }

    /// A wider rule must also be for the same kinds of actions. Otherwise its limits judge what the other one ignored.
    fileprivate func isMeantForAll(of other: RuleShape) -> Bool {
        let (own, theirs) = (rule, other.rule)
        return kind.transactions == other.kind.transactions && kind.typedData == other.kind.typedData
            && kind.allowed == other.kind.allowed && programs == other.programs
            && own.channels.permitted == theirs.channels.permitted
            && own.features.permitted == theirs.features.permitted && permitsMemos == other.permitsMemos
            && chainsWithoutCoins == other.chainsWithoutCoins
            && (tokenLimit == .nothing) == (other.tokenLimit == .nothing)
            && (own.fee.inToken == nil) == (theirs.fee.inToken == nil) && covers(other)
    }

    /// nil for all.
    private var chainsWithoutCoins: Set<ChainID?>? {
        coinLimit == .nothing ? nil : Set(coinLimit.entries.filter { $0.amount == .zero }.map(\.asset.chainID))
    }

    /// Whether the search for a fallback reaches it wherever it reaches the other rule.
    fileprivate func followsShortBudgets(like other: RuleShape) -> Bool {
        kind.approvals == other.kind.approvals && rule.needsApprovalByKey == other.rule.needsApprovalByKey
            && budgets == other.budgets
    }
}

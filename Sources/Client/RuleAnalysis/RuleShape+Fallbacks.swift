// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Rules

// The enclave's search for a fallback, for all requests at once. No other part of the analysis asks how it proceeds.
extension RuleShape {
    /// Whether a request that matches a rule can reach a later one.
    enum Passage {
        /// Never.
        case closed
        /// Never, and without this rule, the later one would follow the short budgets of an earlier one.
        case endsSearch
        /// If the rule's own budgets are short.
        case whenShort
        /// If the budgets of an earlier rule are short, because the search then skips this one.
        case skipped

        var isClosed: Bool { self == .closed || self == .endsSearch }
    }

    /// - Parameter earlier: the rules before this one.
    func passage(to later: RuleShape, behind earlier: ArraySlice<RuleShape> = []) -> Passage {
        if fallsBack(on: later) { return .whenShort }
        for short in earlier where short.fallsBack(on: later) {
            switch rule.step(after: [short.rule]) {
            case .isSkipped where short.meets(later): return .skipped
            case .endsSearch where short.meets(later): return .endsSearch
            case .decides, .isSkipped, .endsSearch: continue
            }
        }
        return .closed
    }

    private func fallsBack(on later: RuleShape) -> Bool {
        !kind.budgets.isEmpty && later.rule.step(after: [rule]) == .decides
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The chains of a network that has many. A message names none, and is not judged.
package struct ChainIDs: ContentCondition {
    static let name = ConditionName.chainIDs

    /// nil for any.
    package let identifiers: Set<ChainID>?
    /// Whether it signs something that names a chain.
    private let isChainNamed: Bool
    /// Whether it names a chain whose addresses may begin otherwise than the network's.
    package let namesOtherPrefixes: Bool
    /// Only the members' last resort matches on such a chain without naming it.
    package let permitsUnnamedPrefixes: Bool

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        if subject == .sign(.typedData) { return rule.has(.domain) ? .useless : .required }
        return rule.family?.chainIDs != nil && (subject.isTransaction || subject == .sign(.authorization))
            ? .optional : .useless
    }

    init(_ rule: WrittenRule) {
        identifiers = rule.names.chainIDs
        namesOtherPrefixes = rule.family?.admitsOtherPrefixes(onAnyOf: identifiers) == true
        permitsUnnamedPrefixes = rule.kind.permitsUnread
        isChainNamed = rule.kind.subjects.contains { Self.need(for: $0, in: rule) != .useless }
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        if identifiers == nil, !permitsUnnamedPrefixes, let intent = use.intent, intent.hasOtherPrefix {
            return """
                This chain isn't on the allowlist of \(TheRule.inline). A chain with its own address prefix must be \
                listed explicitly
                """
        }
        guard let identifiers, let intent = use.intent, ![.message, .digest].contains(intent.kind)
        else {
            return nil
        }
        guard let chainID = intent.chainID else {
            return """
                \(TheRule.opening) requires a chain ID, which this request doesn't have. To permit such requests, use \
                a rule with "domain"
                """
        }
        return identifiers.contains(chainID) ? nil : "Chain \(chainID) isn't on the allowlist of \(TheRule.inline)"
    }

    /// Without a list, the screen says that it is for any chain.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        identifiers != nil && objection(to: use, by: caller) != nil
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        if let identifiers { return [RuleLine(.chainIDs, identifiers.map(\.description).listed)] }
        return isChainNamed ? [RuleLine(.chainIDs, "ANY")] : []
    }
}

extension Family {
    /// False without a list.
    func admitsOtherPrefixes(onAnyOf chains: Set<ChainID>?) -> Bool {
        chains?.contains { admitsOtherPrefixes(onChain: $0.description) } == true
    }
}

extension Intent {
    fileprivate var hasOtherPrefix: Bool {
        guard let payer else { return false }
        return network.family.hasOtherPrefix(payer.description)
    }
}

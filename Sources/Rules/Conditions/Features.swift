// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
package import Networks

/// What a transaction may have beyond payments and calls.
package struct Features: ContentCondition {
    static let name = ConditionName.features

    /// What the rule names, or has by `unread`.
    package let permitted: Set<Feature>
    /// What the rule permits without a word in `also`, because its approvers see it.
    package let withoutWord: Set<Feature>
    /// Otherwise, trust lines must be for one of `assets`.
    package let trustsAnyToken: Bool
    private let assets: Names

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        let hasFeatures = rule.family?.features.isEmpty == false
        return subject == .sign(.transaction) && hasFeatures && !rule.kind.permitsUnread ? .optional : .useless
    }

    init(_ rule: WrittenRule) throws {
        let all = rule.family?.features ?? []
        let named = try rule[Self.name]?.set { try $0.one(of: all, \.rawValue) }
        permitted = named ?? (rule.kind.permitsUnread ? Set(all) : [])
        withoutWord = rule.kind.approvals > 0 && all.contains(.largeAccessLists) ? [.largeAccessLists] : []
        trustsAnyToken = rule.kind.approvals > 0
        assets = rule.names.vocabulary.names
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, !intent.features.isEmpty else { return nil }
        let unnamed = intent.features.subtracting(permitted).subtracting(withoutWord)
        guard unnamed.isEmpty else { return "It does not permit \(unnamed.map(\.rawValue).listed)" }
        // On XRP, the issuer of a false token could swap it for the true one of the same name.
        guard !trustsAnyToken, let stranger = intent.trusted.first(where: { !isListed($0, in: intent) }) else {
            return nil
        }
        let token = stranger.contract?.description ?? "this token"
        return "Without approvals, it permits trust lines only for \"assets\", not for \(token)"
    }

    private func isListed(_ token: Asset, in intent: Intent) -> Bool {
        assets.assets(on: intent.network).contains { $0.matches(token, chainID: intent.chainID) }
    }

    func statements(in names: RuleNames) -> [Statement] {
        let words = permitted.subtracting(withoutWord).map { feature in
            switch feature {
            case .staking: "staking (ANY amount)"
            case .trades: "trades (ANYONE can get what is paid)"
            case .largeAccessLists: "large_access_lists (no limit counts what a rollup charges for them)"
            case .blobs, .authorizations, .accounts, .foreignInputs, .trustLines: feature.rawValue
            }
        }
        return words.isEmpty ? [] : [("also", words.listed)]
    }
}

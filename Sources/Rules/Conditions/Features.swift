// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
package import Networks

/// What a transaction may have beyond payments and calls.
package struct Features: ContentCondition {
    package static let name = "also"

    package let permitted: Set<Feature>
    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        let hasFeatures = scope.network?.family.features.isEmpty == false
        return subject == .sign(.transaction) && hasFeatures && !scope.permitsUnread ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        let all = scope.network?.family.features ?? []
        permitted = try node?.set { try $0.one(of: all, \.rawValue) } ?? (scope.permitsUnread ? Set(all) : [])
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, !intent.features.isEmpty else { return nil }
        let unnamed = intent.features.subtracting(permitted).subtracting(scope.featuresWithoutWord)
        guard unnamed.isEmpty else { return "It does not permit \(unnamed.map(\.rawValue).listed)" }
        // On XRP, the issuer of a false token could swap it for the true one of the same name.
        guard scope.approvals == 0, let stranger = intent.trusted.first(where: { !isListed($0, in: intent) }) else {
            return nil
        }
        let token = stranger.contract?.description ?? "this token"
        return "Without approvals, it permits trust lines only for \"assets\", not for \(token)"
    }

    private func isListed(_ token: Asset, in intent: Intent) -> Bool {
        scope.vocabulary.names.assets(on: intent.network).contains { $0.matches(token, chainID: intent.chainID) }
    }

    package var statements: [Statement] {
        let words = permitted.subtracting(scope.featuresWithoutWord).map { feature in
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

extension RuleScope {
    /// What the rule permits without a word in `also`, because its approvers see it.
    package var featuresWithoutWord: Set<Feature> { approvals > 0 ? [.largeAccessLists] : [] }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The chains of a network that has many. A message names none, and is not judged.
package struct ChainIDs: ContentCondition {
    package static let name = "chain_ids"
    /// nil for any.
    package let identifiers: Set<Amount>?
    private let scope: RuleScope

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        if kind == .sign(.typedData) { return .required }
        return kind == .sign(.transaction) && scope.hasChainIDs ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        identifiers = try node?.set { try $0.amount(bits: 64) }
        self.scope = scope
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let identifiers, let intent = use.intent, [.transaction, .typedData].contains(intent.kind) else {
            return true
        }
        guard let chainID = intent.chainID else { return false }
        return identifiers.contains(chainID)
    }

    package var statements: [Statement] {
        if let identifiers { return [("chain ids", identifiers.map(\.description).listed)] }
        return scope.allowsTransactions && scope.hasChainIDs ? [("chain ids", "ANY")] : []
    }
}

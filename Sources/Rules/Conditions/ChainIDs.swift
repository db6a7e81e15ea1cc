// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The chains of a network that has many. A message names none, and is not judged.
package struct ChainIDs: ContentCondition {
    package static let name = "chain_ids"

    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        if subject == .sign(.typedData) { return scope.has(Domain.self) ? .useless : .required }
        return scope.network?.family.chainIDs != nil && (subject.isTransaction || subject == .sign(.authorization))
            ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) {
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let identifiers = scope.chainIDs, let intent = use.intent, ![.message, .digest].contains(intent.kind)
        else {
            return nil
        }
        guard let chainID = intent.chainID else { return "This names no chain id; a rule for it needs \"domain\"" }
        return identifiers.contains(chainID) ? nil : "It is not for the chain \(chainID)"
    }

    package var statements: [Statement] {
        if let identifiers = scope.chainIDs { return [("chain ids", identifiers.map(\.description).listed)] }
        return scope.subjects.contains { Self.need(for: $0, in: scope) == .optional } ? [("chain ids", "ANY")] : []
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
package import Networks

/// What a transaction may have beyond payments and calls.
package struct Features: ContentCondition {
    package static let name = "also"

    package let permitted: Set<Feature>

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        subject == .sign(.transaction) && scope.network?.family.features.isEmpty == false ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        permitted = try node?.set { try $0.one(of: scope.network?.family.features ?? [], \.rawValue) } ?? []
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent, !intent.features.isSubset(of: permitted) else { return nil }
        return "It does not permit \(intent.features.subtracting(permitted).map(\.rawValue).listed)"
    }

    package var statements: [Statement] { permitted.isEmpty ? [] : [("also", permitted.map(\.rawValue).listed)] }
}

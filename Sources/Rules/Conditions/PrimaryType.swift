// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The name of the type of typed data.
package struct PrimaryType: ContentCondition {
    package static let name = "primary_type"
    package let type: String?
    private let scope: RuleScope

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        kind == .sign(.typedData) ? .required : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        type = try node?.string()
        self.scope = scope
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard case .typedData(let primaryType, _) = use.intent?.subject else { return true }
        return primaryType == type
    }

    package var statements: [Statement] {
        guard let type else { return [] }
        return [
            (
                "typed data",
                scope.hasLimits ? "none, because of the limits" : "\(ForeignText.quoted(type)), with ANY content"
            )
        ]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The method that a transaction calls. A rule without one permits no call, and a rule with one nothing else.
package struct Method: ContentCondition {
    package static let name = "method"
    package let method: TokenMethod?

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        kind == .sign(.transaction) && scope.tokens == .byMethod ? .optional : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        method = try node?.one(of: TokenMethod.allCases, \.rawValue)
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let calls = use.transaction?.calls else { return true }
        guard let method else { return calls.isEmpty }
        return !calls.isEmpty && calls.allSatisfy { $0.method == method.rawValue }
    }

    package var statements: [Statement] {
        method.map { [("method", $0.rawValue)] } ?? []
    }
}

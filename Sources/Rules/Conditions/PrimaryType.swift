// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The name of the type of typed data.
package struct PrimaryType: ContentCondition {
    package static let name = "primary_type"

    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        subject == .sign(.typedData) ? .required : .useless
    }

    init(_ node: JSONNode?, in scope: RuleScope) {
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let message = use.intent?.typedMessage, message.primaryType != scope.primaryType else { return nil }
        return "It is for the type \(ForeignText.quoted(scope.primaryType ?? ""))"
    }

    package var statements: [Statement] {
        guard let type = scope.primaryType else { return [] }
        let isBound = scope.judgesEffectsOfTypedData || scope.has(Arguments.self)
        return [("typed data", ForeignText.quoted(type) + (isBound ? "" : ", with ANY content"))]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The contract that is called, the token that moves, or the contract that verifies typed data.
package struct TargetContract: ContentCondition {
    package static let name = "contract"
    /// nil for any token, if the rule moves tokens.
    package let address: Address?
    private let scope: RuleScope

    static func need(for kind: OperationKind, in scope: RuleScope) -> Need {
        if kind == .sign(.typedData) { return .required }
        guard kind == .sign(.transaction), scope.isForTokens else { return .useless }
        return scope.tokens == .byMethod ? .required : .optional
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        address = try node.map(scope.address)
        self.scope = scope
    }

    package func holds(for use: WalletUse, by caller: String) -> Bool {
        guard let intent = use.intent else { return true }
        switch intent.subject {
        case .message, .digest: return true
        case .typedData(_, let contract): return contract != nil && contract == address
        case .transaction:
            return intent.calls.allSatisfy { $0.contract == address }
                && intent.spending.allSatisfy { permits($0.asset) }
        }
    }

    private func permits(_ asset: Asset) -> Bool {
        guard case .token(let contract, _) = asset else { return true }
        guard scope.movesTokens else { return false }
        return address == nil || contract == address
    }

    package var statements: [Statement] {
        if let address { return [("contract", "\(address)")] }
        return scope.allowsTransactions && scope.movesTokens ? [("contract", "ANY token")] : []
    }
}

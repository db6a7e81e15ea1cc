// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The contract that is called, the token that moves, the contract that verifies typed data, or the code that an
/// account is delegated to.
package struct TargetContract: ContentCondition {
    package static let name = "contract"

    /// nil for any.
    package let address: Address?
    /// The symbol in `max_amount`, which names the token too.
    private let symbol: String?
    private let scope: RuleScope

    static func need(for subject: OperationKind, in scope: RuleScope) -> Need {
        if subject == .sign(.typedData) { return scope.has(Domain.self) ? .useless : .required }
        if subject == .sign(.authorization) { return .optional }
        guard subject == .sign(.transaction) else { return .useless }
        switch scope.tokens {
        case .unknown: return .useless
        case .byInstruction: return .optional
        case .byMethod:
            guard let method = scope.method else { return .useless }
            return method == .any && scope.approvals > 0 ? .optional : .required
        }
    }

    init(_ node: JSONNode?, in scope: RuleScope) throws {
        address = try scope.contract()
        symbol = try scope.tokenLimit()?.entries.first?.asset.symbol
        self.scope = scope
    }

    package func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent else { return nil }
        switch intent.subject {
        case .message, .digest: return nil
        case .typedData(let message):
            guard !scope.has(Domain.self) else { return nil }
            guard let contract = message.contract else {
                return "This names no contract; a rule for it needs \"domain\""
            }
            return objection(to: [contract])
        case .authorization: return objection(to: intent.delegations.compactMap(\.target))
        case .transaction where scope.tokens == .byMethod:
            guard scope.method != nil else { return nil }
            // Without call data, the receiver is the one that is called.
            let receivers = (intent.transfers + intent.stakes).map(\.receiver.address)
            let called = intent.calls.isEmpty ? receivers : intent.calls.map(\.contract)
            return objection(to: called)
        case .transaction: return intent.transfers.lazy.compactMap(objection(toToken:)).first
        }
    }

    private func objection(to contracts: [Address]) -> Wording? {
        guard let address, let other = contracts.first(where: { $0 != address }) else { return nil }
        return "It is for \(address), not for \(other)"
    }

    private func objection(toToken transfer: Transfer) -> Wording? {
        guard case .token(let contract, _) = transfer.money.asset else { return nil }
        guard !scope.movesTokens || address != nil && contract != address else { return nil }
        let advice = scope.movesTokens ? scope.advice(for: transfer) : ""
        return "It does not permit the token in \(transfer.place ?? "this"): \(transfer.money)\(advice)"
    }

    package var statements: [Statement] {
        if let address { return [("contract", scope.text(address))] }
        guard scope.subjects.contains(.sign(.transaction)), scope.movesTokens else { return [] }
        guard scope.method == nil else { return [("contract", "ANY")] }
        return [("contract", symbol.map { "\($0) only" } ?? "ANY token")]
    }
}

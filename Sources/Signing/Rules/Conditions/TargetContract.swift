// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks

/// The contract that is called, the token that moves, the contract that verifies typed data, or the code that an
/// account is delegated to.
package struct TargetContract: ContentCondition {
    static let name = ConditionName.contract

    /// nil for any.
    package let address: Address?
    /// The symbol in `max_amount`, which names the token too.
    private let symbol: String?
    /// Whether the rule names the whole domain of typed data instead.
    private let hasDomain: Bool
    private let kind: RuleKind

    static func need(for subject: OperationKind, in rule: WrittenRule) -> Need {
        if subject == .sign(.typedData) { return rule.has(.domain) ? .useless : .required }
        if subject == .sign(.authorization) { return .optional }
        guard subject == .sign(.transaction) else { return .useless }
        switch rule.kind.transactions {
        case .coins: return rule.family?.tokens == .byInstruction ? .optional : .useless
        case .tokens, .coinsAndTokens: return .optional
        case .tokenMethod, .method: return rule.impliesTransfer ? .optional : .required
        case .anyCall: return rule.kind.reliesOnApprovers ? .optional : .required
        }
    }

    init(_ address: Address?, in rule: WrittenRule, maxAmount: Quantity?) {
        self.address = address
        symbol = maxAmount?.entries.first?.asset.symbol
        hasDomain = rule.has(.domain)
        kind = rule.kind
    }

    func objection(to use: WalletUse, by caller: String) -> Wording? {
        guard let intent = use.intent else { return nil }
        switch intent.subject {
        case .message, .digest: return nil
        case .typedData(let message):
            guard !hasDomain else { return nil }
            guard let contract = message.contract else {
                return """
                    \(TheRule.opening) requires a verifying contract, which this request doesn't have. To permit such \
                    requests, use a rule with "domain"
                    """
            }
            return objection(to: [contract])
        case .authorization: return objection(to: intent.delegations.compactMap(\.target))
        case .transaction where kind.transactions.isCall:
            // Without call data, the receiver is the one that is called.
            let receivers = (intent.transfers + intent.stakes).map(\.receiver.address)
            return objection(to: intent.calls.isEmpty ? receivers : intent.calls.map(\.contract))
        case .transaction:
            // Where tokens move by calls, `method` refuses them.
            guard intent.network.family.tokens != .byMethod else { return nil }
            return intent.transfers.lazy.compactMap { objection(toToken: $0, in: intent) }.first
        }
    }

    /// A transfer that does not name its token may be of the rule's token.
    func excludes(_ use: WalletUse, by caller: String) -> Bool {
        guard let address, let intent = use.intent else { return false }
        guard intent.kind == .transaction, !kind.transactions.isCall else {
            return objection(to: use, by: caller) != nil
        }
        return intent.transfers.filter { !$0.isFee }.compactMap(\.money.asset.contract).contains { $0 != address }
    }

    private func objection(to contracts: [Address]) -> Wording? {
        guard let address, let other = contracts.first(where: { $0 != address }) else { return nil }
        return "\(TheRule.opening) only permits the contract \(address). This request uses \(other)"
    }

    private func objection(toToken transfer: Transfer, in intent: Intent) -> Wording? {
        guard case .token(let contract, _) = transfer.money.asset else { return nil }
        if contract == nil, intent.network.family.hasCoinObjects, !kind.permitsUnread {
            let way = """
                Pay with 0x2::coin::send_funds, which specifies the type, or have members approve it under a rule that \
                has "unread" in "allows"
                """
            return """
                The limits of \(TheRule.inline) can't be enforced for the coin object in \
                \(transfer.place ?? "this request"), because its type isn't specified. \(way)
                """
        }
        let movesTokens = kind.transactions.canMoveTokens
        if movesTokens, address == nil || contract == address { return nil }
        let advice = movesTokens ? intent.advice(for: transfer) : ""
        return """
            \(TheRule.opening) doesn't permit this token. The amount in \(transfer.place ?? "this request") is \
            \(transfer.money)\(advice)
            """
    }

    func lines(in names: RuleNames) -> [RuleLine] {
        if let address { return [RuleLine(.contract, names.text(address))] }
        guard kind.subjects.contains(.sign(.transaction)) else { return [] }
        switch kind.transactions {
        case .coins: return []
        case .tokens, .coinsAndTokens: return [RuleLine(.contract, symbol.map { "\($0) only" } ?? "ANY token")]
        case .tokenMethod, .method, .anyCall: return [RuleLine(.contract, "ANY")]
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ABI
import Intent
package import Networks

/// What the transactions of a rule may do. Under a rule for a Safe, it also tells the call that the Safe may make.
package enum TransactionKind: Equatable, Sendable {
    /// Pay coins, and call nothing.
    case coins
    /// Pay the tokens that `contract` or `max_amount` names, on a chain where tokens need no call.
    case tokens
    /// Pay coins and any token on such a chain, because the rule limits neither.
    case coinsAndTokens
    /// Call one of the three methods of ERC-20, whose receiver and amount the enclave knows.
    case tokenMethod(MethodSignature)
    /// Call a method of which the enclave knows only what `arguments` tells.
    case method(MethodSignature)
    /// Send any call data, or none.
    case anyCall

    /// The one method that may be called; nil if the rule names no single one.
    package var signature: MethodSignature? {
        switch self {
        case .tokenMethod(let signature), .method(let signature): signature
        case .coins, .tokens, .coinsAndTokens, .anyCall: nil
        }
    }

    package var isCall: Bool {
        switch self {
        case .tokenMethod, .method, .anyCall: true
        case .coins, .tokens, .coinsAndTokens: false
        }
    }

    /// Whether the rule says that it is for tokens.
    package var isForTokens: Bool {
        switch self {
        case .tokens, .tokenMethod: true
        case .coins, .coinsAndTokens, .method, .anyCall: false
        }
    }

    /// Whether the enclave knows who gets what, without help from the rule.
    package var isPayment: Bool {
        switch self {
        case .coins, .tokens, .coinsAndTokens, .tokenMethod: true
        case .method, .anyCall: false
        }
    }

    /// Any call can.
    package var canMoveTokens: Bool { self != .coins }
}

/// What a rule judges of typed data.
package enum TypedDataKind: Sendable {
    case notAllowed
    /// Nothing of its content. That even permits a Safe's delegate call.
    case anyContent
    /// Its domain, its fields, or that it hands over an account; not what it pays.
    case withoutLimits
    /// What it does with the token that verifies it, as with `Permit`.
    case ofToken
    /// What it does with the tokens that its fields name, as with Permit2.
    case namingTokens
    /// What a Safe pays, in coins or by the methods of ERC-20.
    case safePayments
    /// The call that a Safe makes. `to` then names the called contracts, and not who is paid.
    case safeCalls

    /// Whether the rule judges what the typed data does, so that it must be read to match.
    package var hasLimits: Bool {
        switch self {
        case .ofToken, .namingTokens, .safePayments, .safeCalls: true
        case .notAllowed, .anyContent, .withoutLimits: false
        }
    }

    /// Whether `method`, `to` and the limits are those of the call that a Safe makes.
    package var judgesCallOfSafe: Bool { self == .safePayments || self == .safeCalls }
}

/// What a rule is for. ``WrittenRule`` resolves it once, from the fields that the rule has.
package final class RuleKind: Sendable {
    /// With `unread`, it always has transactions too.
    package let allowed: Set<OperationKind>
    /// What is signed or exported under the rule.
    package let subjects: Set<OperationKind>
    /// The one subject that may hand over an account; nil without `delegate`.
    package let handOver: OperationKind?
    /// nil for a rule that allows only exports.
    package let network: Network?
    package let transactions: TransactionKind
    package let typedData: TypedDataKind
    /// nil unless it allows typed data.
    package let primaryType: String?
    /// How many people must approve each operation.
    package let approvals: Int
    /// What counts its signatures; empty if nothing does.
    package let budgets: [Budget]

    init(
        allowed: Set<OperationKind>, network: Network?, transactions: TransactionKind, typedData: TypedDataKind,
        primaryType: String?, approvals: Int, budgets: [Budget]
    ) {
        self.allowed = allowed.contains(.unread) ? allowed.union([.sign(.transaction)]) : allowed
        handOver = allowed.contains(.delegate) ? Self.handOver(on: network, isTyped: primaryType != nil) : nil
        subjects = self.allowed.subtracting([.delegate, .unread]).union([handOver].compactMap(\.self))
        self.network = network
        self.transactions = transactions
        self.typedData = typedData
        self.primaryType = primaryType
        self.approvals = approvals
        self.budgets = budgets
    }

    private static func handOver(on network: Network?, isTyped: Bool) -> OperationKind {
        if isTyped { return .sign(.typedData) }
        guard let network, !network.signs.contains(.authorization) else { return .sign(.authorization) }
        return .sign(.transaction)
    }

    /// Whether approvers alone decide, so that limits and names may be left out. Beside budgets, approvals loosen
    /// nothing: the budgets must hold even if the approvers are deceived.
    package var reliesOnApprovers: Bool { approvals > 0 && budgets.isEmpty }
    /// Whether it is the members' last resort: any call, program, memo and feature.
    package var permitsUnread: Bool { allowed.contains(.unread) }
    /// Deployments count, because they pay a fee.
    package var allowsTransactions: Bool { subjects.contains(where: \.isTransaction) }
    package var allowsTypedData: Bool { subjects.contains(.sign(.typedData)) }
    /// With or without limits.
    package var isForSafe: Bool { primaryType == TypedMessage.safeType }

    /// Whether the rule's `contract` is the token that a subject moves. If not, only a symbol can name that token.
    package func isContractTheToken(of subject: OperationKind) -> Bool {
        switch subject {
        case .sign(.transaction), .deploy: transactions.isPayment && transactions.canMoveTokens
        case .sign(.typedData): typedData == .ofToken
        case .sign(.message), .sign(.digest), .sign(.authorization), .delegate, .unread, .export: false
        }
    }
}

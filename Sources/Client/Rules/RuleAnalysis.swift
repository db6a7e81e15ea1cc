// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
package import Rules

// How rules stand to each other. The enclave only takes the first that matches, and needs none of this.

extension Rule {
    /// Whether it names any wallet.
    package var hasWallets: Bool { !wallets.seedTypes.isEmpty || !wallets.identifiers.isEmpty }

    /// Whether this rule matches all that another one does. If in doubt, it does not.
    package func covers(_ other: Rule) -> Bool {
        guard callers.isSuperset(of: other.callers), wallets.seedTypes.isSuperset(of: other.wallets.seedTypes),
            wallets.identifiers.isSuperset(of: other.wallets.identifiers), scope.kinds.isSuperset(of: other.scope.kinds)
        else { return false }
        return other.scope.kinds.allSatisfy { kind in
            guard case .sign(let signing) = kind else { return recipients.isSuperset(of: other.recipients) }
            guard hasSameSubject(as: other, signing) else { return false }
            switch signing {
            case .message, .digest: return true
            case .typedData: return other.scope.hasLimits || !scope.hasLimits && chainIDs.covers(other.chainIDs)
            case .transaction: return coversTransactions(of: other)
            }
        }
    }

    private func coversTransactions(of other: Rule) -> Bool {
        let expires = scope.network?.family.tokens == .byInstruction
        guard !expires || approvals == 0 || other.approvals > 0 else { return false }
        guard chainIDs.covers(other.chainIDs), receivers.covers(other.receivers), coinLimit.covers(other.coinLimit),
            feeLimit.covers(other.feeLimit)
        else { return false }
        guard other.scope.movesTokens else { return true }
        return scope.movesTokens && tokenLimit.covers(other.tokenLimit)
            && (contract == nil || contract == other.contract)
    }

    /// Whether an operation that moves something can match both rules.
    package func overlaps(_ other: Rule) -> Bool {
        let sharesWallets =
            !wallets.seedTypes.isDisjoint(with: other.wallets.seedTypes)
            || !wallets.identifiers.isDisjoint(with: other.wallets.identifiers)
        guard sharesWallets, !callers.isDisjoint(with: other.callers) else { return false }
        return scope.kinds.intersection(other.scope.kinds).contains { kind in
            guard case .sign(let signing) = kind else { return !recipients.isDisjoint(with: other.recipients) }
            guard hasSameSubject(as: other, signing) else { return false }
            switch signing {
            case .message, .digest: return true
            case .typedData: return !scope.hasLimits && !other.scope.hasLimits && chainIDs.meets(other.chainIDs)
            case .transaction: return overlapsTransactions(of: other)
            }
        }
    }

    private func overlapsTransactions(of other: Rule) -> Bool {
        guard chainIDs.meets(other.chainIDs), receivers.meets(other.receivers) else { return false }
        let sharesToken = contract == nil || other.contract == nil || contract == other.contract
        let sharesCoins = coinLimit != .zero && other.coinLimit != .zero
        return sharesCoins || scope.movesTokens && other.scope.movesTokens && sharesToken
    }

    private func hasSameSubject(as other: Rule, _ kind: SigningKind) -> Bool {
        guard scope.network == other.scope.network else { return false }
        return switch kind {
        case .typedData: primaryType == other.primaryType && contract == other.contract
        case .transaction: method == other.method && (method == nil || contract == other.contract)
        case .message, .digest: true
        }
    }

    /// What its author may not expect; each completes "The rule …".
    package var warnings: [String] {
        var warnings: [String] = []
        let allowsTypedData = scope.kinds.contains(.sign(.typedData))
        if allowsTypedData, scope.hasLimits {
            warnings.append(
                "has limits, so it matches no typed_data. Give typed_data a rule of its own, with approvals")
        }
        guard approvals == 0 else { return warnings }
        if allowsTypedData, !scope.hasLimits {
            warnings.append("allows typed_data without approvals. A permit can give away all tokens")
        }
        if scope.kinds.contains(.sign(.digest)) {
            warnings.append("allows a digest without approvals. A digest can stand for any payment")
        }
        if scope.kinds.contains(.sign(.message)) {
            warnings.append("allows a message without approvals. A message can move a smart account's money")
        }
        return warnings
    }
}

extension Rule {
    /// Every rule has every condition.
    private func condition<Kind: Condition>(_: Kind.Type) -> Kind {
        for case let condition as Kind in conditions { return condition }
        preconditionFailure("a condition is not in the list of conditions")
    }

    fileprivate var callers: Set<String> { condition(Callers.self).names }
    fileprivate var wallets: NamedWallets { condition(NamedWallets.self) }
    fileprivate var recipients: Set<[UInt8]> { condition(Recipients.self).keys }
    fileprivate var chainIDs: Set<Amount>? { condition(ChainIDs.self).identifiers }
    fileprivate var primaryType: String? { condition(PrimaryType.self).type }
    fileprivate var method: TokenMethod? { condition(Method.self).method }
    fileprivate var contract: Address? { condition(TargetContract.self).address }
    fileprivate var receivers: Set<Address>? { condition(Receivers.self).addresses }
    fileprivate var coinLimit: Amount? { condition(CoinLimit.self).limit }
    fileprivate var tokenLimit: Amount? { condition(TokenLimit.self).limit }
    fileprivate var feeLimit: Amount? { condition(FeeLimit.self).limit }
}

/// A list that is nil permits everything.
extension Optional where Wrapped: SetAlgebra {
    fileprivate func covers(_ other: Self) -> Bool {
        guard let self else { return true }
        guard let other else { return false }
        return other.isSubset(of: self)
    }

    fileprivate func meets(_ other: Self) -> Bool {
        guard let self, let other else { return true }
        return !self.isDisjoint(with: other)
    }
}

/// A limit that is nil permits every amount.
extension Amount? {
    fileprivate func covers(_ other: Amount?) -> Bool {
        guard let self else { return true }
        guard let other else { return false }
        return other <= self
    }
}

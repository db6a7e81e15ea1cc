// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Wallets

/// What can keep a rule from deciding, in the order in which it is checked.
package enum Condition: String, CaseIterable, Sendable {
    case callers
    case wallet = "seed_types or wallets"
    case allows, recipients, chain
    case chainIDs = "chain_ids"
    case primaryType = "primary_type"
    case limits = "its limits cannot be applied to typed data"
    case readable = "it cannot read the call data, an instruction or a lookup table"
    case method, contract, to
    case maxValue = "max_value"
    case maxAmount = "max_amount"
    case maxFee = "max_fee"
    case durableNonce = "approvals need a durable nonce"
}

/// One permission. A condition that is nil holds for everything.
package struct Rule: Sendable {
    enum Kind: String, CaseIterable {
        case transaction, message
        case typedData = "typed_data"
        case digest, export
    }

    package let name: String
    /// How many members must approve each operation.
    package var approvals = 0
    var callers: Set<String> = []
    /// In UTF-8: texts that Swift finds equal can give different wallets.
    var seedTypes: Set<[UInt8]> = []
    var wallets: Set<[UInt8]> = []
    var allows: Set<Kind> = [.transaction]
    var recipients: Set<[UInt8]>?
    var chain: Chain?
    var chainIDs: Set<Amount>?
    var primaryType: String?
    var method: TokenCall.Method?
    var contract: [UInt8]?
    var to: Set<[UInt8]>?
    var maxValue: Amount?
    var maxAmount: Amount?
    var maxFee: Amount?
    /// The conditions for people.
    var words: [Statement] = []

    private var isForTokens: Bool { method != nil || chain == .solana && (contract != nil || maxAmount != nil) }
    /// Whether it limits who is paid, or how much.
    var hasLimits: Bool { to != nil || maxValue != nil || maxAmount != nil || maxFee != nil }
    /// A rule for tokens moves no coins, unless it says so.
    var valueLimit: Amount? { maxValue ?? (isForTokens ? .zero : nil) }
    /// On Solana, a rule that limits only coins moves no tokens.
    var movesTokens: Bool { isForTokens || chain == .solana && maxValue == nil }

    /// The first condition that fails.
    func obstacle(to effect: borrowing Effect, by caller: String) -> Condition? {
        guard callers.has(caller) else { return .callers }
        guard effect.seedType.map(seedTypes.has) ?? wallets.has(effect.walletID ?? []) else { return .wallet }
        guard allows.has(effect.kind) else { return .allows }
        guard effect.kind != .export else { return recipients.admits(effect.recipient) ? nil : .recipients }
        guard chain == effect.chain else { return .chain }
        guard effect.kind == .transaction || effect.kind == .typedData else { return nil }
        guard chainIDs.admits(effect.chainID) else { return .chainIDs }
        let isContract = effect.contracts.allSatisfy { $0 == contract ?? $0 }
        guard effect.kind == .transaction else {
            guard primaryType == effect.primaryType else { return .primaryType }
            guard isContract else { return .contract }
            // A permit can give away everything, and the enclave does not see to whom or how much.
            return hasLimits ? .limits : nil
        }
        guard effect.isReadable else { return .readable }
        guard method == effect.method else { return .method }
        guard isContract, movesTokens || effect.contracts.isEmpty else { return .contract }
        if let to {
            guard effect.payees.allSatisfy(to.has), effect.tokenPayments.allSatisfy({ $0.pays(oneOf: to) }) else {
                return .to
            }
        }
        guard valueLimit.admits(effect.value) else { return .maxValue }
        guard maxAmount.admits(effect.tokens) else { return .maxAmount }
        guard maxFee.admits(effect.fee) else { return .maxFee }
        return approvals == 0 || effect.canWait ? nil : .durableNonce
    }
}

// MARK: Rules among each other

extension Rule {
    /// Whether it names any wallet.
    package var hasWallets: Bool { !seedTypes.isEmpty || !wallets.isEmpty }

    /// Whether this rule matches all that another one does.
    package func covers(_ other: Rule) -> Bool {
        guard callers.isSuperset(of: other.callers), seedTypes.isSuperset(of: other.seedTypes),
            wallets.isSuperset(of: other.wallets), allows.isSuperset(of: other.allows)
        else { return false }
        return other.allows.allSatisfy { kind in
            guard kind != .export else { return recipients.covers(other.recipients) }
            guard hasSameSubject(as: other, kind) else { return false }
            guard kind == .transaction else { return kind != .typedData || coversTypedData(of: other) }
            let tokens =
                !other.movesTokens
                || movesTokens && maxAmount.admits(other.maxAmount) && contract ?? other.contract == other.contract
            return tokens && chainIDs.covers(other.chainIDs) && to.covers(other.to)
                && valueLimit.admits(other.valueLimit)
                && maxFee.admits(other.maxFee) && (chain != .solana || approvals == 0 || other.approvals > 0)
        }
    }

    /// Whether an operation that moves something can match both rules.
    package func overlaps(_ other: Rule) -> Bool {
        guard !callers.isDisjoint(with: other.callers),
            !seedTypes.isDisjoint(with: other.seedTypes) || !wallets.isDisjoint(with: other.wallets)
        else { return false }
        return allows.intersection(other.allows).contains { kind in
            guard kind != .export else { return recipients.meets(other.recipients) }
            guard hasSameSubject(as: other, kind) else { return false }
            guard kind == .transaction else { return kind != .typedData || overlapsTypedData(of: other) }
            let tokens = movesTokens && other.movesTokens && contract ?? other.contract == other.contract ?? contract
            return chainIDs.meets(other.chainIDs) && to.meets(other.to)
                && (tokens || valueLimit != .zero && other.valueLimit != .zero)
        }
    }

    private func coversTypedData(of other: Rule) -> Bool {
        other.hasLimits || !hasLimits && chainIDs.covers(other.chainIDs)
    }

    private func overlapsTypedData(of other: Rule) -> Bool {
        !hasLimits && !other.hasLimits && chainIDs.meets(other.chainIDs)
    }

    /// What its author may not expect; each completes "The rule …".
    package var warnings: [String] {
        var warnings: [String] = []
        if allows.contains(.typedData), hasLimits {
            warnings.append(
                "has limits, so it matches no typed_data. Give typed_data a rule of its own, with approvals")
        }
        guard approvals == 0 else { return warnings }
        if allows.contains(.typedData), !hasLimits {
            warnings.append("allows typed_data without approvals. A permit can give away all tokens")
        }
        if allows.contains(.digest) {
            warnings.append("allows a digest without approvals. A digest can stand for any payment")
        }
        if allows.contains(.message) {
            warnings.append("allows a message without approvals. A message can move a smart account's money")
        }
        return warnings
    }

    private func hasSameSubject(as other: Rule, _ kind: Kind) -> Bool {
        guard chain == other.chain else { return false }
        return switch kind {
        case .typedData: primaryType == other.primaryType && contract == other.contract
        case .transaction: method == other.method && (method == nil || contract == other.contract)
        case .message, .digest, .export: true
        }
    }
}

extension Set {
    /// Most sets of a rule have one element, and comparing it is faster than hashing.
    fileprivate func has(_ element: Element) -> Bool { count == 1 ? first == element : contains(element) }
}

extension Optional where Wrapped: SetAlgebra {
    fileprivate func admits<Element>(_ element: Element?) -> Bool where Wrapped == Set<Element> {
        map { element.map($0.has) ?? false } ?? true
    }
    fileprivate func covers(_ other: Self) -> Bool { map { other?.isSubset(of: $0) ?? false } ?? true }
    fileprivate func meets(_ other: Self) -> Bool { flatMap { other?.isDisjoint(with: $0) } != true }
}

extension Amount? {
    /// Whether an amount, or another limit, is within this limit.
    fileprivate func admits(_ other: Amount?) -> Bool { map { limit in other.map { $0 <= limit } ?? false } ?? true }
}

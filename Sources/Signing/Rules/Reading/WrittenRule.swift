// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Contract
import Intent
import Networks
import Protocol

extension TransactionKind {
    /// What a rule with this `method` is for.
    fileprivate init(method node: JSONNode) throws {
        let text = try node.string()
        guard text != "*" else {
            self = .anyCall
            return
        }
        do {
            let signature = try MethodSignature(text)
            self = TokenMethod(rawValue: signature.canonical) == nil ? .method(signature) : .tokenMethod(signature)
        } catch {
            throw node.refusal(
                .badRules, error.words,
                hint: #"use a method signature such as transfer(address to,uint256 amount), or "*""#)
        }
    }
}

/// A rule while it is read. Only here does it matter which fields a rule has: its ``RuleKind`` and its conditions say
/// what they mean.
struct WrittenRule {
    let object: JSONBody
    let names: RuleNames
    /// What the field `method` is for, also on a chain where it does not apply; nil without it.
    let method: TransactionKind?
    /// Whether ``method`` is a token's `transfer` only because the rule names a token.
    let impliesTransfer: Bool
    /// Whether `also` has `batches`.
    let namesBatches: Bool
    let kind: RuleKind

    init(_ object: JSONBody, vocabulary: Vocabulary) throws {
        let allowed = try Allowed.kinds(object[.allows])
        let approvals = try object["approvals"]?.number(in: 1...Limits.members) ?? 0
        let network = try object[.chain].map(NetworkName().read)
        let chainIDs = try object[.chainIDs]?.set { try ChainID($0, on: network) }
        let permitsAnyCall = allowed.contains(.unread) && network?.family.tokens == .byMethod
        var method = try object[.method].map(TransactionKind.init(method:)) ?? (permitsAnyCall ? .anyCall : nil)
        impliesTransfer = method == nil && network?.family.impliesTransfer == true && Self.namesOnlyToken(object)
        if impliesTransfer { method = .tokenMethod(try MethodSignature(TokenMethod.transfer.rawValue)) }
        let primaryType = try object[.primaryType]?.string()
        let budgets = try object[.budgets].map(vocabulary.budgets(namedBy:)) ?? []
        self.object = object
        self.method = method
        namesBatches = Features.namesBatches(in: object[.features])
        let hasOtherPrefixes = network?.family.admitsOtherPrefixes(onAnyOf: chainIDs) == true
        names = RuleNames(
            vocabulary: vocabulary, network: network, chainIDs: chainIDs,
            reachesOtherChains: hasOtherPrefixes || object.has(.channels))
        kind = RuleKind(
            allowed: allowed, network: network,
            transactions: Self.transactions(object, on: network, allowed: allowed, calling: method),
            typedData: Self.typedData(object, named: primaryType, allowed: allowed, calling: method),
            primaryType: primaryType, approvals: approvals, budgets: budgets)
    }

    private static func namesOnlyToken(_ object: JSONBody) -> Bool {
        (object.has(.contract) || object.has(.tokenLimit)) && !object.has(.arguments) && !object.has(.primaryType)
    }

    /// The contract of a rule without that field: for an implied `transfer`, the token of the symbol in `max_amount`.
    func impliedContract(by maxAmount: Quantity?) throws -> Address? {
        guard impliesTransfer else { return nil }
        guard let token = maxAmount?.entries.first?.asset.contract else {
            throw try object.required(ConditionName.tokenLimit.rawValue).refusal(
                .badRules, #"must include a token symbol, unless the rule has "contract""#)
        }
        return token
    }

    private static func transactions(
        _ object: JSONBody, on network: Network?, allowed: Set<OperationKind>, calling method: TransactionKind?
    ) -> TransactionKind {
        switch network?.family.tokens {
        case .unknown, nil: return .coins
        case .byMethod: return method ?? .coins
        case .byInstruction:
            if object.has(.contract) || object.has(.tokenLimit) { return .tokens }
            if network?.family.hasCoinObjects == true { return allowed.contains(.unread) ? .coinsAndTokens : .coins }
            return object.has(.coinLimit) || object.has(.budgets) ? .coins : .coinsAndTokens
        }
    }

    private static func typedData(
        _ object: JSONBody, named type: String?, allowed: Set<OperationKind>, calling method: TransactionKind?
    ) -> TypedDataKind {
        guard let type else { return .notAllowed }
        let isForSafe = type == TypedMessage.safeType
        if isForSafe, let method { return method.isPayment && !object.has(.arguments) ? .safePayments : .safeCalls }
        if [.receivers, .coinLimit, .tokenLimit, .feeLimit, .budgets].contains(where: object.has) {
            if isForSafe { return .safePayments }
            return TypedMessage.typesOfTokens.contains(type) ? .ofToken : .namingTokens
        }
        let judgesFields = object.has(.arguments) || object.has(.domain)
        return allowed.contains(.sign(.typedData)) && !judgesFields ? .anyContent : .withoutLimits
    }

    subscript(condition: ConditionName) -> JSONNode? { object[condition] }

    func has(_ condition: ConditionName) -> Bool { object.has(condition) }

    /// nil for a rule that names no chain.
    var family: Family? { kind.network?.family }
}

extension JSONBody {
    fileprivate subscript(condition: ConditionName) -> JSONNode? { self[condition.rawValue] }

    fileprivate func has(_ condition: ConditionName) -> Bool { self[condition] != nil }
}

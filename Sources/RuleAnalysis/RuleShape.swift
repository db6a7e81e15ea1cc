// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Intent
import Networks
import Rules

/// What a rule permits, as values that can be compared and narrowed. The enclave only takes the first rule that
/// matches, and needs none of this.
struct RuleShape {
    let scope: RuleScope
    let approvalTerms: ApprovalTerms
    var callers: Set<String>
    var seedTypes: Set<[UInt8]>
    var wallets: Set<[UInt8]>
    var subjects: Set<OperationKind>
    var chainIDs: Set<ChainID>?
    var payees: Set<Payee>?
    let recipients: Set<[UInt8]>
    let contract: Address?
    let domain: [NamedValue]?
    let arguments: [ArgumentBound]
    let descriptor: String?
    var permitsMemos: Bool
    var features: Set<Feature>
    let programs: Set<Address>?
    var coinLimit: Quantity?
    var tokenLimit: Quantity?
    var feeLimit: Quantity?

    init(_ rule: Rule) {
        scope = rule.scope
        approvalTerms = rule.approvalTerms
        callers = rule.condition(Callers.self).names
        seedTypes = rule.condition(NamedWallets.self).seedTypes
        wallets = rule.condition(NamedWallets.self).identifiers
        subjects = scope.subjects
        payees = rule.condition(Receivers.self).payees
        recipients = rule.condition(Recipients.self).keys
        contract = rule.condition(TargetContract.self).address
        domain = rule.condition(Domain.self).fields
        chainIDs = scope.chainIDs ?? domain?["chainId"]?.asAmount.map { [.number($0)] }
        arguments = rule.condition(Arguments.self).bounds
        descriptor = rule.condition(Descriptor.self).wallet?.text
        permitsMemos = rule.condition(Memos.self).arePermitted
        features = rule.condition(Features.self).permitted
        programs = rule.condition(Programs.self).permitted
        coinLimit = rule.condition(CoinLimit.self).limit
        tokenLimit = rule.condition(TokenLimit.self).limit
        feeLimit = rule.condition(FeeLimit.self).limit
    }
}

// MARK: Whether one rule matches all that another one does

extension RuleShape {
    /// If in doubt, it does not.
    func covers(_ other: RuleShape) -> Bool {
        guard callers.isSuperset(of: other.callers), seedTypes.isSuperset(of: other.seedTypes),
            wallets.isSuperset(of: other.wallets)
        else { return false }
        return other.subjects.allSatisfy { subject in
            guard subjects.contains(subject), allows(subject, asMuchAs: other) else { return false }
            guard subject != .export else { return recipients.isSuperset(of: other.recipients) }
            guard scope.network == other.scope.network, chainIDs.covers(other.chainIDs) || subject.namesNoChain else {
                return false
            }
            switch subject {
            case .sign(.message), .sign(.digest), .export, .delegate, .unread: return true
            case .sign(.authorization):
                return coversReceivers(of: other) && (contract == nil || contract == other.contract)
            case .sign(.typedData): return coversTypedData(of: other)
            case .sign(.transaction): return coversTransactions(of: other)
            case .deploy: return coversCoins(of: other) && (payees == nil || other.payees != nil)
            }
        }
    }

    private var symbols: Set<String> { Set(scope.budgets.map(\.identity.symbol)) }

    var budgets: Set<Budget.Identity> { Set(scope.budgets.map(\.identity)) }

    /// Whether another rule can take over when budgets are short.
    var isFallback: Bool { scope.approvals > 0 || !scope.budgets.isEmpty }

    /// Whether a later rule never decides, because this one comes first. If in doubt, it may decide.
    func hides(_ later: RuleShape) -> Bool {
        let isPassedOver = !later.isFallback || later.scope.approvals == 0 && later.budgets.isSuperset(of: budgets)
        return (budgets.isEmpty || isPassedOver) && covers(later)
    }

    /// A subject can be allowed as such, or only with a delegation, or both.
    private func allows(_ subject: OperationKind, asMuchAs other: RuleShape) -> Bool {
        func delegates(_ shape: RuleShape) -> Bool {
            shape.scope.kinds.contains(.delegate) && shape.scope.subjectOfDelegate == subject
        }
        return (scope.kinds.contains(subject) || !other.scope.kinds.contains(subject))
            && (delegates(self) || !delegates(other))
    }

    private func coversTypedData(of other: RuleShape) -> Bool {
        guard scope.primaryType == other.scope.primaryType, contract == other.contract, domain == other.domain else {
            return false
        }
        if scope.permitsAnyTypedData { return true }
        guard !other.scope.permitsAnyTypedData, coversArguments(of: other) else { return false }
        guard scope.judgesEffectsOfTypedData else { return true }
        // Budgets say which tokens typed data may name.
        guard
            scope.budgets.isEmpty || tokenLimit != nil
                || !other.scope.budgets.isEmpty && symbols.isSuperset(of: other.symbols)
        else { return false }
        return other.scope.judgesEffectsOfTypedData && scope.method == other.scope.method
            && scope.toNamesContracts == other.scope.toNamesContracts && coversReceivers(of: other)
            && coversMemos(of: other)
            && covers(coinLimit, other.coinLimit, of: other) && coversTokens(of: other)
    }

    private func coversTransactions(of other: RuleShape) -> Bool {
        guard waitsAsLong(as: other), coversFeatures(of: other), coversCoins(of: other) else { return false }
        guard scope.permitsUnread || !other.scope.permitsUnread, programs.covers(other.programs) else { return false }
        guard
            descriptor == other.descriptor
                || descriptor == nil && scope.permitsUnread && coinLimit == nil && payees == nil
        else { return false }
        if scope.method == .any {
            guard scope.network?.family.memos == .inCallData || coversMemos(of: other) else { return false }
            return contract == nil || contract == other.contract && other.scope.method != nil
        }
        guard scope.method == other.scope.method, coversArguments(of: other), coversReceivers(of: other),
            coversMemos(of: other)
        else { return false }
        guard other.scope.movesTokens else { return true }
        return scope.movesTokens && coversTokens(of: other) && (contract == nil || contract == other.contract)
    }

    /// On Solana, most rules with approvals refuse a transaction that expires, unless its caller chooses to send
    /// `flexible`.
    private func waitsAsLong(as other: RuleShape) -> Bool {
        func refusesExpiring(_ scope: RuleScope) -> Bool {
            scope.approvals > 0 && !scope.permitsAnyProgram && !scope.permitsUnread
        }
        return scope.network?.family.corePrograms == nil || !refusesExpiring(scope) || refusesExpiring(other.scope)
    }

    /// With approvals, trust lines may be for any token.
    private func coversFeatures(of other: RuleShape) -> Bool {
        if other.features.contains(.trustLines), other.scope.approvals > 0, scope.approvals == 0 { return false }
        return features.union(scope.featuresWithoutWord).isSuperset(of: other.features)
    }

    private func coversCoins(of other: RuleShape) -> Bool {
        covers(coinLimit, other.coinLimit, of: other) && covers(feeLimit, other.feeLimit, of: other)
    }

    private func coversReceivers(of other: RuleShape) -> Bool {
        guard let payees else { return true }
        return other.payees?.allSatisfy { payees.contains($0) || payees.contains(Payee($0.address, memo: nil)) }
            ?? false
    }

    private func coversMemos(of other: RuleShape) -> Bool {
        guard !permitsMemos, scope.network?.family.memos != .inInstruction else { return true }
        if scope.network?.family.memos == .inOutput, payees == nil { return true }
        if scope.network?.family.memos == .inField {
            // A rule without receivers permits any tag.
            guard !other.permitsMemos, let theirs = other.payees else { return !other.permitsMemos && payees == nil }
            return theirs.allSatisfy { $0.memo == nil || payees?.contains($0) == true }
        }
        let demanded = Set(payees?.compactMap(\.memo) ?? [])
        return !other.permitsMemos && demanded.isSuperset(of: other.payees?.compactMap(\.memo) ?? [])
    }

    /// Typed data without approvals must also have no field beyond the entries.
    private func coversArguments(of other: RuleShape) -> Bool {
        guard !arguments.isEmpty else { return true }
        if scope.method == nil, scope.approvals == 0 {
            guard other.scope.approvals == 0, Set(arguments.map(\.path)) == Set(other.arguments.map(\.path)) else {
                return false
            }
        }
        return arguments.allSatisfy { bound in
            scope.method != nil && bound.isAny || other.arguments.contains { covers(bound, $0, of: other) }
        }
    }

    private func covers(_ bound: ArgumentBound, _ narrower: ArgumentBound, of other: RuleShape) -> Bool {
        guard bound.path == narrower.path, bound.spends == narrower.spends, bound.choices.covers(narrower.choices)
        else { return false }
        func holds(_ mine: ArgumentNumber?, _ theirs: ArgumentNumber?, _ order: (Integer, Integer) -> Bool) -> Bool {
            guard let mine, mine != theirs else { return true }
            return other.knownChains.allSatisfy { chain in
                guard let own = mine.value(on: chain), let their = theirs?.value(on: chain) else { return false }
                return order(own, their) && (chain != nil || mine.isPlain)
            }
        }
        return holds(bound.lowest, narrower.lowest, <=) && holds(bound.highest, narrower.highest, >=)
    }

    /// The chains on which the rule can match; `[nil]` if it does not name them.
    var knownChains: [ChainID?] { chainIDs?.sorted() ?? [nil] }

    private func covers(_ mine: Quantity?, _ theirs: Quantity?, of other: RuleShape) -> Bool {
        guard let mine, mine != theirs else { return true }
        guard let theirs else { return false }
        let chains =
            other.chainIDs == nil && !theirs.entries.isEmpty ? theirs.entries.map(\.asset.chainID) : other.knownChains
        return chains.allSatisfy { chain in
            guard let their = theirs.amount(on: chain) else { return true }
            guard chain != nil || mine.entries.allSatisfy({ $0.asset.chainID == nil }) else { return false }
            return mine.amount(on: chain).map { their <= $0 } ?? false
        }
    }

    private func coversTokens(of other: RuleShape) -> Bool {
        guard let tokenLimit else { return true }
        guard covers(tokenLimit, other.tokenLimit, of: other) else { return false }
        let theirs = other.tokenLimit?.entries ?? []
        let isContractTheToken =
            scope.primaryType.map(TypedMessage.typesOfTokens.contains) ?? (scope.method?.isOfToken ?? true)
        guard case .named(let mine) = tokenLimit else { return theirs.isEmpty || isContractTheToken }
        guard !theirs.isEmpty else {
            return isContractTheToken && mine.allSatisfy { $0.asset.contract == other.contract }
        }
        return theirs.allSatisfy { entry in
            mine.contains { $0.asset.contract == entry.asset.contract && $0.asset.chainID == entry.asset.chainID }
        }
    }
}

// MARK: Whether an operation can match two rules

extension RuleShape {
    /// If in doubt, it can.
    func meets(_ other: RuleShape) -> Bool { !sharedSubjects(other).isEmpty }

    private func sharedSubjects(_ other: RuleShape) -> Set<OperationKind> {
        let sharesWallets = !seedTypes.isDisjoint(with: other.seedTypes) || !wallets.isDisjoint(with: other.wallets)
        guard sharesWallets, !callers.isDisjoint(with: other.callers) else { return [] }
        return subjects.intersection(other.subjects).filter { subject in
            guard subject != .export else { return !recipients.isDisjoint(with: other.recipients) }
            guard scope.network == other.scope.network else { return false }
            guard subject.namesNoChain || chainIDs.meets(other.chainIDs) else { return false }
            if subject == .sign(.typedData) { return scope.primaryType == other.scope.primaryType }
            guard subject == .sign(.transaction), scope.method != .any, other.scope.method != .any else { return true }
            return scope.method?.signature?.selector == other.scope.method?.signature?.selector
        }
    }

    /// Whether an operation that moves something is likely to match both.
    func overlaps(_ other: RuleShape) -> Bool {
        let sharesContract = contract == nil || other.contract == nil || contract == other.contract
        return sharedSubjects(other).contains { subject in
            guard subject == .sign(.transaction) || subject == .sign(.typedData) else { return true }
            guard descriptor == other.descriptor else { return false }
            guard scope.kinds.contains(subject) == other.scope.kinds.contains(subject), payees.meets(other.payees)
            else { return false }
            guard scope.method == nil, other.scope.method == nil, subject == .sign(.transaction) else {
                return sharesContract
            }
            let sharesCoins = coinLimit != .units(.zero) && other.coinLimit != .units(.zero)
            return sharesCoins || scope.movesTokens && other.scope.movesTokens && sharesContract
        }
    }
}

extension OperationKind {
    fileprivate var namesNoChain: Bool { self == .sign(.message) || self == .sign(.digest) }
}

extension ArgumentBound {
    fileprivate var isAny: Bool { choices == nil && lowest == nil && highest == nil && spends.isEmpty }
}

extension ArgumentNumber {
    fileprivate var isPlain: Bool {
        if case .plain = self { true } else { false }
    }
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

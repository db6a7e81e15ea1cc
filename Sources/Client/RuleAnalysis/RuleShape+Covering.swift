// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Intent
import Networks
import Rules

extension RuleShape {
    /// Whether it matches all that another rule does. If in doubt, it does not.
    func covers(_ other: RuleShape) -> Bool {
        if other.cancelling != .never, !coversCancellations(of: other) { return false }
        if other.cancelling == .only { return true }
        return other.subjects.allSatisfy { subject in
            let comparison = Comparison(wide: self, narrow: other, subject: subject)
            return ConditionName.allCases.allSatisfy(comparison.holds)
        }
    }

    /// The budgets of a rule count its fee on all its chains, or it has `max_fee`. So they add no condition.
    private func coversCancellations(of other: RuleShape) -> Bool {
        guard cancelling != .never, chainsOfCancellations.covers(other.chainsOfCancellations) else { return false }
        let comparison = Comparison(wide: self, narrow: other, subject: .sign(.transaction))
        let conditions: [ConditionName] = [.callers, .wallets, .chain, .feeLimit]
        return conditions.allSatisfy(comparison.holds)
    }
}

/// Two rules, for the operations of one subject.
private struct Comparison {
    let wide: RuleShape
    let narrow: RuleShape
    let subject: OperationKind

    /// Whether a condition of the wide rule holds for all that the narrow one matches.
    ///
    /// Each answer may rely on the others.
    func holds(_ condition: ConditionName) -> Bool {
        switch condition {
        case .callers: wide.callers.isSuperset(of: narrow.callers)
        case .wallets: wide.wallets.isSuperset(of: narrow.wallets)
        case .allows: allowsSubject
        case .chain: subject == .export || wide.kind.network == narrow.kind.network
        case .recipients: subject != .export || wide.recipients.isSuperset(of: narrow.recipients)
        case .chainIDs: subject == .export || subject.namesNoChain || coversChains
        case .primaryType: !isTypedData || wide.kind.primaryType == narrow.kind.primaryType
        case .domain: !isTypedData || wide.domain == narrow.domain
        case .contract: coversContract
        case .descriptor: !isTransaction || coversDescriptor
        case .payers: !isTransaction || coversPayers
        case .delegations: coversHandOvers
        case .method: coversMethod
        case .understood: coversUnread
        case .programs: !isTransaction || wide.programs.covers(narrow.programs)
        case .features: isTypedData ? coversBatches : !subject.isTransaction || coversFeatures
        case .arguments: !isTransaction && !isTypedData || coversArguments
        case .channels: !isTransaction || wide.rule.channels.permitted.covers(narrow.rule.channels.permitted)
        case .memos: !judgesPayments || coversMemos
        case .receivers: coversReceivers
        case .coinLimit: !judgesPayments && subject != .deploy || covers(\.coinLimit)
        case .tokenLimit: !judgesPayments || coversTokens
        case .feeLimit: !subject.isTransaction || covers(\.feeLimit) && coversFeeInToken
        case .lifetimeLimit: coversLifetime
        case .budgets: coversBudgets && coversFeesOfDeployments
        case .canWait: !isTransaction || waitsAsLong
        }
    }

    /// Not a deployment.
    private var isTransaction: Bool { subject == .sign(.transaction) }
    private var isTypedData: Bool { subject == .sign(.typedData) }
    /// Whether the wide rule asks who gets what.
    private var judgesPayments: Bool { isTransaction || isTypedData && wide.kind.typedData.hasLimits }
    private var family: Family? { wide.kind.network?.family }

    // MARK: What is signed

    /// A subject can be allowed as such, or only with a hand-over.
    private var allowsSubject: Bool {
        wide.subjects.contains(subject)
            && (wide.kind.allowed.contains(subject) || !narrow.kind.allowed.contains(subject))
    }

    /// A rule for every chain leaves out those with their own addresses. If the narrow one permits them as a last
    /// resort, ``coversUnread`` decides.
    private var coversChains: Bool {
        guard wide.chainIDs.covers(narrow.chainIDs) else { return false }
        let own = wide.rule.chainIDs
        return own.identifiers != nil || own.permitsUnnamedPrefixes || !narrow.rule.chainIDs.namesOtherPrefixes
    }

    private var coversHandOvers: Bool {
        func handsOver(_ kind: RuleKind) -> Bool {
            kind.handOver == subject || isTypedData && kind.typedData == .anyContent
        }
        return handsOver(wide.kind) || !handsOver(narrow.kind)
    }

    private var coversContract: Bool {
        let isSame = wide.contract == narrow.contract
        if isTypedData { return isSame }
        if subject == .sign(.authorization) { return wide.contract == nil || isSame }
        guard isTransaction else { return true }
        if wide.kind.transactions.isCall { return wide.contract == nil || isSame && narrow.kind.transactions.isCall }
        guard narrow.kind.transactions.canMoveTokens else { return true }
        return wide.kind.transactions.canMoveTokens && (wide.contract == nil || isSame)
    }

    /// Without the descriptor, change looks like a payment.
    private var coversDescriptor: Bool {
        if wide.descriptor == narrow.descriptor { return true }
        return wide.descriptor == nil && wide.kind.permitsUnread && wide.coinLimit == .unlimited && wide.payees == nil
    }

    /// The rules do not tell the address of a key, so its own account is never known to be in a list.
    private var coversPayers: Bool {
        guard let mine = wide.payers, let theirs = narrow.payers else { return wide.payers == narrow.payers }
        return mine.isSuperset(of: theirs)
    }

    private var coversMethod: Bool {
        guard judgesPayments else { return true }
        let (own, other) = (wide.kind.transactions, narrow.kind.transactions)
        if isTransaction, own == .anyCall { return true }
        if isTypedData, wide.kind.typedData != narrow.kind.typedData { return false }
        return own == other || !own.isCall && !other.isCall
    }

    private var coversUnread: Bool {
        guard case .sign(let signed) = subject, wide.rule.understood.kinds.contains(signed) else { return true }
        return narrow.rule.understood.kinds.contains(signed)
    }

    private var coversBatches: Bool {
        wide.rule.features.permitsBatches || wide.kind.typedData == .anyContent || !narrow.rule.features.permitsBatches
    }

    private var coversFeatures: Bool {
        let trustsMore = narrow.rule.features.trustsAnyToken && !wide.rule.features.trustsAnyToken
        if narrow.features.contains(.trustLines), trustsMore { return false }
        // A rule that reads staking asks for the validator, and one that leaves it unread does not.
        if family?.corePrograms != nil, narrow.rule.leavesStakingUnread, !wide.rule.leavesStakingUnread { return false }
        return wide.features.isSuperset(of: narrow.features)
    }

    private var coversLifetime: Bool {
        guard let longest = wide.rule.lifetime.milliseconds else { return true }
        guard let other = narrow.rule.lifetime.milliseconds else { return false }
        return other <= longest
    }

    /// Only Solana's transactions expire. The caller chooses whether to send `flexible`.
    private var waitsAsLong: Bool {
        family?.corePrograms == nil || !wide.rule.canWait.refusesExpiring || narrow.rule.canWait.refusesExpiring
    }

    // MARK: Arguments

    private var coversArguments: Bool {
        switch wide.rule.arguments.subject {
        case .nothing: return true
        case .call: return wide.arguments.allSatisfy { $0.isAny || isKept($0) }
        case .message:
            let isAboutMessage = [.message, .wholeMessage].contains(narrow.rule.arguments.subject)
            return wide.arguments.isEmpty || isAboutMessage && wide.arguments.allSatisfy(isKept)
        case .wholeMessage:
            let hasSameFields = Set(wide.arguments.map(\.path)) == Set(narrow.arguments.map(\.path))
            return narrow.rule.arguments.subject == .wholeMessage && hasSameFields && wide.arguments.allSatisfy(isKept)
        }
    }

    private func isKept(_ bound: ArgumentBound) -> Bool {
        narrow.arguments.contains { narrower in
            bound.path == narrower.path && bound.spends == narrower.spends && bound.choices.covers(narrower.choices)
                && holds(bound.lowest, narrower.lowest, <=) && holds(bound.highest, narrower.highest, >=)
        }
    }

    private func holds(_ mine: ArgumentNumber?, _ theirs: ArgumentNumber?, _ order: (Integer, Integer) -> Bool) -> Bool
    {
        guard let mine, mine != theirs else { return true }
        return chains.allSatisfy { chain in
            guard let own = mine.value(on: chain), let their = theirs?.value(on: chain) else { return false }
            return order(own, their) && (chain != nil || mine.isPlain)
        }
    }

    /// The chains on which the narrow rule can match; `[nil]` if it does not name them.
    private var chains: [ChainID?] { narrow.chainIDs?.sorted() ?? [nil] }

    // MARK: Who gets what

    private var coversReceivers: Bool {
        guard let payees = wide.payees, subject != .export, !subject.namesNoChain else { return true }
        guard let theirs = narrow.payees, wide.ownPayees.isSuperset(of: narrow.ownPayees) else { return false }
        guard subject != .deploy else { return true }
        let judgesMoreCoins =
            wide.rule.receivers.role == .payeesAndPaidContracts && narrow.rule.receivers.role == .payees
        if judgesMoreCoins, narrow.coinLimit != .nothing { return false }
        return theirs.allSatisfy { payees.contains($0) || payees.contains(Payee($0.address, memo: nil)) }
    }

    private var coversMemos: Bool {
        if wide.permitsMemos { return true }
        switch family?.memos {
        case .inInstruction: return true
        case .inOutput where wide.payees == nil: return true
        case .inCallData where wide.kind.transactions == .anyCall: return true
        case .inField:
            guard !narrow.permitsMemos else { return false }
            // A rule without receivers permits any tag.
            guard let theirs = narrow.payees else { return wide.payees == nil }
            return theirs.allSatisfy { $0.memo == nil || wide.payees?.contains($0) == true }
        case .inOutput, .inCallData, .nowhere, nil:
            let demanded = Set(wide.payees?.compactMap(\.memo) ?? [])
            return !narrow.permitsMemos && demanded.isSuperset(of: narrow.payees?.compactMap(\.memo) ?? [])
        }
    }

    private func covers(_ limit: KeyPath<RuleShape, Limit>) -> Bool {
        guard let mine = wide[keyPath: limit].quantity else { return true }
        guard let theirs = narrow[keyPath: limit].quantity else { return false }
        if mine == theirs { return true }
        let chains = narrow.chainIDs == nil && !theirs.entries.isEmpty ? theirs.entries.map(\.asset.chainID) : chains
        return chains.allSatisfy { chain in
            guard let their = theirs.amount(on: chain) else { return true }
            guard chain != nil || mine.entries.allSatisfy({ $0.asset.chainID == nil }) else { return false }
            return mine.amount(on: chain).map { their <= $0 } ?? false
        }
    }

    /// Without a token in `max_fee`, only a rule without receivers pays such a fee, up to its limit for tokens.
    private var coversFeeInToken: Bool {
        guard narrow.kind.transactions.canMoveTokens else { return true }
        switch (wide.rule.fee.inToken, narrow.rule.fee.inToken) {
        case (nil, nil): return true
        case (nil, .some): return wide.rule.receivers.payees == nil
        case (.some, nil): return narrow.rule.receivers.payees != nil
        case (let mine?, let theirs?):
            return theirs.entries.allSatisfy { their in
                mine.entries.contains { $0.asset == their.asset && $0.amount >= their.amount }
            }
        }
    }

    private var coversTokens: Bool {
        if wide.tokenLimit == .unlimited || isTransaction && !narrow.kind.transactions.canMoveTokens { return true }
        guard covers(\.tokenLimit) else { return false }
        let (mine, theirs) = (wide.tokenLimit.entries.map(\.asset), narrow.tokenLimit.entries.map(\.asset))
        let isContractTheToken = wide.kind.isContractTheToken(of: subject)
        guard !mine.isEmpty else { return theirs.isEmpty || isContractTheToken }
        guard !theirs.isEmpty else { return isContractTheToken && mine.allSatisfy { $0.contract == narrow.contract } }
        return theirs.allSatisfy { asset in
            mine.contains { $0.contract == asset.contract && $0.chainID == asset.chainID }
        }
    }

    /// With budgets, the symbols of a rule's tokens can also keep its deployments on their chains.
    private var coversFeesOfDeployments: Bool {
        guard subject == .deploy, !wide.budgets.isEmpty, !wide.tokenLimit.entries.isEmpty else { return true }
        let (mine, theirs) = (
            wide.tokenLimit.entries.map(\.asset.chainID), narrow.tokenLimit.entries.map(\.asset.chainID)
        )
        return Set(mine) == Set(theirs) && wide.budgets.isSubset(of: narrow.budgets)
    }

    /// A rule loads only if its budgets count all that its other conditions name, on the chains that it names.
    private var coversBudgets: Bool {
        let counted = Set(wide.kind.budgets.flatMap(\.assets).filter { $0.network == wide.kind.network?.name })
        guard !wide.kind.budgets.isEmpty else { return true }
        let theirs = narrow.kind.budgets.flatMap(\.assets).filter { $0.network == narrow.kind.network?.name }
        if !theirs.isEmpty, counted.isSuperset(of: theirs) { return true }
        // Unless typed data is for one token, the budgets say which.
        if isTypedData { return wide.kind.isContractTheToken(of: subject) || !wide.tokenLimit.entries.isEmpty }
        guard family?.hasManyCoins == false else { return true }
        // On Cosmos, a rule needs no chain ids, and an asset may be listed for only some chains.
        return counted.allSatisfy { asset in
            asset.chainID == nil
                || chains.allSatisfy { chain in
                    chain != nil && counted.contains { $0.contract == asset.contract && $0.chainID == chain }
                }
        }
    }
}

extension ArgumentBound {
    fileprivate var isAny: Bool { choices == nil && lowest == nil && highest == nil && spends.isEmpty }
}

extension ArgumentNumber {
    fileprivate var isPlain: Bool {
        if case .plain = self { true } else { false }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Intent
import Networks
package import Rules

/// The names of two rules that are for the same requests, of which the later one requires less.
package struct WeakerPair: Hashable, Sendable {
    package let earlier: String
    package let later: String
}

extension SigningRules {
    /// In the order of their later rules.
    package var weakerPairs: [WeakerPair] {
        let shapes = rules.map(RuleShape.init)
        return shapes.enumerated().flatMap { place, later in
            shapes[..<place].filter(later.undercuts).map { WeakerPair(earlier: $0.rule.name, later: later.rule.name) }
        }
    }
}

extension RuleShape {
    /// Whether it requires less than an earlier rule, and is likely to match a request that the earlier one is meant
    /// for. Requests that only pay a fee don't count.
    func undercuts(_ earlier: RuleShape) -> Bool {
        guard !rule.demandsAsMuch(as: earlier.rule) else { return false }
        return sharedSubjects(earlier, whateverIsCalled: true).contains(
            where: OrderedPair(earlier: earlier, later: self).share)
    }

    fileprivate func handsOver(_ subject: OperationKind) -> Bool {
        kind.handOver == subject || subject == .sign(.typedData) && kind.isForSafe && kind.typedData == .anyContent
    }

    fileprivate var paysCoins: Bool {
        coinLimit != .nothing && (coinLimit.entries.isEmpty || coinLimit.entries.contains { $0.amount != .zero })
    }

    /// nil for any.
    fileprivate var tokensBySymbol: Set<Address>? {
        tokenLimit.entries.isEmpty ? nil : Set(tokenLimit.entries.compactMap(\.asset.contract))
    }

    /// nil for any.
    fileprivate var contracts: Set<Address>? { (contract ?? rule.domain.verifyingContract).map { [$0] } }

    /// nil for anyone.
    fileprivate var paidAddresses: Set<Address>? { payees.map { Set($0.map(\.address)) } }
}

/// Two rules with a caller, a wallet and a chain in common.
private struct OrderedPair {
    let earlier: RuleShape
    let later: RuleShape

    func share(_ subject: OperationKind) -> Bool {
        switch subject {
        case .sign(.transaction): shareAccount && (shareHandOvers(in: subject) || shareTransactions)
        case .sign(.typedData): shareContract && (shareHandOvers(in: subject) || shareTypedData)
        case .sign(.authorization): shareContract && sharePayees
        case .sign(.message), .sign(.digest), .deploy, .delegate, .unread, .export: true
        }
    }

    private func shareHandOvers(in subject: OperationKind) -> Bool {
        earlier.handsOver(subject) && later.handsOver(subject) && sharePayees
    }

    private var shareTransactions: Bool {
        guard earlier.kind.allowed.contains(.sign(.transaction)) else { return false }
        if later.kind.permitsUnread || sharePrograms { return true }
        if shareFeatures, sharePayees { return true }
        let (first, second) = (earlier.kind.transactions, later.kind.transactions)
        switch (first.isCall, second.isCall) {
        case (true, true): return shareContract && shareMethod && sharePayees
        case (true, false): return first == .anyCall && shareCoins && earlier.contracts.meets(later.paidAddresses)
        case (false, true): return shareCoins && earlier.paidAddresses.meets(later.contracts)
        case (false, false):
            let movesTokens = first.canMoveTokens && second.canMoveTokens
            return sharePayees && (shareCoins || movesTokens && shareTokens)
        }
    }

    private var shareTypedData: Bool {
        guard earlier.kind.allowed.contains(.sign(.typedData)) else { return false }
        guard earlier.kind.isForSafe else { return sharePayees && shareTokens }
        // A batch is a delegate call.
        if later.handsOver(.sign(.typedData)) { return true }
        guard earlier.kind.typedData.judgesCallOfSafe, later.kind.typedData.judgesCallOfSafe else { return true }
        guard shareMethod else { return false }
        switch (earlier.kind.transactions, later.kind.transactions) {
        case (.method, .coins): return false
        case (.coins, .method): return shareCoins && sharePayees
        default: break
        }
        // Then only one of the two lists names who is paid.
        if earlier.kind.typedData != later.kind.typedData { return true }
        return sharePayees && (shareCoins || earlier.kind.transactions.isCall || shareSymbols)
    }

    private var shareAccount: Bool {
        let isAnyWallet = [earlier, later].contains { $0.descriptor == nil && $0.kind.permitsUnread }
        guard earlier.descriptor == later.descriptor || isAnyWallet else { return false }
        return (earlier.payers == nil) == (later.payers == nil) && earlier.payers.meets(later.payers)
    }

    /// A rule that lists no program is meant for all, because each could make its payments.
    private var sharePrograms: Bool {
        later.programs != [] && (earlier.programs == [] || earlier.programs.meets(later.programs))
    }

    private var shareMethod: Bool {
        guard let first = earlier.kind.transactions.signature, let second = later.kind.transactions.signature else {
            return true
        }
        return first.selector == second.selector
    }

    /// An address without a memo also stands for its entries with one.
    private var sharePayees: Bool {
        guard let first = earlier.payees, let second = later.payees else { return true }
        if earlier.ownPayees.meets(later.ownPayees) { return true }
        return first.contains { second.contains($0) || second.contains(Payee($0.address, memo: nil)) }
            || second.contains { first.contains(Payee($0.address, memo: nil)) }
    }

    private var shareContract: Bool { earlier.contracts.meets(later.contracts) }
    private var shareCoins: Bool { earlier.paysCoins && later.paysCoins }

    private var shareSymbols: Bool {
        earlier.tokenLimit != .nothing && later.tokenLimit != .nothing
            && earlier.tokensBySymbol.meets(later.tokensBySymbol)
    }

    private var shareTokens: Bool { shareContract && shareSymbols }

    /// Those that a transaction can use without paying anyone.
    private var shareFeatures: Bool {
        if earlier.rule.leavesStakingUnread, later.features.contains(.staking) { return true }
        return !earlier.features.intersection(later.features).isDisjoint(with: [.staking, .trustLines, .accounts])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Intent
import Networks
import Rules

/// A rule, or a part of it: what can be narrowed is a variable. The enclave only takes the first rule that matches, and
/// needs none of this.
struct RuleShape {
    let rule: Rule
    var callers: Set<String>
    var wallets: WalletSet
    var subjects: Set<OperationKind>
    var chainIDs: Set<ChainID>?
    var payees: Set<Payee>?
    /// Those that may be paid beside ``payees``.
    var ownPayees: WalletSet
    var permitsMemos: Bool
    /// Also those that need no word.
    var features: Set<Feature>
    var cancelling: Cancelling
    var coinLimit: Limit
    var tokenLimit: Limit
    var feeLimit: Limit

    init(_ rule: Rule) {
        self.rule = rule
        callers = rule.callers.names
        wallets = WalletSet(rule.wallets)
        subjects = rule.kind.subjects
        payees = rule.receivers.payees
        ownPayees = rule.receivers.ownWallets.map(WalletSet.init) ?? WalletSet()
        chainIDs = rule.chainIDs.identifiers ?? rule.domain.chainID.map { [$0] }
        permitsMemos = rule.memos.arePermitted
        features = rule.features.permitted.union(rule.features.withoutWord)
        cancelling = rule.features.permitsCancelling ? .also : .never
        coinLimit = rule.coins.limit
        tokenLimit = rule.tokens.limit
        feeLimit = rule.fee.limit
    }

    var kind: RuleKind { rule.kind }
    var contract: Address? { rule.contract.address }
    var domain: [NamedValue]? { rule.domain.fields }
    var descriptor: String? { rule.descriptor.wallet?.text }
    /// nil for the key's own account.
    var payers: Set<Address>? { rule.payers.accounts }
    var arguments: [ArgumentBound] { rule.arguments.bounds }
    /// nil for all.
    var programs: Set<Address>? { rule.programs.permitted }
    var recipients: Set<[UInt8]> { rule.recipients.keys }
    var budgets: Set<Budget.Identity> { Set(kind.budgets.map(\.identity)) }

    /// Whether a later rule never decides, because this one comes first. If in doubt, it may decide.
    ///
    /// What approvals permit without a word is not what a rule is written for, so it does not count.
    ///
    /// - Parameter earlier: the rules before this one.
    func hides(_ later: RuleShape, behind earlier: ArraySlice<RuleShape> = []) -> Bool {
        var meant = later
        meant.features = later.rule.features.permitted
        guard covers(meant) else { return false }
        switch passage(to: later, behind: earlier) {
        case .closed, .endsSearch: return true
        case .whenShort: return later.budgets.isSuperset(of: budgets)
        case .skipped: return false
        }
    }
}

// MARK: Whether an operation can match two rules

extension RuleShape {
    /// If in doubt, it can.
    func meets(_ other: RuleShape) -> Bool {
        // A cancellation is not judged by the method.
        !sharedSubjects(other, whateverIsCalled: cancelling != .never || other.cancelling != .never).isEmpty
    }

    /// The same, whichever methods the two rules name.
    func meetsWhateverIsCalled(_ other: RuleShape) -> Bool { !sharedSubjects(other, whateverIsCalled: true).isEmpty }

    func sharedSubjects(_ other: RuleShape, whateverIsCalled: Bool = false) -> Set<OperationKind> {
        guard wallets.meets(other.wallets), !callers.isDisjoint(with: other.callers) else { return [] }
        return subjects.intersection(other.subjects).filter { subject in
            guard subject != .export else { return !recipients.isDisjoint(with: other.recipients) }
            guard kind.network == other.kind.network else { return false }
            guard subject.namesNoChain || chainIDs.meets(other.chainIDs) else { return false }
            if subject == .sign(.typedData) { return kind.primaryType == other.kind.primaryType }
            let calls = [kind.transactions, other.kind.transactions]
            guard subject == .sign(.transaction), !calls.contains(.anyCall), !whateverIsCalled else { return true }
            // A hand-over is not judged by the method.
            if kind.handOver == subject, other.kind.handOver == subject { return true }
            return calls[0].signature?.selector == calls[1].signature?.selector
        }
    }

    /// Whether an operation that moves something is likely to match both.
    func overlaps(_ other: RuleShape) -> Bool {
        let sharesContract = contract == nil || other.contract == nil || contract == other.contract
        let transactions = [kind.transactions, other.kind.transactions]
        return sharedSubjects(other).contains { subject in
            guard subject == .sign(.transaction) || subject == .sign(.typedData) else { return true }
            guard descriptor == other.descriptor else { return false }
            guard (payers == nil) == (other.payers == nil), payers.meets(other.payers) else { return false }
            guard kind.allowed.contains(subject) == other.kind.allowed.contains(subject) else { return false }
            guard payees.meets(other.payees) || ownPayees.meets(other.ownPayees) else { return false }
            guard subject == .sign(.transaction), !transactions.contains(where: \.isCall) else { return sharesContract }
            let sharesCoins = coinLimit != .nothing && other.coinLimit != .nothing
            return sharesCoins || transactions.allSatisfy(\.canMoveTokens) && sharesContract
        }
    }
}

/// A list that is nil permits everything.
extension Optional where Wrapped: SetAlgebra {
    func covers(_ other: Self) -> Bool {
        guard let self else { return true }
        guard let other else { return false }
        return other.isSubset(of: self)
    }

    func meets(_ other: Self) -> Bool {
        guard let self, let other else { return true }
        return !self.isDisjoint(with: other)
    }
}

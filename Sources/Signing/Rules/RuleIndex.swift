// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks

/// Finds the rules that can match an operation, so that a signature costs the same under many rules as under few.
///
/// It permits nothing: each candidate is then judged by all its conditions. It must never leave out a rule that
/// matches, because a later one would decide instead. So it leaves a rule out only if the rule states the values that
/// it permits for a fact, and the operation's value is known and not among them. Nor may it leave out a rule that
/// is meant for the operation, because that one can bar a later rule.
struct RuleIndex: Sendable {
    /// One bit for each rule.
    private typealias Places = SIMD8<UInt64>

    /// The rules in a document.
    static let mostRules = 64 * Places.scalarCount

    /// What the rules demand of one fact.
    private struct Column<Value: Hashable & Sendable>: Sendable {
        /// The rules that list no values.
        private var open = Places.zero
        private var listing: [Value: Places] = [:]

        /// - Parameter values: the only ones with which a rule can match; nil for any.
        init(_ rules: [Rule], _ values: (Rule) -> Set<Value>?) {
            for (place, rule) in rules.enumerated() {
                let bit = RuleIndex.only(place)
                guard let values = values(rule) else {
                    open |= bit
                    continue
                }
                for value in values { listing[value, default: .zero] |= bit }
            }
        }

        /// - Parameter value: nil if it is unknown, which leaves out no rule.
        func rules(for value: Value?) -> Places {
            guard let value else { return ~Places.zero }
            return open | (listing[value] ?? .zero)
        }
    }

    /// The most coins that the rules permit in a transaction, on any chain.
    private struct Ceilings: Sendable {
        /// The rules without a ceiling.
        private var open = Places.zero
        /// The highest first, each with all rules that permit at least as much.
        private var steps: [(ceiling: Amount, rules: Places)] = []

        init(_ rules: [Rule]) {
            var ceilings: [(amount: Amount, place: Int)] = []
            for (place, rule) in rules.enumerated() {
                if let amount = rule.coinCeiling { ceilings.append((amount, place)) } else { open |= only(place) }
            }
            for (amount, place) in ceilings.sorted(by: { $0.amount > $1.amount }) {
                steps.append((amount, (steps.last?.rules ?? open) | only(place)))
            }
        }

        /// A binary search for the lowest ceiling that is high enough.
        func rules(for coins: Amount) -> Places {
            var unknown = steps.indices
            while !unknown.isEmpty {
                let middle = unknown.lowerBound + unknown.count / 2
                unknown = coins <= steps[middle].ceiling ? middle + 1..<unknown.upperBound : unknown.lowerBound..<middle
            }
            return steps[..<unknown.lowerBound].last?.rules ?? open
        }
    }

    private static func only(_ place: Int) -> Places {
        var places = Places.zero
        places[place / 64] = 1 << (place % 64)
        return places
    }

    private let callers: Column<String>
    private let seedTypes: Column<[UInt8]>
    private let walletIDs: Column<[UInt8]>
    private let networks: Column<Network>
    private let chainIDs: Column<ChainID>
    private let contracts: Column<Address>
    private let receivers: Column<Address>
    private let ceilings: Ceilings

    init(_ rules: [Rule]) {
        callers = Column(rules) { $0.callers.names }
        seedTypes = Column(rules) { $0.wallets.seedTypes.union($0.wallets.origins.map { Array($0.type.utf8) }) }
        walletIDs = Column(rules) { $0.wallets.identifiers }
        networks = Column(rules) { $0.kind.network.map { [$0] } }
        chainIDs = Column(rules) { $0.chainIDs.identifiers }
        contracts = Column(rules) { rule in
            guard rule.kind.transactions.isCall else { return nil }
            return rule.contract.address.map { [$0] }
        }
        ceilings = Ceilings(rules)
        receivers = Column(rules) { rule in
            // There, `to` names contracts, or a payment can turn out to be change.
            guard rule.receivers.role != .calledContracts, rule.descriptor.wallet == nil else { return nil }
            // The addresses of own wallets are in no list.
            guard rule.receivers.ownWallets == nil else { return nil }
            return rule.receivers.payees.map { Set($0.map(\.address)) }
        }
    }

    /// The places of the rules that can match, in their order.
    func candidates(for use: WalletUse, by caller: String) -> [Int] {
        var found = callers.rules(for: caller)
        if let origin = use.origin {
            found &= seedTypes.rules(for: Array(origin.type.utf8))
        } else {
            found &= walletIDs.rules(for: use.walletID)
        }
        if let intent = use.intent {
            found &= networks.rules(for: intent.network)
            found &= chainIDs.rules(for: intent.kind == .message || intent.kind == .digest ? nil : intent.chainID)
            let isPlain = intent.onlyPaysOneAsset
            // A rule can permit a cancellation, whatever contract and receivers it names. For a batch, it can name the
            // code in place of the receivers.
            if !intent.paysNothingToItself, intent.batch == nil {
                found &= contracts.rules(for: intent.firstCalled)
                if isPlain { found &= receivers.rules(for: intent.firstPaid) }
            }
            if isPlain, intent.kind == .transaction { found &= ceilings.rules(for: intent.coins) }
        }
        var places: [Int] = []
        for word in found.indices {
            var bits = found[word]
            while bits != 0 {
                places.append(64 * word + bits.trailingZeroBitCount)
                bits &= bits - 1
            }
        }
        return places
    }
}

extension Rule {
    /// nil if it has none, or if a payment can turn out to be change.
    fileprivate var coinCeiling: Amount? {
        guard descriptor.wallet == nil, let limit = coins.limit.quantity else { return nil }
        return limit.entries.map(\.amount).max() ?? limit.amount(on: nil)
    }
}

extension Intent {
    /// A rule can be meant for only a part of any other intent. Its list and limit then say nothing about the rest.
    fileprivate var onlyPaysOneAsset: Bool {
        guard features.isEmpty else { return false }
        let asset = transfers.first { !$0.isFee }?.money.asset
        if case .token(contract: nil, _) = asset { return false }
        return actions.allSatisfy { action in
            switch action {
            case .pay(let transfer), .allow(let transfer):
                transfer.isFee || transfer.money.asset == asset && transfer.channel == nil
            case .call(let call): call.value == .zero
            case .change, .memo: true
            case .stake, .unstake, .trust, .deploy, .delegate, .unread: false
            }
        }
    }

    /// What ``TargetContract`` compares first in a transaction. Without call data, the receiver is called.
    fileprivate var firstCalled: Address? {
        guard kind == .transaction else { return nil }
        return calls.first?.contract ?? transfers.first?.receiver.address
    }

    /// An address that ``Receivers`` must list itself: not a fee's, the payer's own, an account with an owner, or one
    /// behind a proxy.
    fileprivate var firstPaid: Address? {
        let receivers = transfers.lazy.filter { !$0.isFee }.map(\.receiver)
        return receivers.first { !$0.isOwn && $0.accounts == nil && $0.proxy == nil }?.address
    }
}

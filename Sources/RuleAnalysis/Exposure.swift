// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ABI
import Chains
import Contract
package import Intent
package import Networks
package import Rules
package import TextFormats

/// The most that one request of a caller can cost in one asset, without any member.
package struct Exposure: Sendable {
    /// What can be lost.
    package enum Stake: Hashable, Sendable {
        /// With the fee.
        case coin
        /// nil for any token.
        case token(Address?)
        /// All that the wallet owns, or that a contract lets it move; says through what.
        case everything(String)
    }

    /// nil for an export.
    package let network: Network?
    /// nil for every chain of the network.
    package let chainID: ChainID?
    package let stake: Stake
    /// In the smallest unit; nil for no limit.
    package let most: Amount?
    package let rule: String
    /// A body for `rules check` that costs this much. nil if none was found; the amount is then only an upper bound.
    package let request: JSONValue?
    /// A method whose own effects the enclave does not know, and so does not count.
    package let method: String?
    /// The budgets that count it; empty if requests can be repeated without limit.
    package let budgets: [Budget]
    /// Whether the coin can be lost only as fees.
    package fileprivate(set) var isOnlyFee: Bool
}

extension SigningRules {
    /// What the stolen key of a caller can cost, for each chain and asset.
    package func exposures(of caller: String) -> [Exposure] {
        let shapes = rules.map(RuleShape.init)
        var all: [Exposure] = []
        for (index, rule) in rules.enumerated() where rule.approvals == 0 && shapes[index].callers.contains(caller) {
            let guards = shapes[..<index].filter {
                $0.scope.approvals > 0 || !$0.budgets.isEmpty && rule.budgets.isEmpty
            }
            let parts = shapes[index].parts(for: caller).flatMap(\.withinBudgets).map { whole in
                (whole, whole.singleCases.lazy.filter { part in !guards.contains { $0.covers(part) } })
            }
            for (whole, open) in parts where !open.isEmpty {
                let request = open.prefix(Self.mostTries).lazy.flatMap(SampleRequest.variants)
                    .first { isSigned($0, for: caller, like: rule) }
                for (stake, most) in whole.stakes where most != .zero {
                    all.add(
                        Exposure(
                            network: whole.subject == .export ? nil : rule.scope.network, chainID: whole.chainID,
                            stake: stake, most: most,
                            rule: rule.name, request: request, method: whole.unknownMethod,
                            budgets: whole.budgets(counting: stake), isOnlyFee: stake == .coin && whole.coins == .zero))
                }
            }
        }
        return all
    }

    private static let mostTries = 64

    private func isSigned(_ body: JSONValue, for caller: String, like rule: Rule) -> Bool {
        guard let use = try? WalletOperation(JSONNode(parsing: body.compact())).use else { return false }
        guard let first = match(use, by: caller) else { return false }
        return fallbacks(from: first, use, by: caller).contains {
            $0.rule.name == rule.name || $0.rule.approvals == 0 && $0.rule.budgets.isEmpty
        }
    }
}

extension [Exposure] {
    /// Keeps the higher of two amounts for the same asset.
    fileprivate mutating func add(_ new: Exposure) {
        let same = firstIndex {
            ($0.network, $0.chainID, $0.stake, $0.method) == (new.network, new.chainID, new.stake, new.method)
                && $0.budgets.map(\.name) == new.budgets.map(\.name)
        }
        guard let same else { return append(new) }
        let isOnlyFee = self[same].isOnlyFee && new.isOnlyFee
        if let known = self[same].most, new.most.map({ $0 > known }) ?? true { self[same] = new }
        self[same].isOnlyFee = isOnlyFee
    }
}

// MARK: A rule in parts

extension RuleShape {
    /// Of a part.
    var subject: OperationKind { subjects.first ?? .export }
    /// Of a part; nil for every chain.
    var chainID: ChainID? { chainIDs?.first }

    /// The rule for one caller, with one subject and one chain in each part.
    fileprivate func parts(for caller: String) -> [RuleShape] {
        subjects.sorted { $0.word < $1.word }.flatMap { subject in
            let chains = subject.hasChain ? chainsOfLimits(for: subject) : [nil]
            return chains.map { chain in
                var part = self
                part.callers = [caller]
                part.subjects = [subject]
                part.chainIDs = chain.map { [$0] }
                return part
            }
        }
    }

    /// A limit with a symbol holds only on the chains of that symbol.
    private func chainsOfLimits(for subject: OperationKind) -> [ChainID?] {
        var limits = subject == .sign(.typedData) ? [] : [coinLimit, feeLimit]
        if subject == .sign(.transaction), scope.method?.isOfToken == true { limits.append(tokenLimit) }
        var assets = limits.compactMap { $0?.entries.map(\.asset) }
        for bound in arguments where subject == .sign(.transaction) {
            assets.append(bound.spends)
            if case .amount(let highest) = bound.highest, !bound.path.contains(.each) {
                assets.append(highest.entries.map(\.asset))
            }
        }
        var chains = chainIDs
        for named in assets.map({ Set($0.compactMap(\.chainID)) }) where !named.isEmpty {
            chains = chains?.intersection(named) ?? named
        }
        return chains?.sorted() ?? [nil]
    }

    /// On Ethereum, only a call has room for one.
    private var canCarryMemo: Bool {
        guard scope.network?.family.memos == .inCallData else { return true }
        guard subject == .sign(.typedData) else { return scope.method != nil }
        return scope.isForSafe && (scope.method != nil || tokens != .zero)
    }

    /// A part with one wallet, and with one receiver unless a transaction can pay several. Earlier rules with approvals
    /// may each take away some of these.
    fileprivate var singleCases: some Collection<RuleShape> {
        let names =
            seedTypes.sorted { $0.lexicographicallyPrecedes($1) }.map { (types: Set([$0]), ids: Set<[UInt8]>()) }
            + wallets.sorted { $0.lexicographicallyPrecedes($1) }.map { (types: [], ids: [$0]) }
        let single = samplePayees?.filter { $0.memo == nil || canCarryMemo }.map { Optional(Set([$0])) } ?? [nil]
        let receivers = scope.network?.family.hasManyCoins == true || single.count == 1 ? single : single + [payees]
        return (0..<names.count * receivers.count).lazy.map { number in
            var part = self
            (part.seedTypes, part.wallets) = names[number / receivers.count]
            part.payees = receivers[number % receivers.count]
            return part
        }
    }
}

// MARK: What a part can cost

extension RuleShape {
    var stakes: [(Exposure.Stake, Amount?)] {
        switch subject {
        case .export: return [(.everything("the export of the phrase"), nil)]
        case .sign(.message): return [(.everything("a message, which can move a smart account's money"), nil)]
        case .sign(.digest): return [(.everything("a digest, which can stand for any payment"), nil)]
        case .sign(.authorization), .delegate: return [(.everything("a delegation"), nil)]
        case .unread: return [(.everything("what the enclave does not read"), nil)]
        case .deploy: return [(.coin, coinsWithFee)]
        case .sign(.typedData):
            guard scope.judgesEffectsOfTypedData else {
                return [(.everything("typed data, which no limit of the rule counts"), nil)]
            }
            return (scope.isForSafe ? [(.coin, coins)] : []) + tokenStakes
        case .sign(.transaction):
            guard canPayFee else { return [] }
            let unread: [(Exposure.Stake, Amount?)] =
                programs?.isEmpty == true ? [] : [(.everything("a program that the enclave does not read"), nil)]
            return [(.coin, coinsWithFee)] + (scope.movesTokens ? tokenStakes : []) + unread
        }
    }

    private var canPayFee: Bool { fee.map { $0 >= scope.network?.lowestFee ?? .zero } ?? true }

    /// nil for any amount.
    var coins: Amount? { coinLimit.map { $0.amount(on: chainID) ?? .zero } }
    var fee: Amount? { feeLimit.map { $0.amount(on: chainID) ?? .zero } }
    var tokens: Amount? { tokenLimit.map { $0.amount(on: chainID) ?? .zero } }

    private var coinsWithFee: Amount? { coins.flatMap { coins in fee.map { coins + $0 } } }

    /// The token of `max_amount` or of `contract`; nil for any.
    var token: Address? {
        let type = subject == .sign(.typedData) ? scope.primaryType : nil
        if let type, TypedMessage.typesOfTokens.contains(type) {
            return contract ?? domain?["verifyingContract"]?.asAddress
        }
        let named = Set(
            (tokenLimit?.entries ?? []).filter { $0.asset.isOn(chainID) }.map(\.asset.contract))
        guard named.isEmpty else { return named.count == 1 ? named.first ?? nil : nil }
        return type == nil ? contract : nil
    }

    fileprivate var unknownMethod: String? {
        subject == .deploy || scope.method?.isOfToken != false ? nil : scope.method?.signature?.canonical
    }

    private var tokenStakes: [(Exposure.Stake, Amount?)] {
        guard scope.method != .any else { return [(.everything("any call of a contract"), nil)] }
        guard let signature = scope.method?.signature else { return [(.token(token), tokens)] }
        guard scope.method?.isOfToken != true else {
            let amount = signature.parameters.last.flatMap { highest(at: [.field($0.name)]) }
            return [(.token(token), [tokens, amount].compactMap(\.self).min())]
        }
        var sums: [Address: Amount] = [:]
        var unbounded: Set<Address> = []
        for bound in arguments {
            guard let token = bound.spentAsset(on: chainID)?.contract else { continue }
            let most = Self.count(of: bound.path[...], in: .tuple(signature.parameters)).flatMap { count in
                highest(at: bound.path).map { $0 * count }
            }
            sums[token] = sums[token, default: .zero] + (most ?? .zero)
            if most == nil { unbounded.insert(token) }
        }
        return sums.sorted { $0.key.description < $1.key.description }.map { token, sum in
            (.token(token), unbounded.contains(token) ? tokens : min(sum, tokens ?? sum))
        }
    }

    /// The highest amount that the entries permit for an argument; nil for any.
    func highest(at path: ArgumentPath) -> Amount? {
        let limits = arguments.filter { $0.path == path }.flatMap { bound in
            let listed = bound.choices.map { $0.compactMap { $0.amount(on: chainID) }.max() ?? .zero }
            return [listed, bound.highest.map { $0.value(on: chainID)?.magnitude ?? .zero }].compactMap(\.self)
        }
        return limits.min()
    }

    /// How many values a path stands for; nil if an array on it can have any length.
    private static func count(of path: ArraySlice<ArgumentStep>, in type: ABIType) -> Amount? {
        switch (path.first, type) {
        case (.field(let name), .tuple(let fields)):
            fields.first { $0.name == name }.flatMap { count(of: path.dropFirst(), in: $0.type) }
        case (.each, .array(let element, let length)):
            length.flatMap { length in count(of: path.dropFirst(), in: element)?.times(UInt64(length)) }
        default: Amount(1)
        }
    }
}

extension ArgumentBound.Choice {
    fileprivate func amount(on chainID: ChainID?) -> Amount? {
        switch self {
        case .value(let value): value.asAmount
        case .amount(let quantity): quantity.amount(on: chainID)
        case .payer: nil
        }
    }
}

extension OperationKind {
    fileprivate var hasChain: Bool { ![.export, .sign(.message), .sign(.digest)].contains(self) }
}

extension Network {
    /// On Solana, one signature.
    var lowestFee: Amount {
        if case .solana = family { Amount(5000) } else { .zero }
    }
}

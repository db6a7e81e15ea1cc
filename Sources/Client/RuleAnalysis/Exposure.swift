// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
package import Intent
package import Networks
package import Rules
package import TextFormats

/// The most that one request of a caller can cost in one asset.
package struct Exposure: Sendable {
    /// What can be lost.
    package enum Stake: Hashable, Sendable {
        /// With the fee.
        case coin
        /// nil for any token.
        case token(Address?)
        /// All that the wallet owns, or that a contract lets it move; says through what.
        case everything(String)
        /// Only what ``Exposure/uncounted`` tells.
        case uncounted
    }

    /// What a rule permits, and no limit or budget counts.
    package enum Uncounted: Hashable, Sendable {
        /// A method whose own effects the enclave does not know.
        case method(String)
        /// Locking any amount, which stays the wallet's own.
        case staking

        /// The signature of the method, or the word of `also`.
        package var word: String {
            switch self {
            case .method(let signature): signature
            case .staking: Feature.staking.rawValue
            }
        }
    }

    /// nil for an export.
    package let network: Network?
    /// nil for every chain of the network.
    package let chainID: ChainID?
    package let stake: Stake
    /// In the smallest unit; nil for no limit.
    package let most: Amount?
    package let rule: String
    /// Those of the rule's wallets that have a name.
    package let walletNames: [String]
    /// The accounts that lose it; empty for those of the wallets' own keys.
    package let payers: [Address]
    /// A body for `rules check` that costs this much. nil if none was found; the amount is then only an upper bound.
    package let request: JSONValue?
    package let uncounted: Uncounted?
    /// The budgets that count it; empty if requests can be repeated without limit.
    package let budgets: [Budget]
    /// Whether the rule pays only the quorum's own wallets, so that only its fees leave them.
    package let staysInOwnWallets: Bool
    /// The types whose wallets the rule pays, whatever their data. A thief can choose data that no one else knows.
    package let recipientSeedTypes: [String]
    /// Whether the rule has no allowlist.
    package let paysAnyone: Bool
    /// Whether one touch of each passkey can approve many such requests.
    package let acceptsPasskeyLists: Bool
    /// Whether the coin can be lost only as fees.
    package fileprivate(set) var isOnlyFee: Bool
}

extension SigningRules {
    /// What the stolen key of a caller can cost, for each chain and asset.
    package func exposures(of caller: String) -> [Exposure] {
        exposures(of: caller, by: { $0.approvals == 0 })
    }

    /// What more it can cost a thief who also serves the console's page, and so can have any passkey approve.
    package func exposuresWithConsole(of caller: String) -> [Exposure] {
        exposures(of: caller, by: isOpenToPasskeys)
    }

    /// What more it can cost if approvers are deceived, and approve whatever they are asked to. It has no requests.
    package func exposuresWithApprovals(of caller: String) -> [Exposure] {
        exposures(of: caller, tries: 0, by: { $0.approvals > 0 })
    }

    /// Whether the passkeys of its approvers are enough for a rule.
    private func isOpenToPasskeys(_ rule: Rule) -> Bool {
        guard rule.approvals > 0, !rule.needsApprovalByKey else { return false }
        let names = rule.approvalTerms.names
        let counted = approvers.filter { names?.contains($0.name) ?? ($0.member != nil) }
        return counted.count { $0.passkey != nil } >= rule.approvals
    }

    /// - Parameters:
    ///   - tries: how many cases of each rule are searched for an example.
    ///   - isOpen: whether the thief can have a rule sign.
    private func exposures(of caller: String, tries: Int = 64, by isOpen: (Rule) -> Bool) -> [Exposure] {
        let shapes = rules.map(RuleShape.init)
        var all: [Exposure] = []
        for (index, rule) in rules.enumerated() where isOpen(rule) && shapes[index].callers.contains(caller) {
            // These keep what they match from the rule, and the thief cannot get past them.
            let guards = (0..<index).filter { place in
                let earlier = rules[place]
                let holdsBack = !earlier.budgets.isEmpty || earlier.approvals > 0 && !isOpen(earlier)
                return holdsBack && shapes[place].passage(to: shapes[index], behind: shapes[..<place]).isClosed
            }.map { shapes[$0] }
            let wholes = shapes[index].parts(for: caller) + shapes[index].cancellingParts(for: caller)
            let parts = wholes.flatMap(\.withinBudgets).map { whole in
                (whole, whole.singleCases.lazy.filter { part in !guards.contains { $0.covers(part) } })
            }
            for (whole, open) in parts where !open.isEmpty {
                // Only the enclave knows the addresses of own wallets.
                let cases = Array(open.prefix(tries)).filter { $0.payees != [] }
                let costliest = example(among: cases, for: caller, under: rule)
                for (stake, most) in whole.openStakes {
                    var request = costliest
                    // An earlier rule that protects the coins doesn't stop a thief who takes only the other assets.
                    if request == nil, stake != .coin, whole.coins != .zero {
                        request = example(among: cases.map(\.withoutCoins), for: caller, under: rule)
                    }
                    all.add(
                        Exposure(
                            network: whole.subject == .export ? nil : rule.kind.network, chainID: whole.chainID,
                            stake: stake, most: most,
                            rule: rule.name, walletNames: names.wallets.filter(rule.covers).map(\.name),
                            payers: whole.namedPayers, request: request, uncounted: whole.uncounted,
                            budgets: whole.budgets(counting: stake), staysInOwnWallets: whole.paysOnlyOwnWallets,
                            recipientSeedTypes: whole.recipientSeedTypes, paysAnyone: rule.receivers.payees == nil,
                            acceptsPasskeyLists: rule.approvalTerms.acceptsPasskeyLists,
                            isOnlyFee: stake == .coin && whole.coins == .zero))
                }
            }
        }
        return all
    }

    private func example(among cases: [RuleShape], for caller: String, under rule: Rule) -> JSONValue? {
        cases.lazy.flatMap(\.sharesOfCoins).flatMap { SampleRequest.variants($0, names: self.names) }
            .first { isSigned($0, for: caller, like: rule) }
    }

    private func isSigned(_ body: JSONValue, for caller: String, like rule: Rule) -> Bool {
        guard var use = try? WalletOperation(JSONNode(parsing: body.compact())).use else { return false }
        use.judgedAt = .now
        guard let first = match(use, by: caller) else { return false }
        return fallbacks(from: first, use, by: caller).contains {
            $0.rule.name == rule.name || $0.rule.approvals == 0 && $0.rule.budgets.isEmpty
        }
    }
}

extension [Exposure] {
    /// Such as `at most 5 ETH per 24h ("daily ETH")`; nil unless budgets count everything. The budgets of one rule all
    /// hold, and those of different rules add up.
    ///
    /// - Parameter isPlain: whether to leave out thousands separators.
    package func total(isPlain: Bool = false, quote: Quoting) -> String? {
        guard allSatisfy({ !$0.budgets.isEmpty }) else { return nil }
        let limits: [String] = map { exposure in
            exposure.budgets.map { "\(isPlain ? $0.plainWords : $0.words) (\(quote($0.name)))" }
                .joined(separator: " and ")
        }
        return "at most " + Set(limits).sorted().joined(separator: ", plus ")
    }

    /// Keeps the higher of two amounts for the same asset under one rule.
    fileprivate mutating func add(_ new: Exposure) {
        let same = firstIndex {
            ($0.network, $0.chainID, $0.stake, $0.uncounted) == (new.network, new.chainID, new.stake, new.uncounted)
                && $0.budgets.map(\.name) == new.budgets.map(\.name) && $0.payers == new.payers
                && $0.staysInOwnWallets == new.staysInOwnWallets && $0.rule == new.rule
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

    fileprivate var withoutCoins: RuleShape {
        var part = self
        part.coinLimit = Limit(.units(.zero))
        return part
    }

    /// Another program, or staking, can move money elsewhere.
    fileprivate var paysOnlyOwnWallets: Bool { payees == [] && programs?.isEmpty == true && uncounted == nil }

    fileprivate var recipientSeedTypes: [String] {
        cancelling == .only ? [] : ownPayees.seedTypes.map { String(decoding: $0, as: UTF8.self) }.sorted()
    }

    /// Of a part; empty unless it is for the transactions of the accounts in `from`.
    fileprivate var namedPayers: [Address] {
        guard subject == .sign(.transaction), let payers else { return [] }
        return payers.sorted { $0.description < $1.description }
    }

    /// The rule for one caller, with one subject and one chain in each part. They have no cancellations.
    fileprivate func parts(for caller: String) -> [RuleShape] {
        subjects.sorted { $0.word < $1.word }.flatMap { subject in
            let chains = subject == .export || subject.namesNoChain ? [nil] : chainsOfLimits(for: subject)
            return chains.map { chain in
                var part = self
                part.cancelling = .never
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
        if subject == .sign(.transaction), case .tokenMethod = kind.transactions { limits.append(tokenLimit) }
        var assets = limits.map { $0.entries.map(\.asset) }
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
        return chains?.sorted() ?? [nil] + (subject == .sign(.transaction) ? chainsWithOwnDecimals : [])
    }

    /// Where one symbol has different decimals, no amount holds for all chains.
    private var chainsWithOwnDecimals: [ChainID?] {
        let assets = (tokenLimit.entries.map(\.asset) + kind.budgets.flatMap(\.assets))
            .filter { $0.network == kind.network?.name }
        let differing = assets.filter { asset in
            assets.contains { $0.symbol == asset.symbol && $0.decimals != asset.decimals }
        }
        return Set(differing.compactMap(\.chainID)).sorted()
    }

    /// On Ethereum, only a call has room for one.
    private var canCarryMemo: Bool {
        guard kind.network?.family.memos == .inCallData else { return true }
        guard subject == .sign(.typedData) else { return kind.transactions.isCall }
        return kind.isForSafe && (kind.transactions.isCall || tokens != .zero)
    }

    /// On Ethereum, only a Safe can: it sends coins to one address, with a call that pays tokens to another.
    var canPaySeveral: Bool {
        guard kind.network?.family.hasManyCoins == true else { return true }
        return rule.receivers.role == .payeesAndPaidContracts && rule.tokens.limit == .unlimited && coins != .zero
    }

    /// A part with one wallet, and with one receiver unless a transaction can pay several. Earlier rules with approvals
    /// may each take away some of these.
    fileprivate var singleCases: some Collection<RuleShape> {
        let singles = wallets.singles
        let single = samplePayees?.filter { $0.memo == nil || canCarryMemo }.map { Optional(Set([$0])) } ?? [nil]
        let hasOwn = rule.receivers.ownWallets != nil
        let paysAll = hasOwn || (canPaySeveral || mostCalls > 1) && single.count != 1
        let receivers = paysAll ? single + [payees] : single
        return (0..<singles.count * receivers.count).lazy.map { number in
            var part = self
            part.wallets = singles[number / receivers.count]
            part.payees = receivers[number % receivers.count]
            if number % receivers.count < single.count { part.ownPayees = WalletSet() }
            return part
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import DepositBook
import Intent
import Networks
import QuotedText
import RuleAnalysis
package import Rules
import Session
import TextFormats

/// A token whose deposits are watched on one chain.
struct WatchedToken: Sendable {
    let asset: Currency
    let contract: Address
    let terms: BookTerms
    /// Credited money is swept from this amount on.
    let sweepAt: Amount
    /// The names of wallets in the rules. Without a gas wallet, no rule permits a top-up.
    let destination: String
    let gasWallet: String?
    /// The one that permits the sweep.
    let rule: Rule
}

/// What the rules of `rules add deposits` and the signer's options say about one chain.
struct DepositRules: Sendable {
    let chain: ChainName
    let seedType: String
    /// All that the rules name on this chain.
    let assets: [Currency]
    /// Empty if the chain has no deposit rule.
    private(set) var tokens: [WatchedToken] = []
    /// Why a token with a deposit rule isn't watched, as whole sentences.
    private(set) var flaws: [String] = []

    init(_ rules: SigningRules, names: ChainNames, caller: String, seedType: String, options: DepositOptions) {
        let chain = names.chain
        (self.chain, self.seedType, assets) = (chain, seedType, names.currencies)
        let (own, type) = (rules.payments(by: caller, on: chain), Array(seedType.utf8))
        let topUps = own.filter {
            $0.contract.address == nil && $0.receivers.ownWallets?.seedTypes.contains(type) == true
        }
        let gasWallet = topUps.lazy.compactMap { rules.names.wallets.first(where: $0.covers) }.first
        for asset in names.currencies {
            let sweeps = own.filter { $0.sweeps(asset, in: rules) && $0.wallets.seedTypes.contains(type) }
            guard let contract = asset.contract, let rule = sweeps.first, let destination = rule.destination(in: rules)
            else { continue }
            do {
                let usual = asset.isStablecoin(on: chain) ? Self.usualThresholds(on: chain) : nil
                let minimum = try amount(of: asset, "--min-deposit", options.minimums, usual: usual?.minimum)
                tokens.append(
                    WatchedToken(
                        asset: asset, contract: contract,
                        terms: BookTerms(minimum: minimum, since: options.since.milliseconds),
                        sweepAt: try amount(of: asset, "--sweep-at", options.sweepThresholds, usual: usual?.sweepAt),
                        destination: destination, gasWallet: gasWallet?.name, rule: rule))
            } catch {
                flaws.append(error.sentence)
            }
        }
    }

    /// The seed types that this caller may sweep a token from.
    static func seedTypes(in rules: SigningRules, names: ChainNames, caller: String) -> Set<String> {
        let sweeps = rules.payments(by: caller, on: names.chain).filter { rule in
            names.currencies.contains { rule.sweeps($0, in: rules) }
        }
        return Set(sweeps.flatMap(\.wallets.seedTypes).map { String(decoding: $0, as: UTF8.self) })
    }

    /// nil if it isn't watched.
    func token(at contract: [UInt8]) -> WatchedToken? { tokens.first { $0.contract.bytes == contract } }

    /// In dollars. A sweep and its top-up can cost several on Ethereum and Tron, and cost cents elsewhere.
    private static func usualThresholds(on chain: ChainName) -> (minimum: String, sweepAt: String) {
        if case .tron = chain.network.family { return ("1", "100") }
        return ("1", chain.evmID == Amount(1) ? "100" : "10")
    }

    private func amount(
        of asset: Currency, _ option: String, _ given: [DepositOptions.Threshold], usual: String?
    ) throws(CommandFailure) -> Amount {
        let ofToken = given.filter { $0.symbol == asset.symbol }
        let chosen = ofToken.last { $0.chain == chain } ?? ofToken.last { $0.chain == nil }
        guard let number = chosen?.number ?? usual else {
            throw .misuse(
                "\(asset.symbol) on \(chain) isn't a known stablecoin, so its deposits require \(option), such as "
                    + "\(option) \("\(chain.word)=10 \(asset.symbol)".shellWord).")
        }
        guard let amount = Amount(number, decimals: asset.decimals), amount != .zero else {
            throw .misuse(
                "\(option) for \(asset.symbol) on \(chain) must be greater than zero, with at most "
                    + "\(asset.decimals) decimal places.")
        }
        return amount
    }
}

extension Currency {
    /// Whether it's one of the chain's known tokens that are worth a dollar.
    func isStablecoin(on chain: ChainName) -> Bool {
        guard let contract = contract?.description,
            let known = KnownChain.find(chain.network, on: chain.ruleID)
        else { return false }
        return known.tokens.contains { $0.contract == contract } || known.peggedDecimals(of: symbol) == decimals
    }
}

extension SigningRules {
    /// Whether a signer with this caller finds a seed type to watch on the chain.
    package func hasDepositRule(for caller: String, on chain: ChainName) -> Bool {
        !DepositRules.seedTypes(in: self, names: ChainNames(names, rules: rules, on: chain), caller: caller).isEmpty
    }

    /// The rules under which this caller pays the quorum's own wallets on a chain, without approvals.
    fileprivate func payments(by caller: String, on chain: ChainName) -> [Rule] {
        rules.filter { rule in
            guard rule.receivers.ownWallets != nil, rule.approvals == 0, rule.callers.names.contains(caller),
                rule.kind.network == chain.network
            else { return false }
            guard let listed = rule.chainIDs.identifiers, let id = chain.evmID else { return true }
            return listed.contains(.number(id))
        }
    }
}

extension Rule {
    fileprivate func sweeps(_ asset: Currency, in rules: SigningRules) -> Bool {
        guard let token = asset.contract else { return false }
        return contract.address?.bytes == token.bytes && destination(in: rules) != nil
    }

    /// The first named wallet in `to_wallets`.
    fileprivate func destination(in rules: SigningRules) -> String? {
        guard let listed = receivers.ownWallets else { return nil }
        return rules.names.wallets.first { wallet in
            switch wallet.source {
            case .sealed(_, let identifier): listed.identifiers.contains(identifier)
            case .derived(let origin): listed.origins.contains(origin)
            }
        }?.name
    }
}

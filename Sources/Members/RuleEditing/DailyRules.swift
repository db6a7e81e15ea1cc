// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Members
package import Networks
package import Quorum
import QuotedText
import RuleAnalysis
import Rules
package import Session
package import TextFormats

/// The document that `renclave rules new --daily` writes: one asset within a budget, and approvals beyond it.
package struct DailyRules {
    /// What the author asks for. Amounts are in whole units.
    package struct Terms {
        package let network: Network
        /// nil for every chain of the network.
        package let chainID: ChainID?
        package let daily: String
        /// nil for the coin.
        package var token: String?
        /// For a token that the tool does not know.
        package var contract: (address: String, decimals: Int)?
        /// The coin's symbol on an EVM chain that the tool does not know; nil for that of the network.
        package var coin: String?
        package var dailyFees: String?
        /// What approvers may pay in a day, in addition to ``daily``; nil to let them approve anything.
        package var ceiling: String?
        /// Whether approvers may approve anything behind an added limit, even if no other rule lets them.
        package var waivesCeiling = false
        /// nil for the derived wallets of ``seedType``.
        package var wallet: Names.KnownWallet?
        var seedType = "hot"
        /// Each is `NAME=ADDRESS` or an address. With none, a new document pays anyone.
        package var receivers: [String] = []
        /// Whether a limit pays anyone even if it's added to rules that have an allowlist.
        package var paysAnyone = false
        /// Whether a limit is meant to add to one that the caller already has for the asset.
        package var isAdditional = false
        /// A sweep's limit is sized for money that stays the quorum's, so its fees always get their own.
        var isForSweeps = false

        package init(daily: String, on network: Network, chainID: ChainID?) {
            self.daily = daily
            self.network = network
            self.chainID = chainID
        }
    }

    static let window = "24h"
    /// How many a day's fees cover on a network that has no usual fee budget.
    private static let paymentsAtHighestFee: UInt64 = 100

    let terms: Terms
    /// Set in a document that has other rules. It makes the names of the new rule and its budgets their own.
    let label: String?
    private let known: KnownChain?
    private let coin: String
    let token: (symbol: String, contract: String, decimals: Int)?
    /// The contract of ``token``, as the enclave reads it.
    let tokenAddress: Address?
    /// With their symbols. The first one is for the payments, and a second one for the fees.
    let limits: [(symbol: String, text: String)]
    let mostFee: String
    /// The entries of another rule's `to`, if the terms name no recipients.
    var inheritedRecipients: [String] = []
    /// The names of the document's budgets that stand in for new ones, by the names that those would have.
    var continuedBudgets: [String: String] = [:]

    /// - Parameter label: for the names of the budgets, such as `agent on Base`; nil in a new document.
    package init(_ terms: Terms, label: String? = nil) throws(CommandFailure) {
        let (network, known) = (terms.network, KnownChain.find(terms.network, on: terms.chainID))
        if let own = terms.wallet?.onlyNetwork, own != network {
            throw .failed(
                """
                This wallet is an imported key for \(own.name), and cannot sign for \(network.name). Choose a \
                different wallet or chain.
                """)
        }
        let coin = known?.coin ?? terms.coin ?? network.coin.symbol
        let token = try Self.token(in: terms, on: known, beside: coin)
        func limit(_ amount: String, _ symbol: String) -> (symbol: String, text: String) {
            (symbol, amount.hasSuffix(" \(symbol)") ? amount : "\(amount) \(symbol)")
        }
        let feeSymbol: String
        if let chain = terms.chainID, !network.hasCoin(on: chain) {
            guard let token else { throw .unknownCoin(of: chain) }
            guard terms.dailyFees == nil else {
                throw .misuse(
                    "On \(chain), fees are paid in \(token.symbol), so --daily already includes them.",
                    hint: "Leave out --daily-fees.")
            }
            limits = [limit(terms.daily, token.symbol)]
            feeSymbol = token.symbol
        } else if token != nil || terms.isForSweeps {
            let usual = known?.fees.daily ?? (network.family.hasManyCoins ? KnownChain.usualFees.daily : nil)
            guard let fees = terms.dailyFees ?? usual else {
                throw .misuse("A token on \(network.name) requires --daily-fees, in \(coin).")
            }
            limits = [limit(terms.daily, token?.symbol ?? coin), limit(fees, coin)]
            feeSymbol = coin
        } else {
            let fees = terms.dailyFees ?? Self.feeLimit(withinCoinLimitOf: terms, on: known)
            limits = [terms.daily, fees].compactMap { amount in amount.map { limit($0, coin) } }
            feeSymbol = coin
        }
        mostFee = "\(known?.fees.each ?? FirstRules.limits(on: network).fee) \(feeSymbol)"
        self.terms = terms
        self.label = label
        self.known = known
        self.coin = coin
        self.token = token
        tokenAddress = try token.map { token throws(CommandFailure) in try Self.read(token.contract, on: network) }
        try requirePayableToken()
    }

    /// Without one, a stolen key could burn the whole limit as fees, whatever the allowlist says.
    ///
    /// - Returns: nil if the limit itself is no higher.
    private static func feeLimit(withinCoinLimitOf terms: Terms, on known: KnownChain?) -> String? {
        let usual = known?.fees.daily ?? (terms.network.family.hasManyCoins ? KnownChain.usualFees.daily : nil)
        let highest = WholeUnits(FirstRules.limits(on: terms.network).fee) ?? .zero
        let many = WholeUnits(highest.smallestUnits.times(Self.paymentsAtHighestFee), decimals: highest.decimals)
        let fees = usual.flatMap { WholeUnits($0) } ?? many
        guard let daily = WholeUnits(String(terms.daily.prefix { $0 != " " })), fees < daily else { return nil }
        return fees.description
    }

    private static func read(_ contract: String, on network: Network) throws(CommandFailure) -> Address {
        do {
            return try network.readToken(contract)
        } catch {
            let refusal = error as? RequestError
            let message = refusal?.fault?.message(subject: "--contract")
            throw .misuse(message ?? "--contract isn't a token on \(network.name).", hint: refusal?.hint)
        }
    }

    private static func token(
        in terms: Terms, on known: KnownChain?, beside coin: String
    ) throws(CommandFailure) -> (symbol: String, contract: String, decimals: Int)? {
        guard let symbol = terms.token else { return nil }
        if let contract = terms.contract { return (symbol, contract.address, contract.decimals) }
        if symbol.uppercased() == coin.uppercased() { return nil }
        if let listed = known?.token(symbol) { return (listed.symbol, listed.contract, listed.decimals) }
        let others = known?.tokens.map(\.symbol) ?? []
        throw .failed(
            "renclave doesn't recognize the token \(symbol.quoted) on this chain"
                + (others.isEmpty ? "." : ", only \(others.joined(separator: " and "))."),
            hint: "Pass --contract ADDRESS and --decimals NUMBER, using the values published by the token's issuer.")
    }

    static func budgetName(_ symbol: String, window: String = Self.window) -> String {
        window == Self.window ? "daily \(symbol)" : "\(symbol) per \(window)"
    }

    func budget(_ name: String, of limit: (symbol: String, text: String)) -> NewBudget {
        NewBudget(name: continuedBudgets[name] ?? name, symbol: limit.symbol, limit: limit.text)
    }

    /// One for each of ``limits``.
    private var limitBudgets: [NewBudget] {
        let payments = budget(label ?? Self.budgetName(symbol), of: limits[0])
        guard limits.count == 2 else { return [payments] }
        let usualName = Self.budgetName(token == nil ? "\(coin) fees" : coin)
        var fees = budget(label.map { "\($0), fees" } ?? usualName, of: limits[1])
        fees.countsOnlyFees = token == nil
        return [payments, fees]
    }

    // MARK: The document

    /// The document, checked as the enclave would.
    ///
    /// - Parameter caller: the entry for `callers`.
    package func text(
        for manifest: CheckedManifest, caller: JSONValue, name: String, in session: any ToolSession
    ) throws(CommandFailure) -> String {
        let subjects = String(JSONValue.object(subjects(caller: name)).spaced.dropFirst().dropLast())
        let lists = [("wallets", terms.wallet.map { [$0.json] } ?? []), ("assets", assets), ("addresses", addresses)]
        let limits = budgets.map(\.json)
        let approvals = UsualApprovers.fields(approvals: manifest.manifestSet.threshold, names: nil, passkeys: 0)
        let approved = ceiling.map {
            "{\"name\": \"approved payments\", \(subjects),\n     "
                + JSONValue.object($0.conditions + approvals).spaced.dropFirst()
        }
        let text = """
            {
            \(try FirstRules.opening(for: manifest, in: session))
            \(([("callers", [caller])] + lists + [("budgets", limits)]).map(Self.list).joined(separator: "\n"))
              "rules": [
                {"name": "daily payments", \(subjects),
                 \(JSONValue.object(conditions).spaced.dropFirst()),
                \(approved ?? FirstRules.lastRule(subjects, on: terms.network, for: manifest))
              ]
            }

            """
        let rules: SigningRules
        do {
            rules = try SigningRules(Array(text.utf8))
        } catch {
            throw inTermsOfOptions(error as? RequestError)
        }
        if let pitfall = rules.pitfalls.first { throw pitfall.objection }
        return text
    }

    /// Whom and what both rules are for.
    func subjects(caller: String) -> [JSONMember] {
        Self.members([
            ("callers", .array([.string(caller)])), ("wallets", terms.wallet.map { .array([.string($0.name)]) }),
            ("seed_types", terms.wallet == nil ? .array([.string(terms.seedType)]) : nil),
            ("chain", .string(terms.network.name)), ("chain_ids", terms.chainID.map { .array([$0.inRules]) }),
        ])
    }

    static func members(_ fields: [(name: String, value: JSONValue?)]) -> [JSONMember] {
        fields.compactMap { field in field.value.map { JSONMember(name: field.name, value: $0) } }
    }

    private static func list(_ name: String, _ entries: [JSONValue]) -> String {
        let lines = entries.map { "\n    \($0.spaced)" }.joined(separator: ",")
        return "  \"\(name)\": [\(lines)\(entries.isEmpty ? "" : "\n  ")],"
    }

    var assets: [JSONValue] {
        func entry(_ symbol: String, contract: String? = nil, decimals: Int? = nil) -> JSONValue {
            .fields([
                "symbol": .string(symbol), "chain": .string(terms.network.name),
                "chain_id": terms.chainID?.inRules, "contract": contract.map(JSONValue.string),
                "decimals": decimals.map { .number($0) },
            ])
        }
        let ofToken = token.map { [entry($0.symbol, contract: $0.contract, decimals: $0.decimals)] } ?? []
        return ofToken + (terms.network.family.hasManyCoins ? [entry(coin)] : [])
    }

    private var receivers: [(name: String?, address: String)] {
        terms.receivers.map { text in
            guard let mark = text.lastIndex(of: "=") else { return (nil, text) }
            return (String(text[..<mark]), String(text[mark...].dropFirst()))
        }
    }

    var addresses: [JSONValue] {
        receivers.compactMap { name, address in name.map { .address(address, named: $0, on: chainWord) } }
    }

    var chainWord: ChainWord { ChainWord(terms.network, chainID: terms.chainID) }

    /// The names and addresses that the terms put on the new allowlist.
    var allowlist: [String] { receivers.map { name, address in name ?? address } }

    /// Whether the new rules have an allowlist.
    var hasAllowlist: Bool { !allowlist.isEmpty || !inheritedRecipients.isEmpty }

    var budgets: [NewBudget] { limitBudgets + (ceiling?.budgets ?? []) }

    /// Of the asset that is paid.
    var symbol: String { limits[0].symbol }

    /// The budget that counts the fees.
    var feeBudget: String { limitBudgets[limits.count - 1].name }

    var conditions: [JSONMember] { conditions(mostFee: mostFee, budgets: limitBudgets.map(\.name)) }

    func conditions(mostFee: String, budgets: [String]) -> [JSONMember] {
        let family = terms.network.family
        let isCall = token != nil && family.tokens == .byMethod
        return Self.members([
            ("contract", token.map { .string($0.symbol) }),
            ("method", isCall ? .string("transfer(address,uint256)") : nil),
            ("to", hasAllowlist ? .array((allowlist + inheritedRecipients).map(JSONValue.string)) : nil),
            ("max_fee", .string(mostFee)), ("also", family.hasCancellations ? .array([.string("cancel")]) : nil),
            ("budgets", .array(budgets.map(JSONValue.string))),
        ])
    }

    /// The asset and the chain, such as `USDC on Base`.
    package var subject: String { "\(limits[0].symbol) on \(chainName)" }

    var chainName: String { known?.name ?? chainWord.description }

    /// What the author should know about the new rule; whole sentences.
    package var remarks: [String] { decimalsWarnings + feeBudgetNotes }

    /// What a token payment takes from a fee budget in the smallest unit, where that can be far more than it costs.
    private var countedFee: (units: UInt32, cause: String)? {
        switch terms.network.family {
        // The rent, one signature and the lowest priority fee.
        case .solana: (2_044_380, "the rent of a token account, even if the recipient has one")
        // The signer's `fee_limit` for USDT at 100 sun for each unit of energy, and the bandwidth.
        case .tron: (15_800_000, "its whole fee limit, even with staked or rented energy")
        default: nil
        }
    }

    private var feeBudgetNotes: [String] {
        guard token != nil, limits.count == 2, let fee = countedFee,
            let budget = Amount(String(limits[1].text.prefix { $0 != " " }), decimals: terms.network.coin.decimals)
        else { return [] }
        let count = budget.divided(by: fee.units).quotient.description.withThousands
        return [
            "Note: The fee budget of \(limits[1].text.withThousands) covers up to about \(count) token "
                + "\(count == "1" ? "payment" : "payments") a day, because each counts \(fee.cause). To change it: "
                + "renclave rules budget AMOUNT \(coin) --name \(feeBudget.shellWord)"
        ]
    }

    /// A warning if only the author vouches for the token's decimals.
    private var decimalsWarnings: [String] {
        guard let token, terms.contract != nil, terms.network.family.tokenDecimals == nil else { return [] }
        let isListed = known?.tokens.contains { $0.contract.lowercased() == token.contract.lowercased() } ?? false
        guard !isListed, known?.peggedDecimals(of: token.symbol) != token.decimals else { return [] }
        return [
            "Warning: renclave can't verify that \(subject) has \(token.decimals) decimals. Check with the "
                + "issuer: each extra decimal makes the real limit ten times higher."
        ]
    }

    /// The author has written options, not fields.
    private func inTermsOfOptions(_ refusal: RequestError?) -> CommandFailure {
        let options: [(path: JSONDraft.Path, name: String)] = [
            (["budgets", .element(limits.count)], "--ceiling"),
            (["budgets", .element(0)], "--daily"),
            (["budgets", .element(1)], "--daily-fees"),
            (["assets", .element(0), "symbol"], token == nil ? "--coin" : "--token"),
            (["assets", .element(1), "symbol"], "--coin"),
            (["assets", .element(0), "contract"], "--contract"),
            (["assets", .element(0), "decimals"], "--decimals"),
            (["addresses"], "--to"),
            (["rules", .element(0), "to"], "--to"),
            (["wallets"], "--wallet"),
        ]
        guard let refusal else { return .failed("These options don't produce valid rules.") }
        guard let fault = refusal.fault, let option = options.first(where: { fault.path.starts(with: $0.path) }) else {
            return .failed(refusal.message, hint: refusal.hint)
        }
        return .misuse(fault.message(subject: option.name), hint: refusal.hint)
    }

    // MARK: For the author

    /// What the document permits, with every default that was chosen; labels and texts.
    package func summary(caller: String, approvals: Int) -> [(String, String)] {
        let title = terms.chainID?.knownName(on: terms.network) ?? terms.network.name
        let chain = title + (terms.chainID.map { " (chain \($0))" } ?? "")
        var fees = "included"
        if limits.count == 2 {
            let own = "up to \(limits[1].text.withThousands) per \(Self.window); --daily-fees sets this"
            fees = token == nil ? "included, and \(own)" : own
        }
        let listed = receivers.map { $0.name?.quoted ?? $0.address }.joined(separator: ", ")
        let beyond =
            ceiling?.summary(approvals: approvals) ?? [
                ("Anything else", "requires approvals from \(approvals) members, including payments above the limit")
            ]
        return [
            ("Chain", chain), ("Wallet", terms.wallet?.name ?? "every derived wallet of the type \"hot\""),
            ("Limit", "\(caller) may pay up to \(limits[0].text.withThousands) per \(Self.window)"),
            ("Recipients", receivers.isEmpty ? "ANYONE" : listed),
            ("Fees", "\(fees); at most \(mostFee.withThousands) per transaction"),
        ] + beyond
    }
}

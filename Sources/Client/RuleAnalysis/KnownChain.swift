// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
package import Networks
package import Rules

/// A chain whose coin and stablecoins the tool knows. The enclave does not: it trusts only a document's `assets`.
package struct KnownChain: Sendable {
    /// A token, as its issuer lists it.
    package struct Token: Sendable {
        package let symbol: String
        package let contract: String
        /// The same for every token in the table.
        package let decimals = KnownChain.stablecoinDecimals
    }

    fileprivate static let stablecoinDecimals = 6

    package let network: Network
    /// nil on a network without chain ids.
    package let chainID: ChainID?
    /// The symbol of its coin.
    package let coin: String
    /// In whole coins: a fee that a usual payment of a token stays below, and a budget for the fees of a day.
    package let fees: (each: String, daily: String)
    package let tokens: [Token]

    private init?(
        _ name: String = "ethereum", id: UInt64? = nil, textID: String? = nil, coin: String, fees: (String, String),
        usdc: String? = nil, usdt: String? = nil
    ) {
        guard let network = Network(named: name) else { return nil }
        self.network = network
        chainID = id.map { .number(Amount($0)) } ?? textID.map(ChainID.text)
        self.coin = coin
        self.fees = fees
        tokens = [("USDC", usdc), ("USDT", usdt)].compactMap { symbol, contract in
            contract.map { Token(symbol: symbol, contract: $0) }
        }
    }

    /// For an EVM chain that is not in the table.
    package static let usualFees = (each: "0.01", daily: "0.1")
    /// Three times as much, because the Amsterdam fork nearly triples the gas limit of a token payment.
    private static let ethereumFees = ("0.03", "0.3")
    private static let rollupFees = ("0.002", "0.02")

    // USDC is from Circle's list: github.com/circlefin/skills, plugins/circle/skills/use-usdc/SKILL.md at 26dc09ea.
    // USDT is from Tether's: github.com/tetherto/wdk-cli, wdk.tokens.json at f8794c96.
    private static let rows: [KnownChain?] = [
        KnownChain(
            id: 1, coin: "ETH", fees: ethereumFees, usdc: "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48",
            usdt: "0xdAC17F958D2ee523a2206206994597C13D831ec7"),
        KnownChain(id: 10, coin: "ETH", fees: rollupFees, usdc: "0x0b2C639c533813f4Aa9D7837CAf62653d097Ff85"),
        KnownChain(id: 56, coin: "BNB", fees: ("0.005", "0.05")),
        KnownChain(id: 137, coin: "POL", fees: ("1", "50"), usdc: "0x3c499c542cEF5E3811e1192ce70d8cC03d5c3359"),
        KnownChain(id: 8453, coin: "ETH", fees: rollupFees, usdc: "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913"),
        KnownChain(id: 42161, coin: "ETH", fees: rollupFees, usdc: "0xaf88d065e77c8cC2239327C5EDb3A432268e5831"),
        KnownChain(
            id: 43114, coin: "AVAX", fees: ("0.05", "1"), usdc: "0xB97EF9Ef8734C71904D8002F8b6Bc66Dd9c48a6E",
            usdt: "0x9702230A8Ea53601f5cD2dc00fDBc13d4dF4A8c7"),
        KnownChain(id: 84532, coin: "ETH", fees: rollupFees, usdc: "0x036CbD53842c5426634e7929541eC2318f3dCF7e"),
        KnownChain(
            id: 11_155_111, coin: "ETH", fees: ethereumFees, usdc: "0x1c7D4B196Cb0C7B01d743Fbc6116a902379C7238",
            usdt: "0xd077A400968890Eacc75cdc901F0356c943e4fDb"),
        // The rent of a receiver's new token account, 0.00204 SOL, counts as a fee.
        KnownChain(
            "solana", coin: "SOL", fees: ("0.005", "0.1"), usdc: "EPjFWdd5AufqSSqeM2qN1xzybapC8G4wEGGkZwyTDt1v",
            usdt: "Es9vMFrzaCERmJfrF4H2FYD4KCoNkY11McCe8BenwNYB"),
        // A call's whole `fee_limit` counts.
        KnownChain("tron", coin: "TRX", fees: ("160", "1600"), usdt: "TR7NHqjeKQxGTCi8q8ZY4pL8otSzgjLj6t"),
        // These are from Circle too: circle.com/blog/aptos-migration-guide, and on github.com/circlefin,
        // stablecoin-sui at d0904ae (packages/usdc/Move.lock) and noble-cctp at a5c2d9d.
        KnownChain(
            "aptos", id: 1, coin: "APT", fees: ("0.1", "1"),
            usdc: "0xbae207659db88bea0cbead6da0ed00aac12edcdda169e591cd41c94180b46f3b"),
        KnownChain(
            "sui", coin: "SUI", fees: ("0.1", "1"),
            usdc: "0xdba34672e30cb065b1f93e3ab55318768fd6fef66c15942c9f7cb846e2f900e7::usdc::USDC"),
        // To the enclave, ATOM is the coin of every chain of `cosmos`. Noble's fees are in USDC, within its budget.
        KnownChain("cosmos", textID: "noble-1", coin: "ATOM", fees: ("0.1", "1"), usdc: "uusdc"),
    ]

    static let all = rows.compactMap(\.self)

    /// - Parameter chainID: nil outside the EVM.
    package static func find(_ network: Network, chainID: UInt64?) -> KnownChain? {
        find(network, on: chainID.map { .number(Amount($0)) })
    }

    /// - Parameter chain: nil for the main chain of a network that is neither the EVM nor `cosmos`.
    package static func find(_ network: Network, on chain: ChainID?) -> KnownChain? {
        let isMain = chain == nil && !network.family.hasManyCoins && !network.family.standsForOtherChains
        return all.first { $0.network == network && (isMain || $0.chainID == chain) }
    }

    /// The token with a symbol, in any case.
    package func token(_ symbol: String) -> Token? { tokens.first { $0.symbol == symbol.uppercased() } }

    /// The decimals of USDC or USDT on a chain where they differ from the issuers' own: Binance's pegged tokens on BNB
    /// Smart Chain have 18. nil for other symbols and chains.
    package func peggedDecimals(of symbol: String) -> Int? {
        let isStablecoin = Self.all.contains { $0.token(symbol) != nil }
        return isStablecoin && network == .ethereum && chainID == .number(Amount(56)) ? 18 : nil
    }

    /// Such as `Base`, `solana` or `noble-1`.
    package var name: String {
        if case .text(let identifier) = chainID { return identifier }
        return chainID?.knownName(on: network) ?? network.name
    }
}

extension SigningRules {
    /// Where `assets` differs from the table.
    package var assetRemarks: [RulesRemark] {
        names.assets.compactMap { asset in
            guard let network = Network(named: asset.network) else { return nil }
            if let known = KnownChain.find(network, on: asset.chainID) { return known.remark(on: asset) }
            // The decimals of such a network's tokens can't be wrong.
            guard network.family.tokenDecimals == nil else { return nil }
            let chain = ChainWord(network, chainID: asset.chainID)
            return KnownChain.remark(onUnlisted: asset, on: nil, subject: "\(asset.symbol) on \(chain)")
        }
    }
}

extension KnownChain {
    /// For a token that is not in the table, but has a stablecoin's symbol, or one such as `USDC.e`.
    fileprivate static func remark(
        onUnlisted asset: Names.KnownAsset, on chain: KnownChain?, subject: String
    ) -> RulesRemark? {
        let symbol = String(asset.symbol.prefix { $0 != "." })
        guard asset.contract != nil, let token = all.lazy.compactMap({ $0.token(symbol) }).first else { return nil }
        let usual = chain?.peggedDecimals(of: symbol) ?? token.decimals
        guard asset.decimals != usual else {
            return .note("renclave doesn't recognize \(subject). Verify its contract and decimals yourself.")
        }
        return .warning(
            "\(subject) has \(asset.decimals) decimals here, but \(token.symbol) usually has "
                + "\(usual). Check with the issuer: with the WRONG DECIMALS, every limit and amount is wrong.")
    }

    fileprivate func remark(on asset: Names.KnownAsset) -> RulesRemark? {
        let symbol = asset.symbol.uppercased()
        let subject = "\(asset.symbol) on \(name)"
        let isKnownToken = Self.all.contains { $0.token(symbol) != nil }
        guard let contract = asset.contract?.description else {
            guard symbol != coin, isKnownToken || Self.all.contains(where: { $0.coin == symbol }) else { return nil }
            return .warning(
                """
                \(subject) has no contract, so it refers to the chain's coin, which is \(coin). If you meant \
                a token, add its "contract".
                """)
        }
        if symbol == coin {
            return .warning(
                """
                In these rules, \(subject) is the token \(contract), NOT the chain's coin. If you meant the \
                coin, remove its "contract".
                """)
        }
        if let listed = token(symbol), listed.contract != contract {
            return .warning(
                "\(subject) has a DIFFERENT CONTRACT than its issuer lists: \(contract) instead of "
                    + "\(listed.contract). Check the contract with the issuer before you approve.")
        }
        guard let listed = tokens.first(where: { $0.contract == contract }) else {
            return Self.remark(onUnlisted: asset, on: self, subject: subject)
        }
        if listed.decimals != asset.decimals {
            return .warning(
                "\(subject) has DIFFERENT DECIMALS than its issuer lists: \(asset.decimals) instead of "
                    + "\(listed.decimals). Every amount with this symbol is wrong. Correct its \"decimals\".")
        }
        guard isKnownToken, symbol != listed.symbol else { return nil }
        return .warning(
            """
            \(subject) uses the contract address of \(listed.symbol). Check the symbol and the contract \
            before you approve.
            """)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
package import Networks
import TextFormats

/// A limit over time: at most this much of one asset is signed in any period of the window's length.
package struct Budget: Sendable {
    /// Counts belong to this, so they outlive a version of the rules, and a change of the limit.
    package struct Identity: Hashable, Sendable {
        /// 10 seconds to 31 days.
        package static let windows: ClosedRange<Int64> = 10_000...31 * 86_400_000

        package let name: String
        package let symbol: String
        /// In milliseconds; always whole seconds.
        package let window: Int64

        package init(name: String, symbol: String, window: Int64) {
            self.name = name
            self.symbol = symbol
            self.window = window
        }

        /// A fiftieth of the window, which is how late an amount can return.
        package var slot: Int64 { window / 50 }

        /// The last millisecond of the slot that has a time.
        package func endOfSlot(at time: Int64) -> Int64 { time - time % slot + slot - 1 }

        /// An amount with the symbol.
        package func text(_ amount: WholeUnits) -> String { "\(amount) \(symbol)" }
    }

    package let identity: Identity
    package let limit: WholeUnits
    /// As its author wrote it.
    package let window: String
    /// One asset, on all its chains.
    package let assets: [Names.KnownAsset]
    /// Whether it leaves payments uncounted. A rule has such a budget only beside one that counts them.
    package let countsOnlyFees: Bool

    package var name: String { identity.name }

    /// For JSON and stored texts, such as `20000 USDC per 24h`.
    package var plainWords: String { "\(identity.text(limit))\(countsOnlyFees ? " in fees" : "") per \(window)" }

    /// For people, such as `20,000 USDC per 24h`.
    package var words: String { plainWords.withThousands }

    init(_ node: JSONNode, names: Names) throws {
        let object = try node.object(["name", "limit", "window", "only_fees"])
        let written = try object.required("limit")
        let parts = written.kind == .string ? try written.string().split(separator: " ", maxSplits: 1) : []
        guard parts.count == 2 else {
            throw written.refusal(.badRules, "must be an amount with its symbol, such as \"10 ETH\"")
        }
        let symbol = String(parts[1])
        assets = Network.all.flatMap(names.assets(on:)).filter { $0.isCalled(symbol) }
        guard let decimals = assets.map(\.decimals).max() else {
            throw written.refusal(
                .badRules,
                "uses the symbol \(ForeignText.quoted(String(symbol.prefix(16)))), which doesn't match any asset",
                hint: #"add it to "assets", for example {"symbol":"ETH","chain":"ethereum","chain_id":1}"#)
        }
        limit = WholeUnits(try written.amount(parts[0], of: symbol, decimals: decimals), decimals: decimals)
        countsOnlyFees = try object["only_fees"]?.truth() ?? false
        if countsOnlyFees, !assets.contains(where: { $0.contract == nil }) {
            throw written.refusal(.badRules, "must be in a chain's coin, because the budget counts only fees")
        }
        window = try object.required("window").string()
        guard let milliseconds = Self.milliseconds(of: window), Identity.windows.contains(milliseconds) else {
            throw try object.required("window").refusal(
                .badRules, #"must be between "10s" and "31d""#,
                hint: #"use a whole number followed by s, m, h or d, such as "24h""#)
        }
        identity = Identity(name: try object.required("name").visibleName(), symbol: symbol, window: milliseconds)
    }

    /// The length of a window such as `24h`; nil if it is invalid.
    package static func milliseconds(of text: String) -> Int64? {
        let seconds: [Character: Int64] = ["s": 1, "m": 60, "h": 3600, "d": 86_400]
        guard let unit = text.last.flatMap({ seconds[$0] }), text.first != "+", let count = UInt32(text.dropLast())
        else {
            return nil
        }
        return Int64(count) * unit * 1000
    }

    /// Its entries for an asset. What names no chain is valid on every chain, so it can have several.
    package func entries(for asset: Asset, on network: Network, chainID: ChainID?) -> [Names.KnownAsset] {
        assets.filter { $0.stands(for: asset, on: network, chainID: chainID) }
    }

    /// What an intent takes of it: payments, allowances in full, and the fee.
    package func cost(of intent: Intent) -> WholeUnits {
        var sum = WholeUnits.zero
        func count(_ amount: Amount, of asset: Asset) {
            for entry in assets where entry.stands(for: asset, on: intent.network, chainID: intent.chainID) {
                sum = sum + WholeUnits(amount, decimals: entry.decimals)
            }
        }
        for money in intent.spending where !countsOnlyFees { count(money.amount, of: money.asset) }
        if let fee = intent.fee { count(fee.amount, of: .coin) }
        return sum
    }
}

extension [Budget] {
    /// Whether one of them counts an asset.
    package func cover(_ asset: Asset, on network: Network, chainID: ChainID?) -> Bool {
        contains { $0.assets.contains { $0.stands(for: asset, on: network, chainID: chainID) } }
    }
}

extension Names.KnownAsset {
    fileprivate func stands(for asset: Asset, on network: Network, chainID: ChainID?) -> Bool {
        matches(asset, chainID: chainID) && self.network == network.name
    }

    /// `BTC` also stands for `test BTC`.
    func isCalled(_ text: String) -> Bool { symbol == text || symbol.hasSuffix(" \(text)") }
}

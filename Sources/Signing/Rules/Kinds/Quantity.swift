// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import TextFormats

/// An amount in a rule: in the smallest unit, or in whole units of an asset with a symbol.
package enum Quantity: Hashable, Sendable {
    /// The amount in the smallest unit of one asset on one chain.
    package struct Entry: Hashable, Sendable {
        package let asset: Names.KnownAsset
        package let amount: Amount

        package init(_ amount: Amount, of asset: Names.KnownAsset) {
            self.asset = asset
            self.amount = amount
        }
    }

    case units(Amount)
    /// One entry for each of the rule's chains that has the symbol. Their decimals can differ.
    case named([Entry])

    /// Reads `"250000000"` or `"250.5 USDC"`.
    init(_ node: JSONNode, in names: RuleNames) throws {
        let text = node.kind == .string ? try node.string() : "?"
        guard let space = text.firstIndex(of: " ") else {
            guard text.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }) else {
                throw node.refusal(
                    .badRules, "must be a string: an amount with its symbol, or decimal digits in the smallest unit",
                    hint: "half a bitcoin is \"0.5 BTC\" or \"50000000\"")
            }
            self = .units(try node.amount())
            return
        }
        let assets = try names.requireAssets(named: String(text[space...].dropFirst()), in: node)
        self = .named(
            try assets.map { asset in
                Entry(try node.amount(text[..<space], of: asset.symbol, decimals: asset.decimals), of: asset)
            })
    }

    /// Reads a limit of coins.
    init(coins node: JSONNode, in names: RuleNames) throws {
        try self.init(node, in: names)
        guard entries.allSatisfy({ $0.asset.contract == nil }) else {
            throw node.refusal(
                .badRules, "limits the chain's coin, but specifies a token", hint: #"use "max_amount" to limit tokens"#)
        }
    }

    /// Empty without a symbol.
    package var entries: [Entry] {
        if case .named(let entries) = self { entries } else { [] }
    }

    /// In the smallest unit on a chain; nil if the symbol names no asset there.
    ///
    /// - Parameter chainID: nil for what is valid on every chain. All entries must then agree.
    package func amount(on chainID: ChainID?) -> Amount? {
        if case .units(let amount) = self { return amount }
        let amounts = entries.compactMap { $0.asset.isOn(chainID) ? $0.amount : nil }
        return amounts.allSatisfy { $0 == amounts.first } ? amounts.first : nil
    }

    /// As its author wrote it.
    package var text: String {
        guard let entry = entries.first else { return "\(amount(on: nil) ?? .zero)" }
        return "\(entry.amount.text(decimals: entry.asset.decimals)) \(entry.asset.symbol)"
    }

    /// With thousands separators, for sentences. A rule's statements are hashed, so they use ``text``.
    var words: String { text.withThousands }
}

extension JSONNode {
    /// Reads the number before a symbol, and gives it in the smallest unit.
    func amount(_ number: Substring, of symbol: String, decimals: Int) throws -> Amount {
        guard !number.contains(",") else {
            throw refusal(
                .badRules, "must not contain a comma",
                hint: "leave out thousands separators and use a decimal point, such as 20000.5")
        }
        guard number.allSatisfy({ "0123456789.".contains($0) }) else {
            throw refusal(.badRules, "must contain only digits and a decimal point before the symbol")
        }
        guard let amount = Amount(String(number), decimals: decimals), amount.bitCount <= 256 else {
            throw refusal(
                .badRules, "must be a number with at most \(decimals) decimal places, the precision of \(symbol)")
        }
        return amount
    }
}

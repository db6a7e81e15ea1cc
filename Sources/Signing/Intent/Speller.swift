// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Networks
import TextFormats

/// Puts the values of one intent into words, with the symbols and names of the rules.
package struct Speller {
    private let network: Network
    private let chainID: ChainID?
    private let assets: [Names.KnownAsset]
    private let names: Names
    private let memos: [[UInt8]]

    package init(_ network: Network, chainID: ChainID?, names: Names, memos: [[UInt8]] = []) {
        self.network = network
        self.chainID = chainID
        self.names = names
        self.memos = memos
        assets = names.assets(on: network)
    }

    package init(_ intent: Intent, names: Names) {
        // In a batch, the memo of one call must not give a name to the receiver of another.
        let memos = intent.batch == nil ? intent.customerMarks : []
        self.init(intent.network, chainID: intent.chainID, names: names, memos: memos)
    }

    /// The symbol and the decimals of an asset, if members vouch for them or the network has only one coin.
    package func unit(of asset: Asset) -> Coin? {
        if asset == .coin, !network.family.hasManyCoins { return network.coin }
        let units = assets.compactMap {
            $0.matches(asset, chainID: chainID) ? Coin($0.symbol, decimals: $0.decimals) : nil
        }
        if let unit = units.first, units.allSatisfy({ $0 == unit }) { return unit }
        return asset == .coin && chainID == .number(Amount(1)) ? network.coin : nil
    }

    /// The name of an address. One with a memo has its name only beside that memo.
    package func name(of address: Address) -> String? {
        let entries = names.entries(of: address, on: network).filter { $0.isOn(chainID) }
        return (entries.first { [$0.memo] == memos } ?? entries.first { $0.memo == nil })?.name
    }

    /// An amount with its unit, exactly.
    package func text(_ money: Money) -> String {
        let amount = money.amount
        let unit = unit(of: money.asset)
        guard case .token(let contract, let decimals) = money.asset else {
            let number = amount.text(decimals: network.coin.decimals)
            let wei = network.family.hasManyCoins ? " (\(amount) \(ScreenPhrase.wei))" : ""
            return "\(number) \(unit?.symbol ?? ScreenPhrase.unnamedCoin.rawValue)\(wei)"
        }
        let mark = money.isUnlimited ? "UNLIMITED: " : ""
        if let unit { return "\(mark)\(amount.text(decimals: unit.decimals)) \(unit.symbol)" }
        let token = contract.map { "the token \(text($0))" } ?? "an unnamed token"
        if let decimals { return "\(amount.text(decimals: decimals)) of \(token)" }
        return "\(mark)\(amount) of the smallest unit of \(token)"
    }

    /// An address with its name, or with the symbol of its token.
    package func text(_ address: Address) -> String {
        if let name = name(of: address) { return "\(address) (\"\(name)\")" }
        if let unit = unit(of: .token(contract: address, decimals: nil)) { return "\(address) (\(unit.symbol))" }
        return address.description
    }

    /// Words with their values.
    ///
    /// - Parameter groupsThousands: for refusals. The text that approvers sign has no separators.
    package func text(_ words: Wording, groupsThousands: Bool = false) -> String {
        words.pieces.map { piece in
            switch piece {
            case .value(let value): value.description
            case .money(let money): groupsThousands ? text(money).withThousands : text(money)
            case .address(let address): text(address)
            }
        }.joined()
    }
}

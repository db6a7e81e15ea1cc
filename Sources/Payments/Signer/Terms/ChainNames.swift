// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import Networks
import PaymentEngine
import Rules
import SignerAPI
import TextFormats

/// A chain's coin, or a token.
struct Currency: Hashable, Sendable {
    let symbol: String
    let decimals: Int
    /// nil for the coin.
    let contract: Address?

    /// An amount in the smallest unit, as people write it.
    func text(_ amount: Amount) -> String { "\(amount.text(decimals: decimals)) \(symbol)" }
}

/// A payment of a coin or a token, read from `to` and `amount`.
struct NamedTransfer: Equatable, Sendable {
    let chain: ChainName
    let recipient: Address
    /// The recipient's name in the rules.
    let name: String?
    let amount: Amount
    let asset: Currency
    /// As ``Recipient`` has it.
    var isInRules = false
    /// The symbol of the chain's coin.
    var coin: String?

    var summary: PaymentSummary {
        PaymentSummary(recipient: recipient.description, name: name, amount: asset.text(amount), coin: coin)
    }

    func requireAmount(fitsBits bits: Int) throws(RequestError) {
        guard amount.bitCount > bits else { return }
        throw RequestError(.outOfRange, "amount", "is more than a single transaction can transfer on \(chain)")
    }
}

/// The names and symbols that rules give to one chain.
struct ChainNames: Sendable {
    static let unnamedCoin = "of the chain's coin"

    let chain: ChainName
    /// The coin first, if the rules give it a symbol.
    let currencies: [Currency]
    let recipients: KnownRecipients

    init(_ names: Names, rules: [Rule] = [], on chain: ChainName) {
        let (network, chainID) = (chain.network, chain.ruleID)
        self.chain = chain
        let speller = Speller(network, chainID: chainID, names: names)
        let coin = speller.unit(of: .coin).map { Currency(symbol: $0.symbol, decimals: $0.decimals, contract: nil) }
        let tokens = names.assets(on: network).filter { $0.isOn(chainID) }.compactMap { asset in
            asset.contract.map {
                Currency(symbol: asset.symbol, decimals: asset.decimals, contract: chain.address($0.bytes))
            }
        }
        currencies = (coin.map { [$0] } ?? []) + tokens
        recipients = KnownRecipients(names, rules: rules, tokens: tokens.compactMap(\.contract), on: chain)
    }

    /// The coin, which pays the fees, even if the rules give it no symbol.
    var coin: Currency {
        currencies.first { $0.contract == nil }
            ?? Currency(symbol: Self.unnamedCoin, decimals: chain.network.coin.decimals, contract: nil)
    }

    func has(symbol: String) -> Bool { currencies.contains { $0.symbol == symbol } }

    func transfer(to written: JSONNode, amount: JSONNode, isOwnWallet: Bool = false) throws -> NamedTransfer {
        let recipient = try recipients.judge(written, isOwnWallet: isOwnWallet)
        let (units, asset) = try money(amount)
        return NamedTransfer(
            chain: chain, recipient: recipient.address, name: recipient.name, amount: units, asset: asset,
            isInRules: recipient.isInRules, coin: currencies.first { $0.contract == nil }?.symbol)
    }

    /// Refuses a payment that was accepted under earlier rules, if its name or its symbol now means something else.
    ///
    /// - Parameter token: the one that the payment moves; nil for the coin.
    func requireUnchanged(_ summary: PaymentSummary, token: [UInt8]?) throws(SignerError) {
        let named = summary.name.flatMap(recipients.address)
        let symbol = summary.money?.symbol
        let asset = currencies.first { $0.symbol == symbol }
        let hasOtherRecipient = named.map { $0.description != summary.recipient } ?? false
        let hasOtherAsset = asset.map { $0.contract?.bytes != token } ?? false
        guard hasOtherRecipient || hasOtherAsset else { return }
        throw SignerError(
            .failed, .notPermitted,
            "While the payment was waiting, the rules changed what its recipient name or asset symbol refers to.",
            hint: "check the recipient and the asset, then correct the payment under the same ID")
    }

    private func money(_ node: JSONNode) throws -> (amount: Amount, asset: Currency) {
        let words = node.kind == .string ? try node.string().split(separator: " ") : []
        guard words.count == 2 else {
            throw node.refusal(.badEncoding, "must be a number, a space and a symbol, such as \"25.5 USDC\"")
        }
        let matches = currencies.filter { $0.symbol == words[1] }
        guard matches.count == 1 else {
            let known = currencies.prefix(20).map(\.symbol).joined(separator: ", ")
            throw node.refusal(
                .outOfRange, "has a symbol that doesn't match exactly one asset on \(chain) in the rules",
                hint: known.isEmpty
                    ? #"ask the members to add it to "assets" in the rules"# : "the rules define \(known)")
        }
        let asset = matches[0]
        guard !words[0].contains(",") else {
            throw node.refusal(
                .outOfRange, "must not contain a comma",
                hint: "leave out thousands separators, and use a point only before a fraction: 1500 or 1500.25")
        }
        guard let amount = Amount(String(words[0]), decimals: asset.decimals), amount.bitCount <= 256 else {
            throw node.refusal(
                .outOfRange,
                "must be a number with at most \(asset.decimals) decimal places for \(asset.symbol)")
        }
        guard amount != .zero else { throw node.refusal(.outOfRange, "must be greater than zero") }
        return (amount, asset)
    }
}

extension Network {
    /// Whether a text has the shape of this network's addresses, even with a typo.
    func mayHaveAddress(_ text: String) -> Bool {
        let isPlain = text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x7A).contains($0 | 0x20) }
        let isLikeTron = isPlain && text.hasPrefix("T") && (33...35).contains(text.count)
        return switch family {
        case .evm: text.hasPrefix("0x")
        case .tron: isLikeTron
        case .solana: isPlain && !isLikeTron && !text.hasPrefix("0x") && (32...44).contains(text.count)
        default: false
        }
    }
}

extension ChainName {
    /// As the rules name an EVM chain; nil for any other.
    var ruleID: ChainID? { evmID.map(ChainID.number) }
}

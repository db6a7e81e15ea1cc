// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Rules
import TextFormats

/// A payment of a coin or a token, read from `to` and `amount`.
struct NamedTransfer: Sendable {
    let recipient: EthereumAddress
    /// The recipient's name in the rules.
    let name: String?
    let amount: Amount
    let asset: ChainNames.Currency

    var summary: PaymentSummary {
        PaymentSummary(recipient: recipient.description, name: name, amount: asset.text(amount))
    }

    func transfer(on chainID: Amount) throws -> EVMTransfer {
        try EVMTransfer(chainID: chainID, paying: amount, of: asset.contract, to: recipient)
    }
}

/// The names and symbols that rules give to one chain.
struct ChainNames: Sendable {
    /// The chain's coin, or a token.
    struct Currency: Hashable, Sendable {
        let symbol: String
        let decimals: Int
        /// nil for the coin.
        let contract: EthereumAddress?

        /// An amount in the smallest unit, as people write it.
        func text(_ amount: Amount) -> String { "\(amount.text(decimals: decimals)) \(symbol)" }
    }

    private let speller: Speller
    private let currencies: [Currency]
    private let addresses: [String: Names.KnownAddress]

    init(_ names: Names, chainID: Amount) throws {
        let (network, chain) = (Accounts.network, ChainID.number(chainID))
        speller = Speller(network, chainID: chain, names: names)
        var currencies: [Currency] = []
        if let coin = speller.unit(of: .coin) {
            currencies.append(Currency(symbol: coin.symbol, decimals: coin.decimals, contract: nil))
        }
        for asset in names.assets(on: network) where asset.isOn(chain) {
            guard let contract = try asset.contract.map({ try EthereumAddress($0.bytes) }) else { continue }
            currencies.append(Currency(symbol: asset.symbol, decimals: asset.decimals, contract: contract))
        }
        self.currencies = currencies
        let entries = names.addresses.filter { $0.network == network.name }.map { ($0.name, $0) }
        addresses = Dictionary(entries) { first, _ in first }
    }

    /// The coin, which pays the fees, even if the rules give it no symbol.
    var coin: Currency {
        currencies.first { $0.contract == nil }
            ?? Currency(symbol: "of the chain's coin", decimals: Accounts.network.coin.decimals, contract: nil)
    }

    func transfer(to written: JSONNode, amount: JSONNode) throws -> NamedTransfer {
        let (receiver, name) = try receiver(written)
        let isToken = currencies.contains { $0.contract == receiver }
        guard !isToken, receiver.bytes.contains(where: { $0 != 0 }) else {
            throw written.refusal(
                .outOfRange, "is \(isToken ? "a token's contract" : "the zero address"), where the money would be lost")
        }
        let (units, asset) = try money(amount)
        return NamedTransfer(recipient: receiver, name: name, amount: units, asset: asset)
    }

    /// Refuses a payment that was accepted under earlier rules, if its name or its symbol now means something else.
    func requireUnchanged(_ order: Order<EVMFamily>) throws(SignerError) {
        let (template, summary) = (order.transfer.template, order.summary)
        let recipient = template.tokenTransfer?.recipient ?? template.to
        let named = summary.name.flatMap { addresses[$0] }
        let symbol = summary.amount?.split(separator: " ").last.map(String.init)
        let asset = currencies.first { $0.symbol == symbol }
        let hasOtherRecipient = named.map { $0.address.bytes != recipient?.bytes } ?? false
        let hasOtherAsset = asset.map { $0.contract != template.tokenTransfer?.token } ?? false
        guard hasOtherRecipient || hasOtherAsset else { return }
        throw SignerError(
            .failed, .notPermitted, "While the payment waited, the rules gave its name or its symbol another meaning.",
            hint: "check the recipient and the asset, and send it with a new id")
    }

    private func receiver(_ node: JSONNode) throws -> (address: EthereumAddress, name: String?) {
        let text = try node.string()
        if let known = addresses[text] {
            guard known.memo == nil else {
                throw node.refusal(.notSupported, "names an address with a memo, which this payment cannot carry")
            }
            return (try EthereumAddress(known.address.bytes), known.name)
        }
        guard text.hasPrefix("0x") else {
            let similar = addresses.keys.filter { $0.lowercased() == text.lowercased() }.min()
            throw node.refusal(
                .outOfRange, "is neither an address nor a name in the rules",
                hint: similar.map { "did you mean \(ForeignText.quoted($0))?" })
        }
        guard (try? node.hex(count: 20)) != nil else {
            throw node.refusal(.badEncoding, "must be an address: 0x and 40 hexadecimal digits")
        }
        let address = try EthereumAddress(node)
        return (address, speller.name(of: Address(bytes: address.bytes, text: text)))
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
                .outOfRange, "has a symbol that the rules do not give to one asset of this chain",
                hint: known.isEmpty ? "members add it to \"assets\" in the rules" : "the rules have \(known)")
        }
        let asset = matches[0]
        guard let amount = Amount(String(words[0]), decimals: asset.decimals), amount.bitCount <= 256 else {
            throw node.refusal(
                .outOfRange,
                "must be a number with at most \(asset.decimals) digits after its point, as \(asset.symbol) has")
        }
        guard amount != .zero else { throw node.refusal(.outOfRange, "must be more than zero") }
        return (amount, asset)
    }
}

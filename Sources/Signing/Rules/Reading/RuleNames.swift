// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Intent
package import Networks
import TextFormats

/// The symbols and names of a document, as they hold on the chains of one rule.
struct RuleNames: Sendable {
    let vocabulary: Vocabulary
    /// nil for a rule that allows only exports.
    let network: Network?
    /// nil for any.
    let chainIDs: Set<ChainID>?
    /// Otherwise, an address of another chain is a mistake.
    let reachesOtherChains: Bool

    /// No address is shorter, so a shorter text was meant as a name.
    private static let shortestAddress = 26

    /// An address, the name of one, or the symbol of a token.
    func payee(_ node: JSONNode) throws -> Payee {
        try payee(node) { try vocabulary.formats.payee(in: $0, on: $1, mayBeOfOtherChain: reachesOtherChains) }
    }

    private func payee(_ node: JSONNode, read: (JSONNode, Network) throws -> Payee) throws -> Payee {
        guard let network else { throw NetworkName.missing }
        let text = try node.string()
        if let known = vocabulary.names.addresses.first(where: { $0.name == text && $0.network == network.name }) {
            return Payee(known.address, memo: known.memo)
        }
        let contracts = Set(assets(named: text).compactMap(\.contract))
        if let contract = contracts.first, contracts.count == 1 { return Payee(contract, memo: nil) }
        do {
            return try read(node, network)
        } catch  where text.utf8.count < Self.shortestAddress && !text.hasPrefix("0x") {
            guard contracts.isEmpty else {
                throw node.refusal(
                    .badRules, "is the symbol of a token that has a different contract on each chain",
                    hint: "use the contract address instead")
            }
            throw node.refusal(
                .badRules, "is neither an address nor a name listed in \"addresses\" for \(network.name)")
        }
    }

    /// The same where no memo can be demanded.
    func address(_ node: JSONNode) throws -> Address { try withoutMemo(payee(node), node) }

    /// A contract or a token, its name, or its symbol.
    func contract(_ node: JSONNode) throws -> Address {
        let token = try payee(node) { Payee(try vocabulary.formats.token(in: $0, on: $1), memo: nil) }
        return try withoutMemo(token, node)
    }

    private func withoutMemo(_ payee: Payee, _ node: JSONNode) throws -> Address {
        guard payee.memo == nil else {
            throw node.refusal(.badRules, #"refers to an address with a memo, which is only allowed in "to""#)
        }
        return payee.address
    }

    /// The assets with a symbol on the rule's chains.
    func assets(named symbol: String) -> [Names.KnownAsset] {
        guard let network else { return [] }
        return vocabulary.names.assets(on: network).filter { asset in
            let isOnChain = asset.chainID.flatMap { chainIDs?.contains($0) } ?? true
            return isOnChain && asset.isCalled(symbol)
        }
    }

    /// The same, or a refusal of the field that names the symbol.
    func requireAssets(named symbol: String, in node: JSONNode) throws -> [Names.KnownAsset] {
        let assets = assets(named: symbol)
        guard assets.isEmpty else { return assets }
        throw node.refusal(
            .badRules,
            """
            uses the symbol \(ForeignText.quoted(String(symbol.prefix(16)))), which doesn't match any asset on \
            this rule's chains
            """,
            hint: network?.family.hasManyCoins == true
                ? #"add it to "assets", for example {"symbol":"ETH","chain":"ethereum","chain_id":1}"#
                : #"add it to "assets", with "chain", "contract" and "decimals""#)
    }

    /// An address for members, with its name or its symbol.
    func text(_ payee: Payee) -> String {
        let label = name(of: payee).map { "\"\($0)\"" } ?? symbol(of: payee.address)
        return "\(payee)" + (label.map { " (\($0))" } ?? "")
    }

    func text(_ address: Address) -> String { text(Payee(address, memo: nil)) }

    /// Its name or its symbol alone, if it has one. The name stands inside a sentence, and must not seem to end it.
    func shortText(_ payee: Payee) -> String {
        name(of: payee).map(ForeignText.quoted) ?? symbol(of: payee.address) ?? "\(payee)"
    }

    func shortText(_ address: Address) -> String { shortText(Payee(address, memo: nil)) }

    private func name(of payee: Payee) -> String? {
        guard let network else { return nil }
        return vocabulary.names.entries(of: payee.address, on: network).first { $0.memo == payee.memo }?.name
    }

    private func symbol(of token: Address) -> String? {
        vocabulary.names.assets.first { $0.contract == token && assets(named: $0.symbol).contains($0) }?.symbol
    }

    /// A value that a rule names, for members.
    func text(_ value: Value) -> String {
        switch value {
        case .number(let number): number.description
        case .truth(let truth): "\(truth)"
        case .address(let address): text(address)
        case .bytes(let bytes): "0x" + Hex.encode(bytes)
        case .text(let text): ForeignText.quoted(String(decoding: text, as: UTF8.self))
        case .list, .tuple: "…"
        }
    }
}

extension AddressFormats {
    /// An address in any of its forms.
    package func payee(in node: JSONNode, on network: Network, mayBeOfOtherChain: Bool) throws -> Payee {
        if let tagged = try taggedAddress(in: node, on: network) { return Payee(tagged.address, memo: tagged.memo) }
        if mayBeOfOtherChain { return Payee(try receiver(in: node, on: network), memo: nil) }
        return Payee(try address(in: node, on: network), memo: nil)
    }
}

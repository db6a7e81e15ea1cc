// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import Networks
import QuotedText
import Rules
import Session
import TextFormats

/// An address that may be paid, as far as the rules can tell. ``AccountKind`` has what only the chain can.
struct Recipient: Sendable {
    let address: Address
    let name: String?
    /// Whether it has a name, or is on an allowlist.
    let isInRules: Bool
}

/// The recipients that the rules know on one chain.
struct KnownRecipients: Sendable {
    private let chain: ChainName
    private let names: Names
    private let byName: [String: Names.KnownAddress]
    private let allowlisted: Set<Address>
    private let tokens: [Address]
    private let byEnds: [AddressEnds: Address]

    init(_ names: Names, rules: [Rule], tokens: [Address], on chain: ChainName) {
        let entries = names.addresses.filter { $0.network == chain.network.name }
        let payees = rules.filter { $0.kind.network == chain.network }.flatMap { $0.receivers.payees ?? [] }
        self.chain = chain
        self.names = names
        self.tokens = tokens
        byName = Dictionary(entries.map { ($0.name, $0) }) { first, _ in first }
        allowlisted = Set(payees.map(\.address))
        let all = entries.map(\.address) + payees.map(\.address)
        byEnds = Dictionary(all.map { (AddressEnds($0.description), $0) }) { first, _ in first }
    }

    func address(named name: String) -> Address? { byName[name].map { chain.address($0.address.bytes) } }

    /// Whether the address is on an allowlist, or has a name for any chain of the network.
    func contains(_ address: Address) -> Bool {
        allowlisted.contains(address) || !names.entries(of: address, on: chain.network).isEmpty
    }

    /// The first of those addresses that has these ends.
    func original(with ends: AddressEnds) -> Original? {
        guard let address = byEnds[ends] else { return nil }
        let name = names.entries(of: address, on: chain.network).first.map { Original.quoted($0.name) }
        return Original(address: address.description, words: name ?? "an allowlisted recipient")
    }

    /// Whether the rules give this name or address only for other chains.
    func isForOtherChains(_ node: JSONNode) -> Bool {
        guard let entries = try? read(node).entries else { return false }
        return !entries.isEmpty && !entries.contains(where: isOnChain)
    }

    /// Judges the field `to`. A name and its address get the same result.
    ///
    /// - Parameter isOwnWallet: whether the request has `to_wallet`. The enclave then proves that it holds the key.
    func judge(_ node: JSONNode, isOwnWallet: Bool = false) throws -> Recipient {
        let (address, entries) = try read(node)
        let onChain = entries.filter(isOnChain)
        if onChain.isEmpty, !isOwnWallet, let other = entries.first { throw wrongChain(of: other, node) }
        let entry = onChain.first { $0.memo == nil }
        guard entry != nil || onChain.isEmpty else {
            throw node.refusal(
                .notSupported, "refers to an address with a memo, which this payment cannot include",
                hint: "build the transaction with its memo, and sign it with renclave wallet sign")
        }
        guard !tokens.contains(address) else {
            throw node.refusal(.outOfRange, "is a token's contract, so the money would be lost")
        }
        guard address.bytes.contains(where: { $0 != 0 }) else {
            throw node.refusal(.outOfRange, "is the zero address, so the money would be lost")
        }
        let isInRules = entry != nil || allowlisted.contains(address)
        guard isInRules || !hasLostItsCase(address) else {
            throw node.refusal(
                .outOfRange, "has letters of only one case, but Solana addresses are case-sensitive",
                hint: "use the address exactly as the recipient gave it; a program may have changed its case")
        }
        return Recipient(address: address, name: entry?.name, isInRules: isInRules)
    }

    /// - Returns: the entry of a name, or all entries of an address.
    private func read(_ node: JSONNode) throws -> (address: Address, entries: [Names.KnownAddress]) {
        let text = try node.string()
        if let known = byName[text] { return (chain.address(known.address.bytes), [known]) }
        guard chain.network.mayHaveAddress(text) else {
            let similar = name(like: text)
            throw node.refusal(
                .outOfRange, "is neither an address nor a name in the rules",
                hint: similar.map { "did you mean \(ForeignText.quoted($0))?" })
        }
        let address = try chain.network.address(in: node)
        return (address, names.entries(of: address, on: chain.network))
    }

    /// A name with other digits, or without a common start or end, is more likely someone else's than a typo.
    private func name(like text: String) -> String? {
        let typed = text.lowercased()
        let digits = typed.filter(\.isNumber)
        let candidates = byName.keys.filter { name in
            guard abs(name.utf8.count - text.utf8.count) <= 2 else { return false }
            let known = name.lowercased()
            let sharesEnd = known.prefix(2) == typed.prefix(2) || known.suffix(2) == typed.suffix(2)
            return sharesEnd && known.filter(\.isNumber) == digits
        }.sorted()
        let nearest = FieldSuggestion.nearest(to: typed, among: candidates.map { $0.lowercased() })
        return candidates.first { $0.lowercased() == nearest }
    }

    private func isOnChain(_ entry: Names.KnownAddress) -> Bool { entry.isOn(chain.ruleID) }

    /// Solana's addresses have no checksum. Fewer than one real address in a billion has only one case.
    private func hasLostItsCase(_ address: Address) -> Bool {
        guard case .solana = chain.network.family else { return false }
        return !address.description.contains(where: \.isUppercase)
            || !address.description.contains(where: \.isLowercase)
    }

    private func wrongChain(of entry: Names.KnownAddress, _ node: JSONNode) -> RequestError {
        let chains = (entry.chainIDs ?? []).map { ChainName("\($0)")?.description ?? "\($0)" }.sorted()
        return node.refusal(
            .outOfRange, "was added to the rules for \(chains.joined(separator: " and ")), not for \(chain)",
            hint:
                "if the recipient confirms this address on \(chain), ask a member to run renclave rules add recipient "
                + "\(entry.name.shellWord) \(entry.address) --chain \(chain.word) --propose")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
import Networks
import Protocol
import TextFormats

/// The `assets`, `addresses`, `wallets` and `budgets` of a document, with which its rules are read.
final class Vocabulary: Sendable {
    let names: Names
    let budgets: [Budget]
    let formats: any AddressFormats

    init(_ document: JSONBody, formats: any AddressFormats) throws {
        var assets: [Names.KnownAsset] = []
        for node in try document["assets"]?.elements(atMost: SigningRules.mostEntries) ?? [] {
            let new = try Self.asset(node, formats)
            let neighbours = assets.filter { $0.network == new.network && $0.isOn(new.chainID) }
            guard !neighbours.contains(where: { $0.contract == new.contract || $0.symbol == new.symbol }) else {
                throw node.refusal(.badRules, "has the same symbol or contract as an earlier asset on that chain")
            }
            assets.append(new)
        }
        var addresses: [Names.KnownAddress] = []
        for node in try document["addresses"]?.elements(atMost: SigningRules.mostEntries) ?? [] {
            let new = try Self.address(node, formats)
            guard !addresses.contains(where: { $0.network == new.network && $0.name == new.name }) else {
                throw node.refusal(.badRules, "has the same name as an earlier address on that chain")
            }
            addresses.append(new)
        }
        let names = Names(
            assets: assets, addresses: addresses, wallets: try Names.KnownWallet.all(in: document["wallets"]))
        budgets = try document["budgets"]?.elements(atMost: Limits.budgets).map { try Budget($0, names: names) } ?? []
        guard Set(budgets.map(\.name)).count == budgets.count else {
            throw RequestError(.badRules, "budgets", "contains a duplicate name")
        }
        self.names = names
        self.formats = formats
    }

    /// The budgets in a rule's list, in the order of the document.
    func budgets(namedBy node: JSONNode) throws -> [Budget] {
        let names = try node.set { entry in
            let name = try entry.string()
            guard budgets.contains(where: { $0.name == name }) else {
                throw entry.refusal(.badRules, #"is not in the "budgets" list"#)
            }
            return name
        }
        let listed = budgets.filter { names.contains($0.name) }
        // So a fee budget only ever narrows a rule, and no check takes its asset for counted when it isn't.
        let counted = Set(listed.filter { !$0.countsOnlyFees }.map(\.identity.symbol))
        if let alone = listed.first(where: { !counted.contains($0.identity.symbol) }) {
            throw node.refusal(
                .badRules,
                "includes \"\(alone.name)\", which counts only fees, but no other budget in \(alone.identity.symbol)",
                hint: #"add one, or remove "only_fees" from that budget"#)
        }
        return listed
    }

    private static func asset(_ node: JSONNode, _ formats: any AddressFormats) throws -> Names.KnownAsset {
        let object = try node.object(["symbol", "chain", "chain_id", "contract", "decimals"])
        let written = try object.required("symbol")
        let symbol = try written.string()
        let isPlain = symbol.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        guard isPlain, (1...16).contains(symbol.count) else {
            throw written.refusal(.badRules, "must have 1 to 16 letters, digits, periods, underscores or hyphens")
        }
        let network = try NetworkName().read(object.required("chain"))
        if network.family.chainIDs == nil, let identifier = object["chain_id"] {
            throw identifier.refusal(.badRules, "does not apply to this chain")
        }
        let chain = network.family.hasManyCoins ? try object.required("chain_id") : object["chain_id"]
        let chainID = try chain.map { try ChainID($0, on: network) }
        guard let contract = object["contract"] else {
            if let decimals = object["decimals"], try decimals.number(in: 0...77) != network.coin.decimals {
                throw decimals.refusal(
                    .badRules, "must be \(network.coin.decimals) for the coin",
                    hint: #"to define a token, add "contract""#)
            }
            return Names.KnownAsset(
                symbol, on: network, chainID: chainID, contract: nil, decimals: network.coin.decimals)
        }
        guard network.family.tokens != .unknown else {
            throw contract.refusal(.badRules, "does not apply to this chain")
        }
        guard network.family.hasManyCoins || symbol != network.coin.symbol else {
            throw written.refusal(.badRules, "is already the symbol of the chain's coin")
        }
        return Names.KnownAsset(
            symbol, on: network, chainID: chainID, contract: try formats.token(in: contract, on: network),
            decimals: try decimals(ofToken: object, on: network))
    }

    private static func decimals(ofToken object: JSONBody, on network: Network) throws -> Int {
        guard let fixed = network.family.tokenDecimals else {
            return try object.required("decimals").number(in: 0...77)
        }
        if let stated = object["decimals"], try stated.number(in: 0...77) != fixed {
            throw stated.refusal(
                .badRules, "must be \(fixed), as for every token on \(network.name)", hint: "leave it out")
        }
        return fixed
    }

    private static func address(_ node: JSONNode, _ formats: any AddressFormats) throws -> Names.KnownAddress {
        let object = try node.object(["name", "chain", "chain_ids", "address", "memo"])
        let written = try object.required("name")
        let name = try written.visibleName()
        let network = try NetworkName().read(object.required("chain"))
        guard name != "self", (try? formats.address(in: written, on: network)) == nil else {
            throw written.refusal(.badRules, "must not be an address, or \"self\"")
        }
        // A tag may be written as the number that it is.
        let memo = try object["memo"].map {
            $0.kind == .number ? Array("\(try $0.amount(bits: 64))".utf8) : try $0.utf8()
        }
        guard memo?.isEmpty != true else { throw try object.required("memo").refusal(.badRules, "must not be empty") }
        let payee = try formats.payee(in: object.required("address"), on: network, mayBeOfOtherChain: true)
        if let memo, let tag = payee.memo, memo != tag {
            throw try object.required("memo").refusal(.badRules, "doesn't match the tag embedded in the address")
        }
        if !network.family.hasManyCoins, let chains = object["chain_ids"] {
            throw chains.refusal(.badRules, "does not apply to this chain")
        }
        return Names.KnownAddress(
            name, on: network, address: payee.address, memo: payee.memo ?? memo,
            chainIDs: try object["chain_ids"]?.set { try ChainID($0, on: network) })
    }

    /// What members vouch for with these entries.
    var statements: [Statement] {
        names.wallets.map(\.statement) + names.assets.map(\.statement)
            + names.addresses.map(\.statement)
    }
}

extension Names.KnownAddress {
    fileprivate var statement: Statement {
        let chains = chainIDs.map { " " + $0.map { "\($0)" }.sorted().joined(separator: ", ") } ?? ""
        return ("Address", "\"\(name)\" on \(network)\(chains) is \(Payee(address, memo: memo))")
    }
}

extension Names.KnownAsset {
    /// What members vouch for with its entry.
    package var statement: Statement {
        if contract == nil, let known = Network.all.first(where: { $0.name == network }),
            let title = chainID?.knownName(on: known)
        {
            return ("Asset", "Fees on \(title) are paid in \(symbol)")
        }
        let chain = network + (chainID.map { " \($0)" } ?? "")
        let what = contract.map { "the token \($0), with \(decimals) decimals" } ?? "the coin"
        return ("Asset", "\(symbol) on \(chain) is \(what)")
    }
}

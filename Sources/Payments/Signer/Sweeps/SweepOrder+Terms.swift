// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Intent
import Networks
import NodeAccess
import QuotedText
import Rules
import Session
import SignerAPI

// Finds what an order names in the rules.

extension SweepOrder {
    var depositType: String { seedType ?? "deposit" }

    /// It never guesses: the order's chain or its asset must leave exactly one.
    func payingChain(among terms: PaymentTerms, under rules: SigningRules) async throws -> any PayingChain {
        if let text = chain { return try await terms.payments.requireChain(named: text) }
        var fitting: [any PayingChain] = []
        for each in terms.payments.chains {
            let name = try await each.context.nodes.name()
            if terms.rules.names(on: name, in: rules).has(symbol: symbol) { fitting.append(each) }
        }
        guard fitting.count <= 1 else {
            throw RequestError(
                .missingField, field: "chain", message: "The signer has this asset on more than one chain.",
                hint: "specify the chain in the chain field, or with --chain")
        }
        // The first chain then explains what is wrong with the asset.
        return fitting.first ?? terms.payments.chains[0]
    }

    func asset(among names: ChainNames) throws(RequestError) -> Currency {
        let assets = names.currencies.filter { $0.symbol == symbol }
        guard assets.count == 1 else {
            throw RequestError(
                .outOfRange, field: "symbol", message: "The rules have no asset \(symbol.quoted) on \(names.chain).",
                hint: "Members can add it with: renclave rules add deposits")
        }
        return assets[0]
    }

    /// A mistyped type names other wallets, which are all empty.
    func requireRuleForType(among rules: SigningRules, on network: Network) throws(RequestError) {
        let paying = rules.rules.filter { $0.kind.network == network && $0.kind.allowsTransactions }.map(\.wallets)
        let types = Set(paying.flatMap(\.seedTypes))
        let typesOfNamed = paying.flatMap(\.origins).map { Array($0.type.utf8) }
        guard !types.union(typesOfNamed).contains(Array(depositType.utf8)) else { return }
        let others = types.map { "--type \(String(decoding: $0, as: UTF8.self).shellWord)" }.sorted()
        throw RequestError(
            .outOfRange, field: "seed_type",
            message: "No rule lets wallets of type \(depositType.quoted) send on this chain. Nothing was swept.",
            hint: others.isEmpty
                ? "Members can add one. See: renclave rules add deposits --help"
                : "The rules cover \(others.joined(separator: " and "))")
    }

    /// The recipient, or the wallet that pays the top-ups.
    func wallet(named name: String, in rules: SigningRules, on network: Network) throws(RequestError) -> WalletSource {
        guard let wallet = rules.wallet(named: name), wallet.hasKeys(for: network) else {
            throw RequestError(
                .badWallet, message: "The rules have no wallet named \(name.quoted) on \(network.name).",
                hint: "To list the wallets, run: renclave wallet list")
        }
        if let origin = wallet.origin, origin.type == depositType,
            deposits.contains(where: { $0.utf8.elementsEqual(origin.data.utf8) })
        {
            throw RequestError(
                .outOfRange, field: "deposits",
                message: "The wallet \(name.quoted) is one of the deposit wallets to sweep. Remove "
                    + "\(origin.data.quoted) from the deposits.")
        }
        return wallet
    }
}

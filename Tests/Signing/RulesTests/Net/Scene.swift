// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Networks
import RuleAnalysis
import Rules
import TextFormats
import VectorKit

typealias Fields = [String: JSONValue]

extension SeededGenerator {
    mutating func any<Value>(of values: [Value]) -> Value { values[Int(next() % UInt64(values.count))] }
    mutating func oneIn(_ count: UInt64) -> Bool { next() % count == 0 }
}

extension JSONValue {
    static func sorted(_ fields: Fields) -> JSONValue {
        .object(fields.sorted { $0.key < $1.key }.map { JSONMember(name: $0.key, value: $0.value) })
    }

    static func texts(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }
}

/// A generated document, with the requests of its network. Its rules are written around a few of them, the models, so
/// that many requests match or fail narrowly. Not every document loads.
struct Scene: CustomStringConvertible {
    struct Token {
        let symbol: String
        let contract: Address
        let decimals: Int
    }

    let network: Network
    let models: [Specimen]
    let tokens: [Token]
    var assets: [Fields] = []
    var addresses: [Fields] = []
    var budgets: [Fields] = []
    var wallets: [Fields] = []
    var rules: [Fields] = []
    /// Beside those that the frozen verdicts have.
    var furtherRequests: [Specimen] = []
    var random: SeededGenerator

    /// - Parameter flaws: the most random changes of each rule, after it was made to fit its model.
    init(seed: UInt64, ruleCount: Int, flaws: Int, among specimens: [Specimen] = Specimen.all) {
        var random = SeededGenerator(seed: seed)
        let first = random.any(of: specimens)
        let network = first.network
        let alike = specimens.filter { $0.network == network }
        self.network = network
        models = [first, random.any(of: alike)]
        var contracts: [Address] = []
        for contract in models.flatMap(\.tokens) where !contracts.contains(contract) { contracts.append(contract) }
        tokens = contracts.enumerated().map { place, contract in
            Token(symbol: "T\(place)", contract: contract, decimals: network.family.tokenDecimals ?? 2)
        }
        self.random = random
        writeVocabulary()
        for place in 0..<ruleCount {
            var rule = newRule(named: "\(place)")
            for _ in 0..<self.random.any(of: Array(0...flaws)) { change(&rule) }
            rules.append(rule)
        }
    }

    /// Exports have no network, and are tried with the rules for Ethereum.
    var requests: [Specimen] { Specimen.all.filter { $0.network == network } + furtherRequests + ofOtherWallets }

    var coin: String { network.coin.symbol }

    /// On Ethereum, those of the models, and one more.
    var chains: [ChainID] {
        let named = models.compactMap { $0.use.intent?.chainID } + [.number(Amount(1))]
        return network.family.hasManyCoins ? Set(named).sorted() : []
    }

    func entry(_ symbol: String, of token: Token?, on chain: ChainID?) -> Fields {
        var fields: Fields = ["symbol": .string(symbol), "chain": .string(network.name)]
        fields["chain_id"] = chain?.json
        fields["contract"] = token.map { .string("\($0.contract)") }
        fields["decimals"] = token.map { .number($0.decimals) }
        return fields
    }

    private mutating func writeVocabulary() {
        for chain in chains { assets.append(entry(random.oneIn(8) ? "POL" : coin, of: nil, on: chain)) }
        for token in tokens {
            let places: [ChainID?] = chains.isEmpty ? [nil] : chains.filter { _ in !random.oneIn(8) }
            assets += places.map { entry(token.symbol, of: token, on: $0) }
        }
        for (place, model) in models.enumerated() {
            guard let receiver = model.receivers.first, let memo = model.use.intent?.customerMarks.first else {
                continue
            }
            addresses.append([
                "name": .string("Exchange \(place)"), "chain": .string(network.name),
                "address": .string("\(receiver)"), "memo": .string(String(decoding: memo, as: UTF8.self)),
            ])
        }
        let known = Set(assets.compactMap { $0["symbol"]?.text } + (chains.isEmpty ? [coin] : []))
        for symbol in known.sorted() {
            for name in ["daily", "hourly"] {
                budgets.append([
                    "name": .string("\(name) \(symbol)"), "limit": budgetLimit(in: symbol),
                    "window": name == "daily" ? "24h" : "1h",
                ])
            }
        }
    }

    mutating func budgetLimit(in symbol: String) -> JSONValue {
        let token = tokens.first { $0.symbol == symbol }
        let costs = models.map { token == nil ? $0.coins + $0.fee : $0.tokenAmount }
        let amount = min((costs.max() ?? .zero).times(random.any(of: [1, 2, 10]), plus: 100), .highest)
        return .string("\(amount.text(decimals: token?.decimals ?? network.coin.decimals)) \(symbol)")
    }

    var document: [UInt8] {
        let callers = zip(["app", "other"], World.recipients).map { name, key in
            JSONValue.fields(["name": .string(name), "public_key": .string(String(key.prefix(130)))])
        }
        let passkey = JSONValue.fields([
            "origin": "http://localhost", "id": "AA", "public_key": .string(String(World.recipients[1].prefix(130))),
        ])
        return JSONValue.fields([
            "format": "renclave/rules/v1", "quorum_key": .string(World.wallets[0]), "namespace": "test", "version": 1,
            "valid_until": "2100-01-01", "callers": .array(callers), "assets": .array(assets.map(JSONValue.sorted)),
            "addresses": .array(addresses.map(JSONValue.sorted)), "budgets": .array(budgets.map(JSONValue.sorted)),
            "wallets": wallets.isEmpty ? nil : .array(wallets.map(JSONValue.sorted)),
            "approvers": [
                .fields(["name": "dora", "public_key": .string(World.recipients[0])]),
                .fields(["name": "erik", "passkey": passkey]),
            ],
            "rules": .array(rules.map(JSONValue.sorted)),
        ]).compact()
    }

    var description: String {
        let parts = [
            ("wallets", wallets), ("assets", assets), ("addresses", addresses), ("budgets", budgets), ("rules", rules),
        ]
        return parts.flatMap { name, entries in
            entries.map { "\(name): " + String(decoding: JSONValue.sorted($0).compact(), as: UTF8.self) }
        }.joined(separator: "\n")
    }

    /// Puts a rule before the last one that is nearly the same, but has approvals. It takes some of its requests away.
    mutating func guardLastRule() {
        guard var rule = rules.last else { return }
        rule.merge(["name": "guard", "approvals": 2]) { $1 }
        rule["budgets"] = nil
        let limit = random.any(of: ["max_fee", "max_fee", "max_value", "max_amount", "to", "chain_ids"])
        rule[limit] = value(of: limit, models[0])
        rules.insert(rule, at: rules.count - 1)
    }

    /// Lets some rules ask one person, whose passkey is enough or not, and keep their budgets.
    mutating func addPasskeys() {
        for place in rules.indices where !random.oneIn(4) {
            let passkeys: JSONValue = random.oneIn(4) ? 0 : 1
            rules[place].merge(["approvals": 1, "approvers": ["alice", "erik"], "passkeys": passkeys]) { $1 }
        }
    }

    /// The same scene, with `passkey_lists` in each rule that has passkeys and budgets.
    var withPasskeyLists: Scene {
        var scene = self
        for place in rules.indices where rules[place]["passkeys"] == .number(1) && rules[place]["budgets"] != nil {
            scene.rules[place]["passkey_lists"] = .bool(true)
        }
        return scene
    }

    /// Gives each rule with budgets a large one for the coin of another chain. Each symbol gets one more chain, so that
    /// its budgets stay valid if an entry changes.
    mutating func addLargeBudget() {
        guard network.family.hasManyCoins else { return }
        assets.append(entry("POL", of: nil, on: .number(Amount(137))))
        assets.append(entry(coin, of: nil, on: .number(Amount(10))))
        assets += tokens.map { entry($0.symbol, of: $0, on: .number(Amount(10))) }
        budgets.append(["name": "large", "limit": "100000 POL", "window": "24h"])
        for place in rules.indices {
            if case .array(let names) = rules[place]["budgets"] { rules[place]["budgets"] = .array(names + ["large"]) }
        }
    }

    /// One change that an author could make.
    mutating func revise() {
        let (place, other) = (random.any(of: Array(rules.indices)), random.any(of: Array(rules.indices)))
        switch random.next() % 9 {
        case 0: rules.remove(at: place)
        case 1: rules.swapAt(place, other)
        case 2: rules.insert(newRule(named: "new"), at: place)
        case 3:
            guard !budgets.isEmpty else { return }
            let budget = random.any(of: Array(budgets.indices))
            let symbol = budgets[budget]["limit"]?.text?.split(separator: " ", maxSplits: 1).last ?? ""
            budgets[budget]["limit"] = budgetLimit(in: String(symbol))
            if random.oneIn(4) { budgets[budget]["window"] = "10m" }
        default:
            var rule = rules[place]
            change(&rule)
            rules[place] = rule
        }
    }

    /// Renames a coin, removes a token, or changes its decimals.
    mutating func reviseAssets() {
        guard !assets.isEmpty else { return }
        let place = random.any(of: Array(assets.indices.prefix(4)))
        if assets[place]["contract"] == nil {
            assets[place]["symbol"] = assets[place]["symbol"] == "POL" ? .string(coin) : "POL"
        } else if random.oneIn(2) {
            assets.remove(at: place)
        } else {
            assets[place]["decimals"] = 3
        }
    }
}

extension Specimen {
    var network: Network { use.intent?.network ?? Network.all.filter { $0.name == "ethereum" }[0] }
    var coins: Amount { use.intent?.coins ?? .zero }
    var fee: Amount { use.intent?.fee?.amount ?? .zero }

    /// The call of ``Cast/supply`` is taken to spend up to 300 of the contract's own token.
    var callsSupply: Bool { use.intent?.calls.first.map { $0.method == nil && $0.data.count >= 100 } == true }
    var tokenAmount: Amount { callsSupply ? Amount(300) : use.intent?.tokens ?? .zero }

    var tokens: [Address] {
        guard let intent = use.intent else { return [] }
        let called = callsSupply ? intent.calls.map(\.contract) : []
        return (intent.spending.map(\.asset) + intent.trusted).compactMap(\.contract) + called
    }

    var receivers: [Address] {
        guard let intent = use.intent else { return [] }
        return (intent.transfers + intent.stakes).map(\.receiver.address) + intent.delegations.compactMap(\.target)
    }
}

extension ChainID {
    var json: JSONValue { number.map { .number($0.low) } ?? .string(description) }
}

extension JSONValue {
    var text: String? {
        if case .string(let text) = self { text } else { nil }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import RuleAnalysis
import RuleEditing
import Rules
import Session
import TextFormats
import VectorKit

/// The commands that edit rules.
enum EditKind: CaseIterable {
    case addLimit, addCaller, addWallet, addReceiver, addApprover, addBudget, lowerBudget
    case removeCaller, removeWallet, removeReceiver, removeApprover, removeBudget

    /// Whether it permits nothing new, if it is for all rules that it fits.
    var onlyTightens: Bool {
        [.addBudget, .lowerBudget, .removeCaller, .removeWallet, .removeReceiver, .removeApprover].contains(self)
    }
}

extension BudgetTerms {
    init(_ amount: String, _ symbol: String, named name: String) {
        self.init(amount, symbol)
        self.name = name
    }
}

/// Draws the options of commands from a few values, so that the commands meet the same rules again.
struct RandomEdit {
    static let callers = ["payouts", "agent", "refunds"]
    private static let wallets = [("fees", "hot"), ("vault", "cold")].map { name, type in
        Names.KnownWallet(name, .derived(WalletOrigin(type: type, data: name, strength: 256)))
    }
    private static let chains: [(network: String, id: UInt64?, token: String)] = [
        ("ethereum", 8453, "USDC"), ("ethereum", 8453, "USDC"), ("ethereum", 1, "USDT"), ("solana", nil, "USDC"),
    ]

    private var random: SeededGenerator

    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
    }

    mutating func any<Value>(_ values: [Value]) -> Value { values[Int(random.next() % UInt64(values.count))] }

    private mutating func any(_ values: [String], or other: String) -> String { values.isEmpty ? other : any(values) }

    static func address(_ byte: UInt8, on network: Network) -> String {
        guard network.name == "solana" else { return "0x" + Hex.encode(Array(repeating: byte, count: 20)) }
        return byte == 0x11
            ? "4vJ9JU1bJJE96FWSJKvHsmmFADCg4gpZQff4P3bkLKi" : "8qbHbw2BbbTHBW1sbeqakYXVKRQM8Ne7pLK7m6CVfeR"
    }

    static func terms(on network: String = "ethereum", chain: UInt64? = 1) throws -> DailyRules.Terms {
        guard let network = Network(named: network) else { throw CommandFailure.failed("There is no such network.") }
        return DailyRules.Terms(daily: "100", on: network, chainID: chain.map { .number(Amount($0)) })
    }

    mutating func terms() throws -> DailyRules.Terms {
        let chain = any(Self.chains)
        var terms = try Self.terms(on: chain.network, chain: chain.id)
        terms.token = any([nil, chain.token])
        terms.wallet = any([nil, nil, Self.wallets[0], Self.wallets[1]])
        terms.receivers = any([[], ["Ann=" + Self.address(0x11, on: terms.network)]])
        return terms
    }

    mutating func apply(_ kind: EditKind, to draft: inout RulesDraft, _ choice: RulesDraft.Choice) throws {
        let (rules, caller) = (draft.before, any(Self.callers))
        let entry = rules.callers.contains { $0.name == caller } ? nil : EditedRules.entry(ofCaller: caller)
        let removal = RulesDraft.Removal(from: choice, removesRules: any([false, true]))
        switch kind {
        case .addLimit:
            let name = "limit \(rules.version)"
            var terms = try terms()
            terms.paysAnyone = terms.receivers.isEmpty
            terms.isAdditional = true
            try draft.addLimit(DailyRules(terms, label: name), named: name, caller: caller, entry: entry)
        case .addCaller: try draft.addCaller(caller, entry: entry, to: choice)
        case .addWallet: try draft.addWallet(any(Self.wallets), to: choice)
        case .addReceiver:
            let (network, (name, byte)) = (try terms().network, any([("Ann", UInt8(0x11)), ("Ben", 0x22)]))
            try draft.addReceiver(
                name, address: Self.address(byte, on: network), memo: nil, on: ChainWord(network), to: choice,
                closesOpenRules: any([false, true]))
        case .addApprover:
            let name = any(["dora", "erik"])
            let credential = rules.approvers.contains { $0.name == name } ? .known : EditedRules.credential(of: name)
            try draft.addApprover(name, credential, passkeys: any([nil, nil, 1]), to: choice)
        case .addBudget:
            var terms = BudgetTerms("500", any(["ETH", "USDC", "SOL"]), named: "weekly \(rules.version)")
            terms.window = "7d"
            terms.isNew = true
            try draft.setBudget(terms, for: choice)
        case .lowerBudget:
            guard !rules.budgets.isEmpty else { return }
            let budget = any(rules.budgets)
            try draft.setBudget(BudgetTerms("0.001", budget.identity.symbol, named: budget.name), for: .fitting)
        case .removeCaller: try draft.removeCaller(caller, removal)
        case .removeWallet: try draft.removeWallet(any(Self.wallets).name, removal)
        case .removeReceiver: try draft.removeReceiver(any(["Ann", "Ben"]), on: nil, removal)
        case .removeApprover: try draft.removeApprover(any(rules.approvers.map(\.name) + ["carol"]), removal)
        case .removeBudget: try draft.removeBudget(any(rules.budgets.map(\.name), or: "none"), removal)
        }
    }

    /// Mostly all rules that fit.
    mutating func choice(among rules: SigningRules) -> RulesDraft.Choice {
        any([false, false, true]) ? .named([any(rules.rules.map(\.name), or: "none")]) : .fitting
    }
}

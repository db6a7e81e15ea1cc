// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Members
import Networks
import QuotedText
import Rules
package import Session
package import TextFormats

/// Which deposits a caller may sweep, and where to.
package struct DepositTerms {
    let seedType: String
    /// The names of wallets in the rules.
    let destination: String
    let gasWallet: String

    package init(seedType: String, destination: String, gasWallet: String) {
        self.seedType = seedType
        self.destination = destination
        self.gasWallet = gasWallet
    }
}

extension RulesDraft {
    /// Adds a rule that moves deposits to one wallet, and for a token another one that pays them their fees.
    ///
    /// - Parameters:
    ///   - given: the rule's name; nil for one such as `sweep USDC on Base`.
    ///   - entry: for `callers`; nil if the document has it.
    package mutating func addDeposits(
        _ deposits: DepositTerms, within limit: DailyRules.Terms, named given: String?, caller: String,
        entry: JSONValue?
    ) throws(CommandFailure) {
        let network = limit.network
        guard network.family.paysOwnWallets else {
            throw .misuse("Sweeps are only supported on EVM chains, Solana and Tron.")
        }
        var terms = limit
        terms.isForSweeps = true
        let subject = try DailyRules(terms).subject
        let name = given ?? "sweep \(subject)"
        var daily = try DailyRules(terms, label: name)
        try daily.requireSweepableChain()
        guard !before.rules.contains(where: { $0.name == name }) else {
            throw .failed("The rule \(name.quoted) already exists.", hint: "Choose another name with --name.")
        }
        for wallet in [deposits.destination, deposits.gasWallet] { try requireWallet(wallet, on: network) }
        daily.continuedBudgets = try addOrContinue(daily.budgets)
        remarks += daily.remarks
        try addVocabulary(of: daily, callerEntry: entry)
        let shared = daily.subjects(caller: caller).filter { $0.name != "seed_types" }
        func rule(_ name: String, _ fields: [(name: String, value: JSONValue?)], _ rest: [JSONMember]) -> JSONValue {
            .object(DailyRules.members([("name", .string(name))]) + shared + DailyRules.members(fields) + rest)
        }
        let types = JSONValue.array([.string(deposits.seedType)])
        var rules = [
            rule(
                name, [("seed_types", types), ("to_wallets", .array([.string(deposits.destination)]))], daily.conditions
            )
        ]
        if daily.token != nil {
            let topUp: [(name: String, value: JSONValue?)] = [
                ("wallets", .array([.string(deposits.gasWallet)])), ("to_seed_types", types),
                ("max_value", .string(daily.mostFee)), ("budgets", .array([.string(daily.feeBudget)])),
            ]
            rules.append(
                rule("\(name), gas", topUp, daily.conditions.filter { ["max_fee", "also"].contains($0.name) }))
        }
        try insert(rules, beforeApprovalsOf: caller, on: network)
        // The commands depend on the caller's machine and its signer, which a member who edits the rules doesn't have.
        if daily.token != nil {
            remarks.append("Note: To have a signer watch and sweep these deposits, see docs/guides/deposits.md.")
        }
        remarks.append("Note: To sweep by hand, see docs/guides/sweeps.md.")
    }

    private func requireWallet(_ name: String, on network: Network) throws(CommandFailure) {
        guard let wallet = before.names.wallet(named: name) else {
            throw .failed(
                "The rules don't contain a wallet named \(name.quoted).",
                hint: "Add it first: renclave rules add wallet FILE")
        }
        guard wallet.onlyNetwork ?? network == network else {
            throw .failed("The wallet \(name.quoted) is an imported key, and has no address on \(network.name).")
        }
    }

    /// The first rule that matches decides, so the new ones must come before one that asks people.
    private mutating func insert(
        _ rules: [JSONValue], beforeApprovalsOf caller: String, on network: Network
    ) throws(CommandFailure) {
        let asking = try places(.fitting) {
            $0.approvals > 0 && $0.kind.network == network && $0.callers.names.contains(caller)
        }
        for (offset, rule) in rules.enumerated() {
            if let first = asking.first {
                text.insert(rule, before: ["rules", .element(first + offset)])
            } else {
                text.append(rule, to: "rules")
            }
        }
    }
}

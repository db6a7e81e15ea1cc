// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Members
import Networks
import RuleAnalysis
import RuleEditing
import Rules
import Session
import Testing
import TextFormats
import VectorKit

/// Every editing command. Those in ``EditKind`` are drawn as they are there.
private enum Command: Hashable {
    case limit, deposits, recipient, budget, ruleBudget, removeRule, renew, replaceKey, mayFreeze, passkeyLists
    case other(EditKind)

    static let all: [Command] =
        [
            .limit, .deposits, .recipient, .budget, .ruleBudget, .removeRule, .renew, .replaceKey, .mayFreeze,
            .passkeyLists,
        ] + EditKind.allCases.filter { ![.addLimit, .addReceiver].contains($0) }.map(Command.other)

    /// Whether it says that a budget goes.
    var removesBudgets: Bool { self == .other(.removeBudget) || self == .other(.removeCaller) }
}

/// What a command's words ask for.
private struct Asked {
    var addresses: [String] = []
    var anyone = false
    var budget: BudgetChange?
    /// The rule whose budget is set, without the budget's name.
    var limitedRule: String?

    struct BudgetChange {
        let name: String
        let isNew: Bool
    }
}

/// Someone whom a caller can pay, by the analysis.
private struct Payable: Hashable {
    let chain: String
    /// nil for anyone.
    let address: String?
    let needsApprovals: Bool

    func includes(_ other: Payable) -> Bool {
        chain == other.chain && (address == nil || address == other.address)
            && (other.needsApprovals || !needsApprovals)
    }
}

/// Rules, with what the analysis finds in them.
private struct Analysed {
    let rules: SigningRules
    private(set) var payable: Set<Payable> = []
    /// The budgets that count each asset under each rule.
    private(set) var counting: [String: Set<Budget.Identity>] = [:]

    init(_ rules: SigningRules) {
        self.rules = rules
        for caller in rules.callers.map(\.name) {
            for exposure in rules.exposures(of: caller) + rules.exposuresWithApprovals(of: caller) { add(exposure) }
        }
    }

    private mutating func add(_ exposure: Exposure) {
        guard let rule = rules.rules.first(where: { $0.name == exposure.rule }) else { return }
        let chain = "\(exposure.network?.name ?? "") \(exposure.chainID?.description ?? "")"
        counting["\(rule.name) \(chain) \(exposure.stake)", default: []].formUnion(exposure.budgets.map(\.identity))
        guard !exposure.isOnlyFee else { return }
        let listed: [String?] = (rule.receivers.payees ?? []).map { "\($0.address)".lowercased() }
        for address in exposure.paysAnyone ? [nil] : listed {
            payable.insert(Payable(chain: chain, address: address, needsApprovals: rule.approvals > 0))
        }
    }

    /// Whether no rule restricts its recipients.
    var hasNoAllowlist: Bool { payable.allSatisfy { $0.address == nil } }
    var approversPayAnyone: Bool { payable.contains { $0.address == nil && $0.needsApprovals } }
}

@Suite("no edit widens the recipients or forgets what was spent as a side effect")
struct SideEffectTests {
    @Test("that holds for every editing command, in any sequence")
    func sequences() throws {
        var written: Set<Command> = []
        for seed in 0..<UInt64(RunLength.of(short: 24, long: 400)) {
            var random = RandomEdit(seed: seed)
            var terms = try random.terms()
            terms.ceiling = random.any([nil, "1000"])
            let file = try EditedRules(terms)
            var before = Analysed(try file.rules)
            for _ in 0..<30 {
                let command = random.any(Command.all + [.limit, .limit, .limit, .removeRule, .other(.addApprover)])
                var asked = Asked()
                do {
                    let edited = try file.edit { asked = try random.apply(command, to: &$0) }
                    guard edited.before !== edited.after else { continue }
                    let after = Analysed(edited.after)
                    written.insert(command)
                    check(command, asked, from: before, to: after, seed: seed)
                    before = after
                } catch is CommandFailure {
                    continue
                }
            }
        }
        #expect(Set(Command.all).subtracting(written) == [])
    }

    private func check(_ command: Command, _ asked: Asked, from before: Analysed, to after: Analysed, seed: UInt64) {
        var story: Comment {
            let texts = [before, after].map { String(decoding: $0.rules.bytes, as: UTF8.self) }
            return "seed \(seed): \(command) \(asked) from\n\(texts[0])to\n\(texts[1])"
        }
        #expect(unaskedRecipients(command, asked, from: before, to: after) == [], story)
        if !command.removesBudgets { #expect(forgottenBudgets(from: before, to: after) == [], story) }
        if let name = asked.limitedRule {
            let others = [before, after].map { analysed in
                analysed.rules.rules.filter { $0.name != name }.map { $0.budgets.map(\.plainWords) }
            }
            #expect(others[0] == others[1], story)
            let own = after.rules.rules.filter { $0.name == name }.flatMap(\.budgets)
            #expect(own.contains { $0.limit.description == "8" }, story)
        }
        guard let change = asked.budget else { return }
        let (old, new) = (before.rules.budgets.map(\.name), after.rules.budgets.map(\.name))
        #expect(new == old + (change.isNew ? [change.name] : []), story)
        let limiting = after.rules.rules.flatMap(\.budgets).first { $0.name == change.name }
        #expect(limiting?.limit.description == "7", story)
    }

    private func unaskedRecipients(
        _ command: Command, _ asked: Asked, from before: Analysed, to after: Analysed
    ) -> [Payable] {
        let gained = after.payable.filter { new in !before.payable.contains { $0.includes(new) } }
        return gained.filter { new in
            guard let address = new.address else {
                // A limit for a new chain is as open as the other rules are.
                let isUsual = before.hasNoAllowlist || new.needsApprovals && before.approversPayAnyone
                return !(asked.anyone || command == .limit && isUsual)
            }
            return !asked.addresses.contains { $0.lowercased() == address }
        }
    }

    private func forgottenBudgets(from before: Analysed, to after: Analysed) -> [Budget.Identity] {
        let (old, new) = (Set(before.rules.budgets.map(\.identity)), Set(after.rules.budgets.map(\.identity)))
        let dropped = before.counting.flatMap { place, budgets in budgets.subtracting(after.counting[place] ?? budgets)
        }
        // A new rule must not start from zero while a removed one's count lies unused.
        let newRules = after.rules.rules.filter { rule in !before.rules.rules.contains { $0.name == rule.name } }
        let fresh = newRules.flatMap(\.budgets).filter { !old.contains($0.identity) }
        let ignored = after.rules.unusedBudgets.filter { unused in
            fresh.contains {
                $0.identity.symbol == unused.identity.symbol && $0.identity.window == unused.identity.window
                    && $0.countsOnlyFees == unused.countsOnlyFees
                    && $0.name.contains("ceiling") == unused.name.contains("ceiling")
            }
        }
        return Array(old.subtracting(new)) + dropped + ignored.map(\.identity)
    }
}

extension RandomEdit {
    fileprivate mutating func apply(_ command: Command, to draft: inout RulesDraft) throws -> Asked {
        let (rules, caller) = (draft.before, any(Self.callers))
        let entry = rules.callers.contains { $0.name == caller } ? nil : EditedRules.entry(ofCaller: caller)
        let choice = choice(among: rules)
        let approver = any(rules.approvers.map(\.name) + ["dora"])
        switch command {
        case .limit: return try addLimit(for: caller, entry: entry, to: &draft)
        case .recipient: return try addRecipient(to: choice, in: &draft)
        case .budget: return try setBudget(for: choice, in: &draft)
        case .ruleBudget:
            let name = any(rules.rules.map(\.name) + ["none"])
            var terms = BudgetTerms("8", any(rules.budgets.map(\.identity.symbol) + ["ETH"]))
            terms.countsOnlyFees = any([false, false, false, true])
            try draft.setBudget(terms, for: .named([name]))
            return Asked(limitedRule: name)
        case .deposits:
            var terms = try terms()
            (terms.wallet, terms.receivers) = (nil, [])
            let wallet = any(rules.names.wallets.map(\.name) + ["vault"])
            try draft.addDeposits(
                DepositTerms(seedType: "deposit", destination: wallet, gasWallet: wallet), within: terms, named: nil,
                caller: caller, entry: entry)
        case .removeRule: try draft.removeRules([any(rules.rules.map(\.name) + ["none"])])
        case .renew: draft.renew(until: any(["2027-03-01", "2027-04-01"]))
        case .replaceKey: draft.replaceKey(of: EditedRules.joined(caller))
        case .mayFreeze: try draft.setMayFreeze(any([true, false]), of: approver)
        case .passkeyLists: try draft.setPasskeyLists(any([true, true, false]), of: approver, in: choice)
        case .other(let kind): try apply(kind, to: &draft, choice)
        }
        return Asked()
    }

    private mutating func addLimit(for caller: String, entry: JSONValue?, to draft: inout RulesDraft) throws -> Asked {
        var terms = try terms()
        terms.ceiling = any([nil, "1000"])
        terms.paysAnyone = terms.receivers.isEmpty && any([false, false, false, true])
        terms.isAdditional = any([false, false, true])
        let approvals = any([nil, nil, nil, LimitApprovals(count: 2, approvers: [])])
        let name = "limit \(draft.before.version)"
        try draft.addLimit(
            DailyRules(terms, label: name), named: name, caller: caller, entry: entry, approvals: approvals)
        return Asked(addresses: terms.receivers.map { String($0.dropFirst("Ann=".count)) }, anyone: terms.paysAnyone)
    }

    private mutating func addRecipient(to choice: RulesDraft.Choice, in draft: inout RulesDraft) throws -> Asked {
        let (terms, (name, byte)) = (try terms(), any([("Ann", UInt8(0x11)), ("Ben", 0x22)]))
        let address = Self.address(byte, on: terms.network)
        let chain = ChainWord(terms.network, chainID: any([nil, terms.chainID]))
        try draft.addReceiver(
            name, address: address, memo: nil, on: chain, to: choice, closesOpenRules: any([false, true]))
        return Asked(addresses: [address])
    }

    private mutating func setBudget(for choice: RulesDraft.Choice, in draft: inout RulesDraft) throws -> Asked {
        let known = draft.before.budgets.map { ($0.name, $0.identity.symbol) }
        let (name, symbol) = any(known + [("ceiling", "USDC"), ("dialy ETH", "ETH")])
        var terms = BudgetTerms("7", symbol, named: name)
        terms.window = any([nil, nil, "24h", "7d"])
        terms.isNew = any([false, false, false, true])
        try draft.setBudget(terms, for: choice)
        return Asked(budget: .init(name: name, isNew: terms.isNew))
    }
}

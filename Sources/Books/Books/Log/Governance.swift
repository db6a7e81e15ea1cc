// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Intent
import Protocol
import QuotedText
import Rules
import Session
import TextFormats

/// What the audit log says about rules, budgets and freezes.
struct Governance: Sendable {
    /// An entry for people, at the first instance that logged it.
    struct Event: Sendable {
        let time: Int64
        let text: String
        /// The SHA-256 of the rules that it has loaded.
        var rules: [UInt8]?
    }

    /// What one signature took of a budget.
    struct Spending: Sendable {
        let time: Int64
        let amount: WholeUnits
        /// The SHA-256 of the rules that its run held; nil if the logs begin later than they were loaded.
        var rules: [UInt8]?
        var inheritsRules = false
    }

    private var spending: [Budget.Identity: [Spending]] = [:]
    /// Rules that come with the key, from a peer or the stored state, have no entry of their own.
    private var unlockedRuns: Set<[UInt8]> = []
    private(set) var hasUnreadableCharge = false
    private var loads: [[UInt8]: Event] = [:]
    private var freezesByText: [String: Event] = [:]
    private var rulesByRun: [[UInt8]: [UInt8]] = [:]
    private var exports: [Event] = []
    private var membersByManifest: [String: Event] = [:]

    var keyExports: [Event] { exports.sorted { $0.time < $1.time } }
    var memberChanges: [Event] { membersByManifest.values.sorted { $0.time < $1.time } }
    var rulesLoaded: [Event] { loads.values.sorted { $0.time < $1.time } }
    var freezes: [Event] { freezesByText.values.sorted { $0.time < $1.time } }

    /// A run that got its rules with the key is held to the version that the fleet had loaded last.
    /// So is one whose entry is in an archived file.
    ///
    /// - Parameter opening: the rules that were active where such logs begin.
    func spendingByBudget(startsLate: Bool, opening: [UInt8]?) -> [Budget.Identity: [Spending]] {
        let loads = rulesLoaded
        return spending.mapValues { all in
            all.map { spent in
                guard spent.rules == nil, spent.inheritsRules || startsLate else { return spent }
                var held = spent
                held.rules = loads.last { $0.time <= spent.time }?.rules ?? opening
                return held
            }
        }
    }

    mutating func add(_ entry: AuditEntry) {
        let (event, run) = (entry.event, entry.receipt.run)
        let shown = Event(time: event.time, text: event.text)
        switch event.kind {
        case .rules:
            guard let hash = event.decision.operation else { return }
            rulesByRun[run] = hash
            loads.merge([hash: Event(time: event.time, text: event.text, rules: hash)], uniquingKeysWith: Self.earlier)
        case .state: addState(event, of: run)
        case .freeze: freezesByText.merge([event.text: shown], uniquingKeysWith: Self.earlier)
        case .export: addExport(event)
        case .signature: addCharges(of: event, in: run)
        case .start, .grant, .approval, .refusal, .wait, .rejection, .stop, .actions, .count: break
        }
    }

    private static func earlier(_ one: Event, _ other: Event) -> Event { other.time < one.time ? other : one }

    private mutating func addState(_ event: AuditEvent, of run: [UInt8]) {
        func isCaused<Request, Result>(by operation: EnclaveOperation<Request, Result>) -> Bool {
            event.text.hasPrefix(EntryPhrase.changed(byOperation: operation.name).text)
        }
        if isCaused(by: .injectKey) || isCaused(by: .injectShares) { unlockedRuns.insert(run) }
        guard isCaused(by: .changeMembers) || isCaused(by: .learnMembers) else { return }
        // Each instance logs the change. The last hash in its state is that of the new manifest.
        let hash = event.text.split { !$0.isHexDigit }.last { $0.count == 64 }.map(String.init) ?? ""
        let change = Event(time: event.time, text: "changed its members to those of the manifest \(hash)")
        membersByManifest.merge([hash: change], uniquingKeysWith: Self.earlier)
    }

    private mutating func addExport(_ event: AuditEvent) {
        let name = event.facts.walletName.map { " (\($0.quoted))" } ?? ""
        let approvers = event.facts.approvedBy.map { ", approved by \($0.joined(separator: ", "))" } ?? ""
        exports.append(Event(time: event.time, text: event.text + name + approvers))
    }

    private mutating func addCharges(of event: AuditEvent, in run: [UInt8]) {
        guard let charged = event.facts.charged else { return }
        guard let charges = try? JSONNode(parsing: charged.compact()).elements(atMost: 256).map(Charge.init) else {
            return hasUnreadableCharge = true
        }
        for charge in charges {
            spending[charge.budget, default: []].append(
                Spending(
                    time: event.time, amount: charge.amount, rules: rulesByRun[run],
                    inheritsRules: unlockedRuns.contains(run)))
        }
    }
}

/// One budget over a period, recomputed from the log.
struct BudgetUse: Sendable {
    /// One day in UTC.
    struct Day: Sendable {
        var spent = WholeUnits.zero
        var limit: WholeUnits?
    }

    static let dayMilliseconds: Int64 = 86_400_000

    let budget: Budget.Identity
    /// By their first millisecond.
    private(set) var days: [Int64: Day] = [:]
    /// The most in any window that ends in the period.
    private(set) var peak = WholeUnits.zero
    /// The budget at its last use; nil if no version of the rules that has it is at hand.
    private(set) var terms: Budget?
    private(set) var findings: [Finding] = []

    /// - Parameter versions: the verified rules, by their SHA-256.
    init(
        _ budget: Budget.Identity, _ spending: [Governance.Spending], in period: Range<Int64>,
        versions: [[UInt8]: SigningRules]
    ) {
        self.budget = budget
        // An entry gets its time a little after the ledger has counted it.
        let window = budget.window - min(budget.slot, 60_000)
        let all = spending.sorted { $0.time < $1.time }
        var (sum, oldest) = (WholeUnits.zero, 0)
        var (excess, lastWithoutLimit): (Finding?, Int64?) = (nil, nil)
        for spent in all where spent.time < period.upperBound {
            sum = sum + spent.amount
            while all[oldest].time <= spent.time - window {
                sum = sum.reduced(by: all[oldest].amount)
                oldest += 1
            }
            guard period.contains(spent.time) else { continue }
            let active = spent.rules.flatMap { versions[$0] }?.budgets.first { $0.identity == budget }
            record(spent, windowSum: sum, under: active)
            if active == nil { lastWithoutLimit = spent.time }
            if let active, sum > active.limit, !spent.amount.isZero, excess == nil {
                excess = Finding(
                    .exceededBudget(budget.name, time: spent.time, signed: budget.text(sum), limit: active.plainWords))
            }
        }
        let unknown = lastWithoutLimit.map { Finding(.unknownLimit(budget: budget.name, time: $0)) }
        findings = [excess, unknown].compactMap(\.self)
    }

    private mutating func record(_ spent: Governance.Spending, windowSum: WholeUnits, under active: Budget?) {
        let start = spent.time - spent.time % Self.dayMilliseconds
        var day = days[start] ?? Day()
        day.spent = day.spent + spent.amount
        day.limit = active?.limit ?? day.limit
        days[start] = day
        peak = max(peak, windowSum)
        terms = active ?? terms
    }
}

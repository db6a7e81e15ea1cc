// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import QuotedText
import RuleAnalysis
import Rules
import Session
import TextFormats

/// The rule for approvals that `--ceiling` writes: the limit's asset and allowlist, within budgets of its own.
///
/// It shares no budget with the limit, so approvers can still cancel a payment after the limit's fees are used up.
struct Ceiling {
    /// A cancellation or a fee bump must outbid a transaction that may already pay the limit's highest fee.
    private static let feeFactor: UInt64 = 10

    /// The first one is for the payments.
    let budgets: [NewBudget]
    let conditions: [JSONMember]

    fileprivate init(_ amount: String, above daily: DailyRules) {
        let name = daily.label.map { "\($0), ceiling" } ?? "ceiling"
        let limit = amount.hasSuffix(" \(daily.symbol)") ? amount : "\(amount) \(daily.symbol)"
        // A coin's ceiling counts the fees itself, and approvers see each one.
        let feeLimits = daily.token == nil ? [] : Array(daily.limits.dropFirst())
        let fees = feeLimits.map { daily.budget("\(name) fees", of: $0) }
        budgets = [daily.budget(name, of: (daily.symbol, limit))] + fees
        let digits = daily.mostFee.prefix { $0 != " " }
        let fee = WholeUnits(String(digits)) ?? .zero
        let raised = WholeUnits(fee.smallestUnits.times(Self.feeFactor), decimals: fee.decimals)
        conditions = daily.conditions(
            mostFee: "\(raised)\(daily.mostFee.dropFirst(digits.count))", budgets: budgets.map(\.name))
    }

    /// Whether people would take a budget with this name for a ceiling's, so that no limit may continue it.
    static func isName(ofBudget name: String) -> Bool { name.hasSuffix("ceiling") || name.hasSuffix("ceiling fees") }

    /// Labels and texts for the author.
    func summary(approvals: Int) -> [(String, String)] {
        let limit = "\(budgets[0].limit.withThousands) more per \(DailyRules.window)"
        return [
            ("Ceiling", "\(approvals) members can approve up to \(limit), to the same recipients"),
            ("Anything else", "is refused, even with approvals"),
        ]
    }
}

extension DailyRules {
    /// nil without `--ceiling`.
    var ceiling: Ceiling? { terms.ceiling.map { Ceiling($0, above: self) } }

    func scope(for caller: String) -> LimitScope {
        LimitScope(
            caller: caller, wallet: terms.wallet, seedType: terms.seedType, chain: chainWord,
            token: tokenAddress)
    }
}

extension RulesDraft {
    /// Refuses a ceiling that wouldn't hold.
    ///
    /// - Parameter isAdditional: whether it's meant to add to the caller's other ceilings.
    func requireNoRule(exceedingCeilingFor scope: LimitScope, isAdditional: Bool) throws(CommandFailure) {
        let exceeding = before.rules(exceedingCeilingFor: scope)
        let ceilings = Set(before.ceilings.map(\.name))
        let names = exceeding.map(\.name)
        if names.allSatisfy(ceilings.contains) {
            if !isAdditional { try requireNone(ofExceeded: exceeding) }
            return
        }
        let command = ["renclave rules remove rule"] + names.map(\.shellWord) + hintOptions.map(\.shellWord)
        throw .failed(
            "Approvals could exceed this ceiling under \(names.map(\.quoted).joined(separator: ", ")). Nothing was "
                + "written.",
            hint: "First run: \(command.joined(separator: " "))")
    }

    /// Refuses a new rule that lets approvers pay an asset beyond these ceilings.
    func requireNone(ofExceeded ceilings: [Rule]) throws(CommandFailure) {
        guard !ceilings.isEmpty else { return }
        let names = ceilings.map(\.name.quoted).joined(separator: ", ")
        throw .failed(
            "This limit would let approvers exceed the ceiling of \(names). Nothing was written.",
            hint: "To raise the ceiling, use renclave rules budget. For a limit that adds to it, pass --additional.")
    }
}

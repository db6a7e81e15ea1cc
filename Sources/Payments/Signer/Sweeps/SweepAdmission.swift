// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import QuotedText
import Session
import TextFormats

/// The steps of a sweep that aren't signed yet, and so are missing from the enclave's count of the budgets.
struct SweepClaim<Step: Sendable>: Sendable {
    var topUp: Step?
    var move: Step?
    /// Whether a step waits for people, which can take days.
    var awaitsApproval = false

    var steps: [Step] { [topUp, move].compactMap(\.self) }
}

/// The rules, with what is left of their budgets.
protocol SweepForecast {
    associatedtype Step: Sendable

    /// Takes the step's cost from the budgets, if they have it.
    mutating func add(_ step: Step) -> RulesForecast.Outcome
}

/// Why a deposit stays where it is.
struct SweepObstacle: Equatable, Sendable {
    let reason: Reason
    let sentence: String
    /// Whether the budget for fees is short, so that a smaller deposit would fare no better.
    let isOfFees: Bool
}

/// What orders the deposits of a run: sweeps that have begun come first, then the largest.
struct SweepRank: Comparable, Sendable {
    let hasBegun: Bool
    let size: Amount

    static func < (one: Self, other: Self) -> Bool {
        one.hasBegun == other.hasBegun ? one.size > other.size : one.hasBegun
    }
}

/// Decides which sweeps begin. It has no I/O.
///
/// A top-up is paid only if the rules permit it and its move, after all that the sweeps under way still need.
struct SweepAdmission<Forecast: SweepForecast> {
    typealias Claim = SweepClaim<Forecast.Step>

    enum Verdict: Equatable {
        case begin
        /// It may fit once the sweeps under way are signed, because their claims include a margin.
        case later
        case leave(SweepObstacle)
    }

    let forecast: Forecast
    /// The symbol of what is swept.
    let symbol: String
    /// Whether the signer tries again by itself.
    var isAutomatic = false

    /// - Parameter candidates: in the order of their ranks.
    func verdicts(on candidates: [Claim], after begun: [Claim]) -> [Verdict] {
        // No sweep waits for another's approvals, so those claims count as spent.
        var atBest = forecast
        for step in begun.filter(\.awaitsApproval).flatMap(\.steps) { _ = atBest.add(step) }
        var remaining = atBest
        for step in begun.filter({ !$0.awaitsApproval }).flatMap(\.steps) { _ = remaining.add(step) }
        var verdicts: [Verdict] = []
        for claim in candidates {
            var (alone, together) = (atBest, remaining)
            let best = claim.steps.map { alone.add($0) }
            let actual = claim.steps.map { together.add($0) }
            let competes = zip(best, actual).contains {
                $0.reason != $1.reason || $0.shortBudget?.name != $1.shortBudget?.name
            }
            if let obstacle = obstacle(to: claim, best) {
                verdicts.append(.leave(obstacle))
            } else if competes || verdicts.contains(.later) {
                verdicts.append(.later)
            } else {
                verdicts.append(.begin)
                remaining = together
            }
        }
        return verdicts
    }

    private func obstacle(to claim: Claim, _ outcomes: [RulesForecast.Outcome]) -> SweepObstacle? {
        let risksGas = claim.topUp != nil
        for (place, outcome) in outcomes.enumerated() {
            guard let reason = outcome.reason else { continue }
            if let budget = outcome.shortBudget {
                let isOfFees = isForFees(budget)
                // People can approve a large deposit, but must not get a request for each top-up.
                guard reason != .approvalRequired || isOfFees && risksGas else { continue }
                return SweepObstacle(reason: .overBudget, sentence: sentence(about: budget), isOfFees: isOfFees)
            }
            // A refused move alone costs nothing, so the enclave decides it.
            guard risksGas, reason != .approvalRequired else { continue }
            let refusal = "The enclave would refuse the \(place == 0 ? "top-up" : "sweep"), so no gas was sent."
            return SweepObstacle(reason: reason, sentence: "\(refusal) \(outcome.explanation ?? "")", isOfFees: false)
        }
        return nil
    }

    private func isForFees(_ budget: RulesForecast.ShortBudget) -> Bool {
        budget.countsOnlyFees || budget.symbol != symbol
    }

    private func sentence(about budget: RulesForecast.ShortBudget) -> String {
        let raise = "raise the limit with renclave rules budget."
        if budget.isTooSmall, !isForFees(budget) {
            return "The budget \(budget.name.quoted) is too small: a deposit is always swept in full, so the members "
                + "must \(raise)"
        }
        let shortage = "The budget \(budget.name.quoted) doesn't have enough left for the whole sweep."
        guard !budget.isTooSmall, let wait = budget.fullIn, wait > 0 else { return "\(shortage) Members can \(raise)" }
        // Whole hours give the deposits of a run the same sentence.
        let hours = (wait + 3_599_999) / 3_600_000
        let time = hours == 1 ? "an hour" : "\(hours) hours"
        let way = isAutomatic ? "Members can" : "Run this again then, or have the members"
        return "\(shortage) It refills within about \(time). \(way) \(raise)"
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Intent
import QuotedText
package import Rules
import Session
import TextFormats

/// What an audit log says that the budgets have spent, in the slots in which an enclave counts it.
struct LoggedSpending: Sendable {
    private var slots: [Budget.Identity: [Int64: WholeUnits]] = [:]
    private let now: Int64

    /// - Parameter now: milliseconds since 1970.
    init(at now: Int64) {
        self.now = now
    }

    /// No earlier entry counts against a budget with this window.
    func earliestTime(inWindow window: Int64) -> Int64 {
        max(0, now - window - 2 * Budget.Identity(name: "", symbol: "", window: window).slot)
    }

    /// Counts an entry.
    mutating func add(_ entry: AuditEntry) throws(CommandFailure) {
        guard let charged = entry.event.facts.charged else { return }
        let charges = try CommandFailure.explaining {
            try JSONNode(signed: charged.compact()).elements(atMost: 256).map(Charge.init)
        }
        for charge in charges {
            // The entry is not verified yet, so its time could overflow.
            let end = charge.budget.endOfSlot(at: min(entry.event.time, 1 << 52))
            guard counts(slotEndingAt: end, of: charge.budget) else { continue }
            slots[charge.budget, default: [:]].merge([end: charge.amount], uniquingKeysWith: +)
        }
    }

    /// Whether this has at least those of the earlier figures that still count.
    func includes(_ earlier: [SignedCharge]) -> Bool {
        earlier.allSatisfy { spent in
            let (budget, end) = (spent.charge.budget, spent.signedAt.milliseconds)
            guard counts(slotEndingAt: end, of: budget) else { return true }
            guard let logged = slots[budget]?[end] else { return false }
            return logged >= spent.charge.amount
        }
    }

    /// It allows one slot more, in case this machine's clock is ahead.
    private func counts(slotEndingAt end: Int64, of budget: Budget.Identity) -> Bool {
        end > now - budget.window - budget.slot
    }

    var charges: [SignedCharge] {
        slots.sorted { $0.key.name < $1.key.name }.flatMap { budget, slots in
            slots.sorted { $0.key < $1.key }.map { time, amount in
                SignedCharge(Charge(amount, to: budget), signedAt: Moment(milliseconds: time))
            }
        }
    }
}

/// What audit logs say about the budgets' window, and how far that can be relied on.
package struct LoggedFigures: Sendable {
    /// The start of the window, in milliseconds since 1970.
    package let since: Int64
    /// Not verified if there are flaws.
    package let charges: [SignedCharge]
    /// What is wrong in the logs that were read. Each is a sentence.
    package var flaws: [String] = []
    /// The logs that could not be fetched. Each is a sentence.
    package var missing: [String] = []
    /// The signs that a log is lost. Each is a sentence.
    package internal(set) var doubts: [String] = []
    /// The logs of which only a copy is left, which may lack their end. Each is a sentence.
    package internal(set) var cutCopies: [String] = []
    /// The copies that were not counted. Each is a sentence.
    package internal(set) var unusableCopies: [String] = []
    /// Those of ``missing`` and ``doubts`` for which no copy stands in.
    package internal(set) var gapsBesideCopies: [String] = []
    /// The time of the earliest entry about a grant.
    var firstGrantAt: Int64?
    private var sources: [String: (first: Int64, last: Int64)] = [:]

    init(since: Int64, charges: [SignedCharge]) {
        self.since = since
        self.charges = charges
    }

    mutating func note(entriesOf source: String, from first: Int64, to last: Int64) {
        let known = sources[source] ?? (first: first, last: last)
        sources[source] = (min(known.first, first), max(known.last, last))
    }

    /// An instance with a new disk looks like a new instance. So a log must begin before the window, or before any
    /// budget could be spent.
    func doubt(about instance: String, withSources names: [String]) -> String? {
        let advice = "If that instance had an earlier log, those payments are counted only if they appear in a copy."
        guard let first = names.compactMap({ sources[$0]?.first }).min() else {
            return "The audit log at \(instance) has no verified entries. \(advice)"
        }
        if first < since { return nil }
        let isFleetNew = sources.values.allSatisfy { $0.first >= since }
        if isFleetNew, let firstGrantAt, first <= firstGrantAt { return nil }
        return "The audit log at \(instance) only goes back to \(Moment(milliseconds: first).text). \(advice)"
    }

    /// A sentence if all logs are newer than the last grant, and so can only claim that nothing was spent.
    func lossOfLogs(ofGrantSince approval: Int64) -> String? {
        guard firstGrantAt == nil, charges.isEmpty, let first = sources.values.map(\.first).min(),
            first > max(since, approval)
        else { return nil }
        return "The audit logs only begin at \(Moment(milliseconds: first).text), so they don't show what the last "
            + "grant spent."
    }

    /// Why a member must accept these figures explicitly; nil if no copy is cut or left out.
    package var doubtOfCopies: String? { (cutCopies + unusableCopies).first }

    /// Why these figures cannot be used; nil if they can.
    package var obstacle: String? { flaws.first ?? (sources.isEmpty ? "No audit log with entries is available." : nil) }

    /// What a command that asks no question may do with these figures.
    package enum Verdict: Equatable, Sendable {
        case usable
        /// They are usable if the member accepts a copy that may lack its end.
        case needsConsent(String)
        case unusable(String)
    }

    /// - Parameters:
    ///   - hasOwnFiles: whether the member has named files. These may stand for the log of a machine that is gone.
    ///   - acceptsCopies: whether the member has accepted copies.
    package func verdict(hasOwnFiles: Bool, acceptsCopies: Bool) -> Verdict {
        if hasOwnFiles {
            if !acceptsCopies, let cut = cutCopies.first { return .needsConsent(cut) }
            return obstacle.map(Verdict.unusable) ?? .usable
        }
        let gap = acceptsCopies ? gapsBesideCopies.first : (missing + doubts).first
        // Consent wouldn't help with a log that has no usable copy.
        if !acceptsCopies, gapsBesideCopies.isEmpty, let doubt = doubtOfCopies {
            return .needsConsent(gap.map { "\($0) \(doubt)" } ?? doubt)
        }
        return (gap ?? obstacle).map(Verdict.unusable) ?? .usable
    }

    /// One sentence for each log with verified entries.
    package var sourceLines: [String] {
        sources.sorted { $0.key < $1.key }.map { source, times in
            let beginning = times.first < since ? "" : "begins \(Moment(milliseconds: times.first).text), "
            return "Verified: \(source), \(beginning)last entry \(Moment(milliseconds: times.last).text)."
        }
    }
}

extension GrantTerms.Loss {
    /// How much of the limits a member's approval leaves.
    package var sentence: String {
        if case .none = self { return "Your approval counts no earlier payments against the limits." }
        return "Already counted against the limits: \(words)."
    }

    /// What counts as spent, for a member.
    package var words: String {
        switch self {
        case .none: return "nothing, unless another member reports more"
        case .endedAt(let end):
            return
                "the full amount of every budget, as of \(Moment(milliseconds: end).text), when the last grant expired"
        case .everything: return "the full amount of every budget, for one window starting now"
        case .logged(let charges):
            let sums = Dictionary(charges.map { ($0.charge.budget, $0.charge.amount) }, uniquingKeysWith: +)
            let parts = sums.map { "\($0.text($1).withThousands) from \($0.name.quoted)" }.sorted()
            return (parts.isEmpty ? "nothing" : parts.joined(separator: ", ")) + " (according to the audit log)"
        }
    }
}

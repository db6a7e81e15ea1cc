// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import Protocol
import Rules
import TextFormats

/// One operation of a known caller, before the rules in force.
struct RuledOperation {
    let operation: WalletOperation
    /// Names the operation.
    let hash: [UInt8]
    /// Those in the call's body.
    let approvals: BroughtApprovals
    let caller: String
    let rules: SigningRules
    let custody: LockedCustody?
    let pipeline: SigningPipeline
    /// false for a dry run.
    let spends: Bool

    var enclave: Enclave { pipeline.enclave }

    func ruling() -> Ruling {
        guard let first = rules.match(operation.use, by: caller) else {
            let nearest = rules.nearest(to: operation.use, by: caller)
            var found = findings(nearest?.rule, rules.explained(operation.use))
            found.unmetCondition = nearest?.failure.condition
            return Ruling(.refuse(notPermitted(nearest)), found)
        }
        do {
            return try ruling(from: first)
        } catch {
            return Ruling(.refuse(error), findings(of: first))
        }
    }

    /// What one rule that matches says.
    private enum Answer {
        case permits(Permission)
        case waits(ApprovalsNeeded)
        case short(Shortage)
    }

    /// The first rule that matches decides. If its budgets are short, its fallbacks do, in their order.
    private func ruling(from first: SigningRules.Match) throws -> Ruling {
        let candidates = rules.fallbacks(
            from: first, operation.use, by: caller, requiringApprovals: approvals.areRequired)
        var approvers: [String] = []
        // Approvals that are enough for a fallback hold at any time. The enclave cannot know whether the budgets before
        // it were short when people approved.
        if !approvals.list.isEmpty || pipeline.isRepeat {
            let open = try approvalCase()
            approvers = open.inBody
            for match in candidates where match.rule.approvals > 0 {
                guard case .permits(let permission) = try answer(of: match, to: open) else { continue }
                return Ruling(.sign(permission), findings(of: match))
            }
        }
        var shortage: Shortage?
        var ceiling: OverBudget?
        for match in candidates {
            // Only approvals can permit a repeat. Other rules just explain why it waits.
            if pipeline.isRepeat, match.rule.approvals == 0 {
                shortage = shortage ?? self.shortage(of: match)
                continue
            }
            let answer =
                try match.rule.approvals > 0
                ? answer(of: match, to: approvalCase()) : answer(of: match, approvers: approvers)
            switch answer {
            case .permits(let permission):
                return Ruling(.sign(permission), findings(of: match))
            case .waits(var needed):
                needed.because =
                    shortage?.cause ?? requirement(skipping: first, for: match.rule)
                    ?? failedCondition(before: match.rule)
                return Ruling(.needsApprovals(needed), findings(of: match))
            case .short(let found):
                shortage = shortage ?? found
                if match.rule.approvals > 0, case .overBudget(let over, _) = found { ceiling = over }
            }
        }
        // The rules or the counts have changed since the first time.
        guard !pipeline.isRepeat else { throw EnclaveError(.busy) }
        switch shortage {
        case .overBudget(let over, _): return Ruling(.refuse(over.naming(ceiling)), findings(of: first))
        case .noGrant(let missing, _): return Ruling(.needsGrant(missing), findings(of: first))
        case nil where approvals.areRequired: return Ruling(.refuse(RequestError.noApprovers), findings(of: first))
        case nil: throw EnclaveError(.internalFailure)
        }
    }

    private func approvalCase() throws -> ApprovalCase {
        try ApprovalCase(operation, approvals, adding: rules.approvers, in: enclave)
    }

    /// Of a rule without approvals.
    ///
    /// - Parameter approvers: who has approved all the same, for the audit log.
    private func answer(of match: SigningRules.Match, approvers: [String]) throws -> Answer {
        guard !match.rule.budgets.isEmpty else { return .permits(Permission(approvers: approvers)) }
        switch try askBudgets(of: match, reserving: spends) {
        case .enough(let reservation): return .permits(Permission(approvers: approvers, reservation: reservation))
        case .short(let shortage): return .short(shortage)
        }
    }

    /// Of a rule with approvals.
    private func answer(of match: SigningRules.Match, to open: ApprovalCase) throws -> Answer {
        guard match.rule.budgets.isEmpty else { return try answer(ofCounted: match, to: open) }
        switch try count(open, under: match.rule, findings(of: match), binds: spends) {
        case .enough(let permission): return .permits(permission)
        case .tooFew(let needed): return .waits(needed)
        }
    }

    /// Of a rule with approvals and budgets. Nothing is reserved for a request that waits, and no approval is used up
    /// for one that does not fit.
    private func answer(ofCounted match: SigningRules.Match, to open: ApprovalCase) throws -> Answer {
        let findings = findings(of: match)
        if case .tooFew(let needed) = try count(open, under: match.rule, findings, binds: false) {
            if case .short(let shortage) = try askBudgets(of: match, reserving: false) { return .short(shortage) }
            return .waits(try marked(needed, asCountedBy: match, open))
        }
        let reservation: HeldReservation?
        switch try askBudgets(of: match, reserving: spends) {
        case .enough(let made): reservation = made
        case .short(let shortage): return .short(shortage)
        }
        do {
            // Another call may have used the approvals meanwhile.
            guard case .enough(var permission) = try count(open, under: match.rule, findings, binds: spends) else {
                throw EnclaveError(.busy)
            }
            permission.reservation = reservation
            return .permits(permission)
        } catch {
            reservation?.release(enclave.clocks)
            throw error
        }
    }

    /// Tells the inbox under which later rules the request may have approvals.
    private func marked(
        _ needed: ApprovalsNeeded, asCountedBy match: SigningRules.Match, _ open: ApprovalCase
    ) throws -> ApprovalsNeeded {
        func key(_ match: SigningRules.Match) throws -> [UInt8] {
            try text(of: open, under: match.rule, findings(of: match)).requestKey
        }
        let later = rules.fallbacks(from: match, operation.use, by: caller).dropFirst().filter { $0.rule.approvals > 0 }
        var needed = needed
        needed.request?.counted = InboxRequest.Counted(
            laterKeys: try later.filter { !$0.rule.budgets.isEmpty && shortage(of: $0) == nil }.map(key),
            uncountedKey: try later.first { $0.rule.budgets.isEmpty }.map(key))
        return needed
    }

    /// It reserves nothing, and only explains a wait. So a budget that cannot be asked is passed over.
    private func shortage(of match: SigningRules.Match) -> Shortage? {
        guard !match.rule.budgets.isEmpty, case .short(let shortage) = try? askBudgets(of: match, reserving: false)
        else { return nil }
        return shortage
    }

    // MARK: What it rests on

    /// A rule for what is unread reads nothing, so another rule may tell what a call does, or what is change.
    private func findings(of match: SigningRules.Match) -> Findings {
        let readsNothing = match.rule.readsNothing
        return findings(match.rule, readsNothing ? rules.explained(operation.use) : match.use)
    }

    private func findings(_ rule: Rule?, _ use: WalletUse) -> Findings {
        var decision = pipeline.bareDecision
        decision.rule = rule?.name
        decision.operation = hash
        if let flexible = operation.use.flexible {
            decision.fixedHash = operation.fixedHash(quorumKey: rules.quorumKey)
            decision.flexibleID = flexible.identifier
        }
        return Findings(use: use, decision: decision, names: rules.names, rulesVersion: rules.version)
    }

    /// nil unless `require_approvals` has skipped the first rule. Approvers should still learn of its short budget.
    private func requirement(skipping first: SigningRules.Match, for rule: Rule) -> WaitingCause? {
        guard approvals.areRequired, first.rule.approvals == 0 else { return nil }
        if let shortage = shortage(of: first), case .overBudget = shortage { return shortage.cause }
        return WaitingCause(.approvalRequired, rule: rule.name, "The sender asked for approval.")
    }

    /// nil if no earlier rule is for this caller and this chain.
    private func failedCondition(before later: Rule) -> WaitingCause? {
        guard let (rule, failure) = rules.nearest(to: operation.use, by: caller, before: later.name) else { return nil }
        let text = rules.reasonForApprovals(of: operation.use, closest: rule, failure)
        var cause = WaitingCause(.notPermitted, rule: rule.name, text)
        cause.condition = failure.condition
        return cause
    }

    private func notPermitted(_ nearest: (rule: Rule, failure: Rule.Failure)?) -> RequestError {
        let use = operation.use
        var message = "No rule permits this caller to \(use.intent.map { "sign on \($0.network.name)" } ?? "export")."
        if let (rule, failure) = nearest { message = rules.refusal(of: use, closest: rule, failure, noun: "request") }
        var hint: String?
        if use.intent == nil, let wallet = use.walletID {
            hint = "an export rule must list the wallet by its ID without a passphrase: \(Hex.encode(wallet))"
        }
        if use.intent?.isCancellation == true, nearest?.rule.features.permitsCancelling != true {
            hint = #"this request cancels a transaction; to permit that, add "also":["cancel"] to the rule"#
        }
        return RequestError(.notPermitted, message: message, hint: hint)
    }
}

extension RequestError {
    /// For `require_approvals`.
    static let noApprovers = RequestError(
        .notPermitted, message: "This request requires approvals, but no rule with approvals applies to it.",
        hint: "ask the approvers whether it should be paid; if so, send it as a new payment")
}

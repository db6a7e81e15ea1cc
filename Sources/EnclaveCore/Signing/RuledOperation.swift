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
            return Ruling(.refuse(notPermitted(nearest)), findings(nearest?.rule, rules.explained(operation.use)))
        }
        do {
            return try ruling(from: first)
        } catch {
            return Ruling(.refuse(error), findings(of: first))
        }
    }

    /// The first rule that matches decides. If its budgets are short, its fallbacks do, in their order.
    private func ruling(from first: SigningRules.Match) throws -> Ruling {
        let candidates = rules.fallbacks(from: first, operation.use, by: caller)
        var approvers: [String] = []
        // Approved operations count against no budget, also if the budget has enough again.
        if !approvals.list.isEmpty || pipeline.isRepeat {
            let open = try approvalCase()
            approvers = open.inBody
            if let match = candidates.first(where: { $0.rule.approvals > 0 }) {
                let ruling = try ruling(byApprovalsOf: open, under: match) { firstShortage(among: candidates) }
                if case .sign = ruling.verdict { return ruling }
                if pipeline.isRepeat { return ruling }
            }
            // The rules have changed since the first time.
            guard !pipeline.isRepeat else { throw EnclaveError(.busy) }
        }
        var shortage: Shortage?
        for match in candidates {
            guard !match.rule.budgets.isEmpty else {
                if match.rule.approvals == 0 {
                    return Ruling(.sign(Permission(approvers: approvers)), findings(of: match))
                }
                return try ruling(byApprovalsOf: approvalCase(), under: match) { shortage }
            }
            switch try askBudgets(of: match, reserving: spends) {
            case .enough(let reservation):
                return Ruling(.sign(Permission(approvers: approvers, reservation: reservation)), findings(of: match))
            case .short(let found):
                shortage = shortage ?? found
            }
        }
        switch shortage {
        case .overBudget(let over, _): return Ruling(.refuse(over), findings(of: first))
        case .noGrant(let missing, _): return Ruling(.needsGrant(missing), findings(of: first))
        case nil: throw EnclaveError(.internalFailure)
        }
    }

    private func approvalCase() throws -> ApprovalCase {
        try ApprovalCase(operation, approvals, adding: rules.approvers, in: enclave)
    }

    /// - Parameter shortage: of an earlier rule's budgets. It is asked for only if approvals are missing.
    private func ruling(
        byApprovalsOf open: ApprovalCase, under match: SigningRules.Match, after shortage: () -> Shortage?
    ) throws -> Ruling {
        let findings = findings(of: match)
        switch try count(open, under: match.rule, findings) {
        case .enough(let permission):
            return Ruling(.sign(permission), findings)
        case .tooFew(var needed):
            needed.because = shortage()?.cause ?? failedCondition(before: match.rule)
            return Ruling(.needsApprovals(needed), findings)
        }
    }

    /// It reserves nothing, and only explains a wait. So a budget that cannot be asked is passed over.
    private func firstShortage(among candidates: some Sequence<SigningRules.Match>) -> Shortage? {
        for match in candidates where !match.rule.budgets.isEmpty {
            if case .short(let shortage) = try? askBudgets(of: match, reserving: false) { return shortage }
        }
        return nil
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

    /// nil if no earlier rule is for this caller and this chain.
    private func failedCondition(before later: Rule) -> WaitingCause? {
        guard let (rule, failure) = rules.nearest(to: operation.use, by: caller, before: later.name) else { return nil }
        var cause = WaitingCause(.notPermitted, rule: rule.name, words(rule, failure))
        cause.condition = failure.condition
        return cause
    }

    private func notPermitted(_ nearest: (rule: Rule, failure: Rule.Failure)?) -> RequestError {
        let use = operation.use
        var why = "This caller has no rule for \(use.intent?.network.name ?? "exports")."
        if let (rule, failure) = nearest { why = words(rule, failure) }
        var hint: String?
        if use.intent == nil, let wallet = use.walletID {
            hint = "a rule for an export names the wallet by its id without a passphrase, \(Hex.encode(wallet))"
        }
        if use.intent?.isCancellation == true, nearest?.rule.features.permitsCancelling != true {
            hint = #"this cancels a transaction, which a rule with "also":["cancel"] permits"#
        }
        return RequestError(.notPermitted, message: "No rule permits this. \(why)", hint: hint)
    }

    private func words(_ nearest: Rule, _ failure: Rule.Failure) -> String {
        let objection = rules.text(failure.objection, to: operation.use)
        return "The nearest rule \"\(nearest.name)\" fails: \(failure.condition). \(objection)."
    }
}

extension WaitingCause {
    /// Cuts a long text, because the inbox and the lines of the audit log have little room.
    init(_ reason: Reason, rule: String, _ text: String) {
        let start = String(text.unicodeScalars.prefix(Self.textCharacters))
        self.init(reason: reason.rawValue, rule: rule, text: start == text ? text : start + " (CUT)")
    }
}

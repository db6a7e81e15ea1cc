// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Protocol
import TextFormats

/// What would become of a request to sign.
struct DryRun {
    let use: WalletUse
    let names: Names
    /// nil if it would be signed.
    let refusal: RefusalMessage?
    /// The rule that permits it, perhaps with approvals.
    let rule: String?
    let unmetCondition: String?
}

extension SigningPipeline {
    /// Decides as ``perform(_:walletID:approvals:withoutRules:_:)`` does, but signs and records nothing.
    ///
    /// - Parameter opensRequest: whether a lack of approvals is recorded and refused, as for a real request.
    func rehearse(_ operation: WalletOperation, approvals: BroughtApprovals, opensRequest: Bool) -> CallOutcome<DryRun>
    {
        let ruling = decide(operation, approvals: approvals, withoutRules: .asPolicySays, spends: false)
        let findings = ruling.findings
        if opensRequest, case .needsApprovals(let needed) = ruling.verdict {
            return CallOutcome(end: .needsApprovals(needed), record: recordWait(needed, findings))
        }
        let refusal: RefusalMessage?
        do {
            refusal = try refusalInWords(for: ruling.verdict)
        } catch {
            return CallOutcome(end: .refused(error), record: recordRefusal(error, findings))
        }
        let rule = refusal?.reason == Reason.notPermitted.rawValue ? nil : findings.decision.rule
        // The gateway must not count it as an operation, but the holder of the grant may answer otherwise.
        var decision = bareDecision
        decision.lacksGrant = findings.decision.lacksGrant
        let run = DryRun(
            use: findings.use, names: findings.names, refusal: refusal, rule: rule,
            unmetCondition: findings.unmetCondition)
        return CallOutcome(end: .done(run), record: CallRecord(decision: decision))
    }

    /// nil if it would be signed.
    ///
    /// - Throws: an error that travels as a code. It refuses the dry run itself.
    private func refusalInWords(for verdict: Verdict) throws -> RefusalMessage? {
        func words(_ error: any Error) throws -> RefusalMessage {
            guard let message = RefusalMessage(error) else { throw error }
            return message
        }
        switch verdict {
        case .needsApprovals(let needed): return RefusalMessage(needed)
        case .needsGrant(let missing): return RefusalMessage(missing: missing)
        case .refuse(let error): return try words(error)
        case .sign:
            do {
                _ = try lastEntry()
                return nil
            } catch {
                return try words(error)
            }
        }
    }
}

extension JSONObject {
    mutating func write(_ run: DryRun) {
        let keys = WalletCalls.answer
        write(keys.decision, run.refusal?.reason ?? "sign")
        write(keys.rule, run.rule)
        write(keys.explanation, run.refusal?.message)
        write(keys.condition, run.unmetCondition)
        write(because: run.refusal?.wanted?.because)
        write(keys.intent, run.use.intent?.json(names: run.names).compact())
        write(keys.words, Screen.words(of: run.use, names: run.names))
    }
}

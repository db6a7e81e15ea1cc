// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Protocol
import Synchronization
import TextFormats

/// What would become of a request to sign.
struct DryRun {
    let use: WalletUse
    let names: Names
    /// nil if it would be signed.
    let refusal: RefusalMessage?
    /// The rule that permits it, perhaps with approvals.
    let rule: String?
}

extension SigningPipeline {
    /// Decides as ``perform(_:walletID:approvals:withoutRules:_:)`` does, but signs and records nothing.
    func rehearse(_ operation: WalletOperation, approvals: BroughtApprovals) throws -> DryRun {
        var refusal: RefusalMessage?
        do {
            _ = try decide(operation, approvals: approvals, withoutRules: .asPolicySays, spends: false)
            _ = try lastEntry()
        } catch {
            guard let message = RefusalMessage(error) else { throw error }
            refusal = message
        }
        return progress.withLock { progress in
            let rule = refusal?.reason == Reason.notPermitted.rawValue ? nil : progress.decision.rule
            // The gateway must not count it as an operation.
            progress.decision.rule = nil
            progress.decision.operation = nil
            progress.decision.fixedHash = nil
            return DryRun(use: progress.use ?? operation.use, names: progress.names, refusal: refusal, rule: rule)
        }
    }
}

extension JSONObject {
    mutating func write(_ run: DryRun) {
        let keys = WalletCalls.answer
        write(keys.decision, run.refusal?.reason ?? "sign")
        write(keys.rule, run.rule)
        write(keys.explanation, run.refusal?.message)
        write(keys.intent, run.use.intent?.json(names: run.names).compact())
        write(keys.words, Screen.words(of: run.use, names: run.names))
    }
}

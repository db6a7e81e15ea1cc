// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Chains
import Contract
import Intent
import Protocol
import Quorum
import Rules
import TextFormats

/// Who decides for a key that has never had rules.
enum WithoutRules {
    /// Development permits everything, and production nothing.
    case asPolicySays
    /// The manifest set, by its threshold. Development checks the approvals that come, and needs none.
    case manifestSet
}

/// What a decision needs of the enclave's holdings, at one moment.
private struct Authority {
    let isFrozen: Bool
    let hasHadRules: Bool
    let rules: SigningRules?
    let custody: LockedCustody?

    init(_ holdings: borrowing Holdings) {
        isFrozen = holdings.isFrozen
        hasHadRules = holdings.hasHadRules
        rules = holdings.rules?.rules
        custody = holdings.bootKeys?.custody
    }
}

extension RequestError {
    static let howToLoadRules = "to see how to load or renew the rules, ask a member to run: renclave status"
    static let frozen = RequestError(
        .frozen, message: "Signing is frozen. No payment or export is possible until the members resume it.",
        hint: "run renclave status to see who froze it; to resume signing, ask the members to run renclave unfreeze")
}

extension SigningPipeline {
    /// Applies the rules as they are now, which may be after a wait for a worker. Single calls, batches and dry runs
    /// all ask here.
    ///
    /// - Parameter spends: false for a dry run, which only looks at budgets and at used approvals. Otherwise a
    ///   permission has its amounts reserved.
    func decide(
        _ operation: WalletOperation, approvals: BroughtApprovals, withoutRules: WithoutRules, spends: Bool
    ) -> Ruling {
        var bare: Findings { Findings(use: operation.use, decision: bareDecision) }
        do {
            let authority = try enclave.read { Authority($0.holdings) }
            guard !authority.isFrozen else { return Ruling(.refuse(RequestError.frozen), bare) }
            try enclave.store?.requireFitToSign()
            if withoutRules == .manifestSet, !authority.hasHadRules {
                return Ruling(try verdictOfManifestSet(on: operation, approvals), bare)
            }
            if enclave.signsEverything(hasHadRules: authority.hasHadRules) {
                return Ruling(.sign(Permission(approvers: [])), bare)
            }
            guard let rules = authority.rules else {
                return Ruling(.refuse(Self.rulesRequired(problem: try enclave.read { $0.holdings.rulesProblem })), bare)
            }
            // The rules may have changed since the caller was found. Its next call is authenticated by the new ones.
            guard let caller, rules.callers.contains(caller) else { return Ruling(.refuse(EnclaveError(.busy)), bare) }
            let now = Moment(milliseconds: enclave.wallMilliseconds)
            try rules.requireValid(at: now.milliseconds)
            var judged = operation
            judged.use.judgedAt = now
            return RuledOperation(
                operation: judged, hash: operation.hash(quorumKey: rules.quorumKey), approvals: approvals,
                caller: caller.name, rules: rules, custody: authority.custody, pipeline: self, spends: spends
            ).ruling()
        } catch {
            return Ruling(.refuse(error), bare)
        }
    }

    /// For a key that has never had rules.
    private func verdictOfManifestSet(on operation: WalletOperation, _ approvals: BroughtApprovals) throws -> Verdict {
        let open = try ApprovalCase(operation, approvals, adding: [], in: enclave)
        let needed = enclave.identity.policy.rules.requiresExportApprovals ? open.threshold : 0
        guard open.inBody.count < needed else { return .sign(Permission(approvers: open.inBody)) }
        return .needsApprovals(
            ApprovalsNeeded(
                operation: operation, names: .none, quorumKey: open.quorumKey, rule: nil, needed: needed,
                given: open.inBody.count, validUntil: open.validUntil))
    }

    private static func rulesRequired(problem: String?) -> RequestError {
        RequestError(
            .rulesRequired,
            message: "The enclave has no rules loaded, so it won't sign or export anything."
                + (problem.map { " \($0)" } ?? ""),
            hint: RequestError.howToLoadRules)
    }
}

extension Enclave {
    /// The security module's time, which the host cannot set on hardware.
    func trustedMilliseconds() throws(EnclaveError) -> Int64 {
        do {
            return try module.milliseconds()
        } catch {
            throw EnclaveError(module: error)
        }
    }
}

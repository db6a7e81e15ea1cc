// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Attestation
import Chains
import Contract
import Intent
import Networks
import Protocol
import Quorum
import Rules
import Synchronization
import TextFormats

/// Who decides for a key that has never had rules.
enum WithoutRules {
    /// Development permits everything, and production nothing.
    case asPolicySays
    /// The manifest set, by its threshold. Development checks the approvals that come, and needs none.
    case manifestSet
}

/// Members must approve an operation first.
struct ApprovalsNeeded: Error {
    let operation: WalletOperation
    /// For the words that members see.
    let names: Names
    /// The fingerprint of the quorum key.
    let quorumKey: [UInt8]
    /// nil if the manifest set's threshold decides.
    let rule: String?
    let needed: Int
    let given: Int
    /// Milliseconds since 1970, UTC.
    let validUntil: Int64
}

extension SigningPipeline {
    /// Applies the rules as they are now, which may be after a wait for a worker.
    ///
    /// - Returns: the members who have approved.
    func decide(
        _ operation: WalletOperation, approvals: BroughtApprovals, withoutRules: WithoutRules
    ) throws -> [String] {
        let holdings = try enclave.read { $0.holdings }
        if withoutRules == .manifestSet, !holdings.hasHadRules {
            guard let members = holdings.members?.checked else { throw EnclaveError(.internalFailure) }
            let needed = enclave.identity.policy.rules.requiresExportApprovals ? members.manifestSet.threshold : 0
            return try approvers(of: operation, approvals, needed: needed, among: members, rule: nil)
        }
        guard !enclave.signsEverything(holdings) else { return [] }
        guard let rules = holdings.rules?.rules, let members = holdings.members?.checked else {
            throw Self.rulesRequired(problem: holdings.rulesProblem)
        }
        let rule = try rule(for: operation, among: rules)
        guard rule.approvals > 0 || !approvals.list.isEmpty else { return [] }
        return try approvers(of: operation, approvals, needed: rule.approvals, among: members, rule: rule.name)
    }

    private func rule(for operation: WalletOperation, among rules: SigningRules) throws -> Rule {
        // The rules may have changed since the caller was found. Its next call is authenticated by the new ones.
        guard let caller = progress.withLock({ $0.caller }), rules.callers.contains(caller) else {
            throw EnclaveError(.busy)
        }
        try rules.requireValid(at: enclave.wallMilliseconds)
        let deciding = rules.rule(for: operation.use, by: caller.name)
        let nearest = deciding == nil ? rules.nearest(to: operation.use, by: caller.name) : nil
        let rule = deciding ?? nearest?.rule
        let read = deciding?.scope.method == .any ? nil : deciding?.reading(operation.use)
        let use = read ?? rules.explained(operation.use)
        progress.withLock { progress in
            progress.decision.operation = operation.hash(quorumKey: rules.quorumKey)
            progress.decision.rule = rule?.name
            progress.use = use
            progress.names = rules.names
        }
        guard let deciding else { throw Self.notPermitted(operation.use, nearest, rules) }
        return deciding
    }

    /// Checks all approvals, also beyond those that are needed.
    private func approvers(
        of operation: WalletOperation, _ approvals: BroughtApprovals, needed: Int, among manifest: CheckedManifest,
        rule: String?
    ) throws -> [String] {
        let members = MemberApprovals(manifest: manifest, now: try enclave.trustedMilliseconds())
        let quorumKey = manifest.quorumKey.fingerprint
        let end = try members.end(approvals.validUntil)
        let approvers = try members.approvers(
            approvals.list, of: operation.message(quorumKey: quorumKey, validUntil: end))
        guard approvers.count >= needed else {
            var shown = operation
            shown.use = progress.withLock { $0.use } ?? operation.use
            throw ApprovalsNeeded(
                operation: shown, names: progress.withLock { $0.names }, quorumKey: quorumKey, rule: rule,
                needed: needed, given: approvers.count,
                validUntil: end)
        }
        return approvers
    }

    private static func rulesRequired(problem: String?) -> RequestError {
        RequestError(
            .rulesRequired,
            message: "The enclave holds no rules, so it signs and exports nothing." + (problem.map { " \($0)" } ?? ""),
            hint: "members run renclave rules approve; renclave rules load then sends the rules")
    }

    private static func notPermitted(
        _ use: WalletUse, _ nearest: (rule: Rule, failure: Rule.Failure)?, _ rules: SigningRules
    ) -> RequestError {
        var why = "This caller has no rule for \(use.intent?.network.name ?? "exports")."
        if let (rule, failure) = nearest {
            let objection = rules.text(failure.objection, to: use)
            why = "The nearest rule \"\(rule.name)\" fails: \(failure.condition). \(objection)."
        }
        var hint: String?
        if use.intent == nil, let wallet = use.walletID {
            hint = "a rule for an export names the wallet by its id without a passphrase, \(Hex.encode(wallet))"
        }
        return RequestError(.notPermitted, message: "No rule permits this. \(why)", hint: hint)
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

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

/// What lets an operation go on.
struct Permission {
    /// Who has approved with their own key, and who with a passkey.
    let approvers: [String]
    var byPasskey: [String] = []
    /// nil if no budget counts it.
    var reservation: HeldReservation?
}

/// What budgets have counted for a signature that is being made.
struct HeldReservation: Sendable {
    let amounts: Ledger.Reservation
    let custody: LockedCustody
    /// Changes with each grant that the run takes, whose counts are other ones.
    let ticket: [UInt8]

    /// For a signature that was not made after all.
    func release(_ clocks: () -> Clocks) { withOwnGrant(clocks) { $0?.ledger.release(amounts) } }

    /// For a signature whose entry is made.
    func noteEntry(_ clocks: () -> Clocks) { withOwnGrant(clocks) { $0?.ledger.noteEntry(of: amounts) } }

    /// Does nothing if the run has taken another grant since.
    private func withOwnGrant(_ clocks: () -> Clocks, _ change: (inout Grant?) -> Void) {
        custody.with(clocks) { custody, _ in
            if custody.ticket == ticket { change(&custody.grant) }
        }
    }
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
    static let howToLoadRules = "members run renclave rules approve; renclave rules load then sends the rules"
    static let frozen = RequestError(
        .frozen, message: "A member has frozen the enclave, so it signs and exports nothing.",
        hint: "raise \"version\" in the rules, then run renclave rules approve and renclave rules load")
}

extension SigningPipeline {
    /// Applies the rules as they are now, which may be after a wait for a worker.
    ///
    /// - Parameter spends: false for a dry run, which only looks at the budgets.
    func decide(
        _ operation: WalletOperation, approvals: BroughtApprovals, withoutRules: WithoutRules, spends: Bool
    ) throws -> Permission {
        let authority = try enclave.read { Authority($0.holdings) }
        guard !authority.isFrozen else { throw RequestError.frozen }
        try enclave.store?.requireFitToSign()
        if withoutRules == .manifestSet, !authority.hasHadRules {
            let members = try members()
            let needed = enclave.identity.policy.rules.requiresExportApprovals ? members.manifestSet.threshold : 0
            let open = try ApprovalCase(
                operation, approvals, members: members, adding: [], at: enclave.trustedMilliseconds())
            return try permission(byManifestSet: open, needed: needed)
        }
        guard !enclave.signsEverything(hasHadRules: authority.hasHadRules) else { return Permission(approvers: []) }
        guard let rules = authority.rules else {
            throw Self.rulesRequired(problem: try enclave.read { $0.holdings.rulesProblem })
        }
        let (first, caller) = try firstMatch(for: operation, among: rules)
        let candidates = rules.fallbacks(from: first, operation.use, by: caller)

        func approvalCase() throws -> ApprovalCase {
            try ApprovalCase(
                operation, approvals, members: members(), adding: rules.approvers, at: enclave.trustedMilliseconds())
        }
        // Approved operations count against no budget, also if the budget has enough again.
        var given: [String] = []
        if !approvals.list.isEmpty || isRepeat {
            let open = try approvalCase()
            given = open.inBody
            if let approved = candidates.first(where: { $0.rule.approvals > 0 }) {
                note(approved, operation, rules)
                do {
                    return try permission(byApprovalsOf: open, under: approved.rule, spends: spends)
                } catch is ApprovalsNeeded where !isRepeat {
                    note(first, operation, rules)
                }
            }
            // The rules have changed since the first time.
            guard !isRepeat else { throw EnclaveError(.busy) }
        }
        var shortage: (any Error)?
        for match in candidates {
            let rule = match.rule
            if shortage != nil { note(match, operation, rules) }
            guard !rule.budgets.isEmpty else {
                guard rule.approvals > 0 else { return Permission(approvers: given) }
                return try permission(byApprovalsOf: approvalCase(), under: rule, spends: spends)
            }
            do {
                return Permission(approvers: given, reservation: try reserve(match, rules, authority, spends: spends))
            } catch let short where short is OverBudget || short is NoGrant {
                shortage = shortage ?? short
            }
        }
        note(first, operation, rules)
        throw shortage ?? EnclaveError(.internalFailure)
    }

    /// Those whose approvals count.
    private func members() throws -> CheckedManifest {
        guard let members = try enclave.read({ $0.holdings.members?.checked }) else {
            throw EnclaveError(.internalFailure)
        }
        return members
    }

    private func firstMatch(
        for operation: WalletOperation, among rules: SigningRules
    ) throws -> (match: SigningRules.Match, caller: String) {
        // The rules may have changed since the caller was found. Its next call is authenticated by the new ones.
        guard let caller = progress.withLock({ $0.caller }), rules.callers.contains(caller) else {
            throw EnclaveError(.busy)
        }
        try rules.requireValid(at: enclave.wallMilliseconds)
        progress.withLock { progress in
            progress.decision.operation = operation.hash(quorumKey: rules.quorumKey)
            progress.names = rules.names
            guard let flexible = operation.use.flexible else { return }
            progress.decision.fixedHash = operation.fixedHash(quorumKey: rules.quorumKey)
            progress.decision.flexibleID = flexible.identifier
        }
        guard let match = rules.match(operation.use, by: caller.name) else {
            let nearest = rules.nearest(to: operation.use, by: caller.name)
            note(rule: nearest?.rule, rules.explained(operation.use))
            throw Self.notPermitted(operation.use, nearest, rules)
        }
        note(match, operation, rules)
        return (match, caller.name)
    }

    /// A rule for what is unread reads nothing, so another rule may tell what a call does, or what is change.
    private func note(_ match: SigningRules.Match, _ operation: WalletOperation, _ rules: SigningRules) {
        let readsNothing = match.rule.readsNothing
        note(rule: match.rule, readsNothing ? rules.explained(operation.use) : match.use)
    }

    private func note(rule: Rule?, _ use: WalletUse) {
        progress.withLock { progress in
            progress.decision.rule = rule?.name
            progress.use = use
        }
    }

    /// Checks the rule's budgets and counts the operation, in one step under one lock.
    private func reserve(
        _ match: SigningRules.Match, _ rules: SigningRules, _ authority: Authority, spends: Bool
    ) throws -> HeldReservation? {
        guard let intent = match.use.intent, let custody = authority.custody,
            let key = intent.replacementKey ?? progress.withLock({ $0.decision.operation })
        else { throw EnclaveError(.internalFailure) }
        let costs = match.rule.budgets.map { (budget: $0, amount: $0.cost(of: intent)) }
        do {
            return try custody.with(enclave.clocks) { held, now in
                guard spends else {
                    try held.withLedger(underVersion: rules.version, now) {
                        try $0.requireRoom(for: costs, operation: key, at: now.uptime)
                    }
                    return nil
                }
                let amounts = try held.withLedger(underVersion: rules.version, now) {
                    try $0.reserve(costs, for: key, in: callNumber, at: now.uptime)
                }
                do {
                    try enclave.store?.cover(amounts, of: match.rule.budgets, in: held.grant, now)
                } catch {
                    held.grant?.ledger.release(amounts)
                    throw error
                }
                return HeldReservation(amounts: amounts, custody: custody, ticket: held.ticket)
            }
        } catch let error as NoGrant {
            progress.withLock { $0.decision.lacksGrant = true }
            throw error
        }
    }

    private static func rulesRequired(problem: String?) -> RequestError {
        RequestError(
            .rulesRequired,
            message: "The enclave holds no rules, so it signs and exports nothing." + (problem.map { " \($0)" } ?? ""),
            hint: RequestError.howToLoadRules)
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

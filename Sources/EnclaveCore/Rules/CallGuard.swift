// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import Quorum
import Rules
import Synchronization
import TextFormats
import Wallets

/// Stands between one call and the wallets: it knows the caller, applies the rules, and enters what happened.
final class CallGuard: Sendable {
    private struct State {
        var caller: KnownCaller?
        var decision = Decision()
    }

    private let enclave: Enclave
    private let context: CallContext?
    private let state = Mutex(State())

    init(_ enclave: Enclave, _ context: CallContext?) {
        self.enclave = enclave
        self.context = context
    }

    /// nil if nothing was decided.
    var decision: Decision? { state.withLock { $0.decision == Decision() ? nil : $0.decision } }

    private func noRules() throws -> WalletRefusal {
        let problem = try enclave.read { $0.holdings.rulesProblem }
        return WalletRefusal(
            .rulesRequired,
            message: "The enclave holds no rules, so it signs and exports nothing." + (problem.map { " \($0)" } ?? ""),
            hint: "members run renclave rules approve; renclave rules load then sends the rules")
    }

    /// Finds the caller, before anything else is read. With rules, every call needs one.
    func admit(to path: String, bodyDigest: [UInt8]) throws {
        guard let held = try enclave.read({ $0.holdings.rules }) else {
            guard context?.needsCaller == true else { return }
            throw WalletRefusal(
                .badCaller, message: "The enclave holds no rules, so it knows no callers.",
                hint: "run renclave rules load")
        }
        let now = enclave.wallMilliseconds
        let caller = try held.rules.caller(of: context, path: path, bodyDigest: bodyDigest, at: now)
        state.withLock { ($0.caller, $0.decision.caller) = (caller, caller.name) }
        if let limit = caller.callsPerMinute {
            let time = WallClock.uptimeMilliseconds() * 1_000_000
            let isWithin = enclave.callRates.withLock {
                $0[caller.name, default: RateLimit()].admits(perMinute: limit, at: time)
            }
            guard isWithin else {
                throw WalletRefusal(.rateLimited, message: "The rules allow this caller \(limit) calls a minute.")
            }
        }
        try held.rules.demandValid(at: now)
    }

    /// Applies the rules as they are now, which may be after a wait for a worker.
    ///
    /// - Returns: the members who have approved.
    func permit(
        _ operation: WalletOperation, approvals: [SealedSeedOrder.Approval], validUntil: Int64?
    ) throws -> [String] {
        guard try !enclave.read({ enclave.signsEverything($0.holdings) }) else { return [] }
        let (held, manifest) = try enclave.read { ($0.holdings.rules, $0.holdings.members?.checked) }
        guard let rules = held?.rules, let manifest else { throw try noRules() }
        guard let caller = state.withLock({ $0.caller }), rules.callers.contains(caller) else {
            throw EnclaveError(.busy)
        }
        try rules.demandValid(at: enclave.wallMilliseconds)
        state.withLock { $0.decision.operation = operation.hash(quorumKey: rules.quorumKey) }
        guard let rule = rules.rule(for: operation, by: caller.name) else {
            throw refusal(of: operation, rules.obstacles(to: operation, by: caller.name))
        }
        state.withLock { $0.decision.rule = rule.name }
        guard rule.approvals > 0 || !approvals.isEmpty else { return [] }
        let members = MemberApprovals(manifest: manifest, now: try enclave.trustedMilliseconds())
        let end = try members.end(validUntil)
        let approvers = try members.approvers(
            approvals, of: operation.message(quorumKey: rules.quorumKey, validUntil: end))
        guard approvers.count < rule.approvals else { return approvers }
        var refusal = WalletRefusal(
            .approvalRequired,
            message: "The rule \"\(rule.name)\" demands \(rule.approvals) approvals; the call has \(approvers.count).",
            hint: "each member runs renclave approve-operation with this answer; then send the same request with "
                + "\"approvals\" and \"valid_until_ms\"")
        refusal.wanted = WantedOperation(
            json: operation.json(quorumKey: rules.quorumKey), threshold: UInt32(rule.approvals), validUntil: end)
        throw refusal
    }

    private func refusal(
        of operation: WalletOperation, _ obstacles: [(rule: Rule, condition: Condition?)]
    ) -> WalletRefusal {
        let furthest = Condition.allCases.last { condition in obstacles.contains { $0.condition == condition } }
        state.withLock { $0.decision.rule = obstacles.first { $0.condition == furthest }?.rule.name }
        let reasons = obstacles.map { " \"\($0.rule.name)\" fails: \($0.condition?.rawValue ?? "")." }
        var hint: String?
        if operation.recipient != nil, let wallet = operation.walletID {
            hint = "a rule for an export names the wallet by its id without a passphrase, \(Hex.encode(wallet))"
        }
        return WalletRefusal(.notPermitted, message: "No rule permits this.\(reasons.joined())", hint: hint)
    }

    /// Enters a signature or an export. If this throws, the result must not leave.
    ///
    /// - Parameter transaction: its id on the chain.
    func enter(
        _ operation: WalletOperation, approvedBy approvers: [String], transaction: String? = nil
    ) throws -> Receipt? {
        state.withLock { $0.decision.chain = operation.order?.chain.rawValue }
        guard let last = context?.lastEntry else {
            guard enclave.identity.policy.rules.requiresSigningRules else { return nil }
            throw WalletRefusal(
                .auditUnavailable, message: "Production signs and exports only if the gateway keeps an account.",
                hint: "set AUDIT_FILE, and restart the gateway")
        }
        var decision = state.withLock { $0.decision }
        if decision.operation == nil {
            decision.operation = try enclave.read { $0.holdings.key }.map {
                operation.hash(quorumKey: $0.pair.publicKey.fingerprint)
            }
        }
        let now = enclave.wallMilliseconds
        var events = approvers.map { AccountEvent(.approval, at: now, "\($0) approved", decision) }
        events.append(
            AccountEvent(operation.order == nil ? .export : .signature, at: now, operation.deed(transaction), decision))
        decision.receipt = try enclave.enter(events, after: last)
        state.withLock { $0.decision = decision }
        return decision.receipt
    }

    /// Enters the refusal of a known caller. Others are only counted, so that strangers cannot fill the disk.
    func refused(_ error: any Error) {
        guard let last = context?.lastEntry else { return }
        let (reason, decision) = ((error as? WalletRefusal)?.reason, state.withLock { $0.decision })
        let text = "was refused: \(reason?.rawValue ?? EnclaveError(any: error).reason.word)"
        guard decision.caller != nil, reason != .rateLimited,
            let receipt = try? enclave.enter(
                [AccountEvent(.refusal, at: enclave.wallMilliseconds, text, decision)], after: last)
        else { return enclave.account.countRefusal() }
        state.withLock { $0.decision.receipt = receipt }
    }
}

extension EnclaveError.Reason {
    /// The reason that the caller gets, for the entry of a refusal.
    fileprivate var word: String {
        switch self {
        case .unknownApprover: return "unknown_member"
        case .badApprovalTime: return "bad_approval"
        case .tooLarge: return "body_too_large"
        case .deadlineExceeded: return "enclave_timeout"
        case .internalFailure: return "internal"
        default: return "\(self)".map { $0.isUppercase ? "_\($0.lowercased())" : "\($0)" }.joined()
        }
    }
}

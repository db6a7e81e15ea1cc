// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import Intent
import Networks
import Protocol
import Quorum
import Rules
import Synchronization
import TextFormats

extension SigningPipeline {
    /// Enters a signature or an export in the audit log, after its approvals.
    ///
    /// - Parameter transaction: its id on the chain.
    func record(
        _ operation: WalletOperation, walletID: [UInt8], _ permission: Permission, transaction: String?
    ) throws {
        progress.withLock { $0.decision.chain = operation.use.intent?.network.name }
        guard let last = try lastEntry() else { return }
        var decision = progress.withLock { $0.decision }
        if decision.operation == nil, let key = try enclave.read({ $0.holdings.key }) {
            decision.operation = operation.hash(quorumKey: key.pair.publicKey.fingerprint)
        }
        let now = enclave.wallMilliseconds
        let kind: AuditEvent.Kind = operation.use.intent == nil ? .export : .signature
        let text = Self.deed(operation.use, walletID: walletID, transaction: transaction)
        var facts = facts(walletID: walletID)
        facts[facts.count - 1].transaction = transaction
        facts[facts.count - 1].charged = permission.reservation.map { .array($0.amounts.logged.map(\.json)) }
        let approvals =
            (permission.approvers.map { "\($0) approved" }
            + permission.byPasskey.map { "\($0) approved with a passkey" })
            .map { AuditEvent(.approval, at: now, $0, decision) }
        let earlier = facts.dropLast().map {
            AuditEvent(.actions, at: now, "a part of the next signature", decision, facts: $0)
        }
        let deed = AuditEvent(kind, at: now, text, decision, facts: facts[facts.count - 1])
        decision.receipt = try enter(approvals + earlier + [deed], after: last)
        progress.withLock { $0.decision = decision }
    }

    /// - Returns: the receipt of the last entry; nil in a batch, which has one for all.
    private func enter(_ events: [AuditEvent], after last: [UInt8]) throws -> Receipt? {
        let entries = events.map(\.fields)
        guard isInBatch else { return try enclave.enter(entries, signing: .each, after: last) }
        progress.withLock { $0.entries += entries }
        return nil
    }

    /// The hash of the last entry in the gateway's audit log; nil if it keeps no log, and needs none.
    func lastEntry() throws -> [UInt8]? {
        guard context?.lastEntry == nil, enclave.identity.policy.rules.requiresSigningRules else {
            return context?.lastEntry
        }
        throw RequestError(
            .auditUnavailable, message: "Production signs and exports only if the gateway keeps an audit log.",
            hint: "set AUDIT_FILE, and restart the gateway")
    }

    /// The facts of the operation, in at least one part. A line of the log is short, so each has only some actions.
    private func facts(walletID: [UInt8]?) -> [AuditFacts] {
        let (use, names) = progress.withLock { ($0.use, $0.names) }
        guard let intent = use?.intent else { return [AuditFacts(wallet: walletID, intent: nil, note: nil)] }
        let count = intent.actions.count
        return stride(from: 0, to: max(count, 1), by: AuditFacts.mostActions).map { start in
            let places = start..<min(start + AuditFacts.mostActions, count)
            return AuditFacts(wallet: walletID, intent: intent.json(names: names, actions: places), note: use?.note)
        }
    }

    /// Enters the refusal of a known caller. Others are only counted, so that strangers cannot fill the disk. So
    /// is a refusal for lack of the grant, because the gateway then asks the peer that has it.
    func recordRefusal(_ reason: Reason) {
        guard let last = context?.lastEntry else { return }
        let decision = progress.withLock { $0.decision }
        let facts = facts(walletID: progress.withLock { $0.use?.walletID })[0]
        let event = AuditEvent(
            .refusal, at: enclave.wallMilliseconds, "was refused: \(reason.rawValue)", decision, facts: facts)
        guard decision.caller != nil, reason != .rateLimited, decision.lacksGrant == nil else {
            return enclave.audit.countRefusal()
        }
        do {
            let receipt = try enter([event], after: last)
            progress.withLock { $0.decision.receipt = receipt }
        } catch {
            enclave.audit.countRefusal()
        }
    }

    private static func deed(_ use: WalletUse, walletID: [UInt8], transaction: String?) -> String {
        let wallet = "the wallet \(Hex.encode(Array(walletID.prefix(8))))"
        switch use.act {
        case .export(_, let fingerprint): return "exported \(wallet) to the key \(Hex.encode(fingerprint))"
        case .sign(let intent):
            let what = transaction.map { "the transaction \($0)" } ?? intent.kind.withArticle
            return "signed \(what) on \(intent.network.name) with \(wallet)"
        }
    }
}

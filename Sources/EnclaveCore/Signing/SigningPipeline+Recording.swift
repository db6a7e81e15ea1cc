// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import Intent
import Networks
import Protocol
import Quorum
import Synchronization
import TextFormats

extension SigningPipeline {
    /// Enters a signature or an export in the audit log, after its approvals.
    ///
    /// - Parameter transaction: its id on the chain.
    func record(
        _ operation: WalletOperation, walletID: [UInt8], approvedBy approvers: [String], transaction: String?
    ) throws {
        progress.withLock { $0.decision.chain = operation.use.intent?.network.name }
        guard let last = context?.lastEntry else {
            guard enclave.identity.policy.rules.requiresSigningRules else { return }
            throw RequestError(
                .auditUnavailable, message: "Production signs and exports only if the gateway keeps an audit log.",
                hint: "set AUDIT_FILE, and restart the gateway")
        }
        var decision = progress.withLock { $0.decision }
        if decision.operation == nil, let key = try enclave.read({ $0.holdings.key }) {
            decision.operation = operation.hash(quorumKey: key.pair.publicKey.fingerprint)
        }
        let now = enclave.wallMilliseconds
        let kind: AuditEvent.Kind = operation.use.intent == nil ? .export : .signature
        let text = Self.deed(operation.use, walletID: walletID, transaction: transaction)
        let events = approvers.map { AuditEvent(.approval, at: now, "\($0) approved", decision) }
        decision.receipt = try enclave.enter(events + [AuditEvent(kind, at: now, text, decision)], after: last)
        progress.withLock { $0.decision = decision }
    }

    /// Enters the refusal of a known caller. Others are only counted, so that strangers cannot fill the disk.
    func recordRefusal(_ reason: Reason) {
        guard let last = context?.lastEntry else { return }
        let decision = progress.withLock { $0.decision }
        let event = AuditEvent(.refusal, at: enclave.wallMilliseconds, "was refused: \(reason.rawValue)", decision)
        guard decision.caller != nil, reason != .rateLimited, let receipt = try? enclave.enter([event], after: last)
        else {
            return enclave.audit.countRefusal()
        }
        progress.withLock { $0.decision.receipt = receipt }
    }

    private static func deed(_ use: WalletUse, walletID: [UInt8], transaction: String?) -> String {
        let wallet = "the wallet \(Hex.encode(walletID).prefix(16))"
        switch use.act {
        case .export(_, let fingerprint): return "exported \(wallet) to the key \(Hex.encode(fingerprint))"
        case .sign(let intent):
            let what = transaction.map { "the transaction \($0)" } ?? "a \(intent.kind.rawValue)"
            return "signed \(what) on \(intent.network.name) with \(wallet)"
        }
    }
}

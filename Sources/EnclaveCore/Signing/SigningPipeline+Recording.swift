// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import Intent
import Networks
import Primitives
import Protocol
import Quorum
import Rules
import TextFormats

/// What a call leaves behind, beside its answer.
struct CallRecord {
    var decision: Decision
    /// In a batch: the entries that wait for its end, and what budgets have counted for them.
    var entries: [EntryFields] = []
    var reservation: HeldReservation?

    /// For the gateway's metrics and the receipt; nil if nothing was decided.
    var summary: Decision? { decision == Decision() ? nil : decision }
}

extension SigningPipeline {
    /// Enters a signature or an export in the audit log, after its approvals.
    ///
    /// - Parameter transaction: its id on the chain.
    func recordDeed(
        _ operation: WalletOperation, _ walletID: [UInt8], _ permission: Permission, _ findings: Findings,
        transaction: String?
    ) throws -> CallRecord {
        var record = CallRecord(decision: findings.decision)
        record.decision.chain = operation.use.intent?.network.name
        if let last = try lastEntry() {
            if record.decision.operation == nil, let key = try enclave.read({ $0.holdings.key }) {
                record.decision.operation = operation.hash(quorumKey: key.pair.publicKey.fingerprint)
            }
            let entries = entries(of: findings, record.decision, walletID, permission, transaction: transaction)
            try enter(entries, after: last, in: &record)
        }
        if let intent = findings.use.intent, operation.use.paymentID != nil, !intent.isCancellation {
            record.decision.slot = intent.replacementKey.map { SHA256.digest($0) } ?? record.decision.operation
            if permission.requestKey != nil { record.decision.isApproved = true }
        }
        if isInBatch {
            record.reservation = permission.reservation
        } else {
            permission.reservation?.noteEntry(enclave.clocks)
        }
        return record
    }

    private func entries(
        of findings: Findings, _ decision: Decision, _ walletID: [UInt8], _ permission: Permission,
        transaction: String?
    ) -> [EntryFields] {
        let now = enclave.wallMilliseconds
        var entries: [EntryFields] = []
        func add(_ kind: AuditEvent.Kind, _ text: String, _ facts: AuditFacts = .none) {
            entries.append(AuditEvent(kind, at: now, text, decision, facts: facts).fields)
        }
        for name in permission.approvers { add(.approval, name + EntryPhrase.approved(withPasskey: false).text) }
        for name in permission.byPasskey { add(.approval, name + EntryPhrase.approved(withPasskey: true).text) }
        // A line of the log is short, so each has only some actions.
        var start = 0
        while start + AuditFacts.mostActions < findings.use.intent?.actions.count ?? 0 {
            add(.actions, "a part of the next signature", findings.facts(walletID: walletID, fromAction: start))
            start += AuditFacts.mostActions
        }
        var facts = findings.facts(walletID: walletID, fromAction: start)
        facts.transaction = transaction
        facts.replacementKey = findings.use.intent?.replacementKey
        facts.charged = permission.reservation.map { .array($0.amounts.logged.map(\.json)) }
        facts.requestKey = permission.requestKey
        let approvers = permission.approvers + permission.byPasskey
        if (1...AuditFacts.mostApprovers).contains(approvers.count) { facts.approvedBy = approvers }
        let text = Self.deed(findings.use, walletID: walletID, transaction: transaction)
        add(findings.use.intent == nil ? .export : .signature, text, facts)
        return entries
    }

    /// A batch enters them at its end, with one receipt for all.
    private func enter(_ entries: [EntryFields], after last: [UInt8], in record: inout CallRecord) throws {
        if isInBatch {
            record.entries = entries
        } else {
            record.decision.receipt = try enclave.enter(entries, signing: .each, after: last)
        }
    }

    /// The hash of the last entry in the gateway's audit log; nil if it keeps no log, and needs none.
    func lastEntry() throws -> [UInt8]? {
        guard context?.lastEntry == nil, enclave.identity.policy.rules.requiresSigningRules else {
            return context?.lastEntry
        }
        throw RequestError(
            .auditUnavailable,
            message: "In production, signing and exporting require the gateway to keep an audit log.",
            hint: "set AUDIT_FILE, and restart the gateway")
    }

    // MARK: Calls without a signature

    /// Enters that a request waits. Asking again adds nothing, unless the rules or the cause have changed, or its
    /// approvals are used up.
    func recordWait(_ needed: ApprovalsNeeded, _ findings: Findings) -> CallRecord {
        // The gateway first asks the holder of the grant. Without a holder, it repeats the call here.
        if findings.decision.lacksGrant == true, !isRepeat, !isInBatch { return recordLackOfGrant(findings) }
        guard let requestKey = needed.requestKey, let version = findings.rulesVersion else {
            return CallRecord(decision: findings.decision)
        }
        var facts = findings.facts(walletID: findings.use.walletID)
        facts.requestKey = requestKey
        facts.because = needed.because?.json
        var text = "waits for \(ApprovalText.words(forApprovals: needed.needed))"
        if needed.usedText != nil { text += " again; the earlier ones have paid for another transaction" }
        var event = AuditEvent(.wait, at: enclave.wallMilliseconds, text, findings.decision, facts: facts)
        let cause = needed.because.map { "\($0.reason) \($0.rule)" } ?? ""
        var subject = requestKey + version.littleEndianBytes
        subject += needed.usedText ?? []
        subject += cause.utf8
        event.repeatKey = SHA256.digest(subject)
        return record(event)
    }

    /// It is only counted, because the gateway then asks the peer that has the grant.
    func recordLackOfGrant(_ findings: Findings) -> CallRecord {
        if context?.lastEntry != nil { enclave.audit.countLackOfGrant() }
        return CallRecord(decision: findings.decision)
    }

    /// Enters the refusal of a known caller. Others are only counted, so that strangers cannot fill the disk.
    ///
    /// - Parameter findings: nil if no operation was judged.
    func recordRefusal(_ error: any Error, _ findings: Findings?) -> CallRecord {
        let (reason, decision) = (Reason(of: error), findings?.decision ?? bareDecision)
        guard caller != nil, reason != .rateLimited else {
            if context?.lastEntry != nil { enclave.audit.countRefusal() }
            return CallRecord(decision: decision)
        }
        let facts = findings.map { $0.facts(walletID: $0.use.walletID) } ?? .none
        let text = "was refused: \(reason.rawValue)"
        return record(AuditEvent(.refusal, at: enclave.wallMilliseconds, text, decision, facts: facts))
    }

    /// Nothing is signed, so the answer may leave although the log cannot take the event.
    private func record(_ event: AuditEvent) -> CallRecord {
        var record = CallRecord(decision: event.decision)
        guard let last = context?.lastEntry else { return record }
        do {
            try enter([event.fields], after: last, in: &record)
        } catch {
            enclave.audit.countRefusal()
        }
        return record
    }

    private static func deed(_ use: WalletUse, walletID: [UInt8], transaction: String?) -> String {
        let digits = Hex.encode(Array(walletID.prefix(8)))
        switch use.act {
        case .export(_, let fingerprint):
            return "exported \(EntryPhrase.wallet(digits: digits).text) to the key \(Hex.encode(fingerprint))"
        case .sign(let intent):
            let what = transaction.map { "the transaction \($0)" } ?? intent.kind.withArticle
            return "signed \(what)\(EntryPhrase.signed(onChain: intent.network.name, walletDigits: digits).text)"
        }
    }
}

extension Findings {
    /// The facts for one entry, with as many actions as fit.
    fileprivate func facts(walletID: [UInt8]?, fromAction start: Int = 0) -> AuditFacts {
        let intent = use.intent.map { intent in
            intent.json(names: names, actions: start..<min(start + AuditFacts.mostActions, intent.actions.count))
        }
        var facts = AuditFacts(wallet: walletID, intent: intent, note: use.note)
        facts.walletName = names.wallet(of: use)?.name
        facts.isImported = use.isImported
        facts.paymentID = use.paymentID
        facts.toWallet = use.ownRecipient?.json(names: names)
        return facts
    }
}

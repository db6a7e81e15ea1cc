// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Chains
import Contract
import Intent
import Primitives
import Protocol
import Quorum
import Rules
import Synchronization

/// People must approve an operation first.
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
    /// nil if it cannot wait in the inbox.
    var request: InboxRequest?
}

/// One operation, with the approvals in its call's body and all that is needed to judge approvals.
struct ApprovalCase {
    let operation: WalletOperation
    let quorumKey: [UInt8]
    let verifier: MemberApprovals
    /// Until when the approvals in the body are valid.
    let validUntil: Int64
    /// Who has signed those. All are verified, also beyond those that are needed.
    let inBody: [String]

    init(
        _ operation: WalletOperation, _ approvals: BroughtApprovals, members: CheckedManifest,
        adding others: [Approver],
        at now: Int64
    ) throws {
        self.operation = operation
        quorumKey = members.quorumKey.fingerprint
        verifier = MemberApprovals(roster: Roster(members.manifestSet, adding: others), now: now)
        validUntil = try verifier.end(approvals.validUntil)
        inBody = try verifier.approvers(
            approvals.list, of: operation.message(quorumKey: quorumKey, validUntil: validUntil))
    }
}

extension SigningPipeline {
    /// For a key that has never had rules.
    func permission(byManifestSet open: ApprovalCase, needed: Int) throws -> Permission {
        guard open.inBody.count >= needed else {
            throw lack(open, rule: nil, needed: needed, given: open.inBody.count)
        }
        return Permission(approvers: open.inBody)
    }

    /// Counts the approvals in the body, which cover the exact bytes, and those from the inbox, which cover a text.
    ///
    /// - Parameter spends: false for a dry run, which uses up no flexible approval.
    func permission(byApprovalsOf open: ApprovalCase, under rule: Rule, spends: Bool) throws -> Permission {
        guard let keys = try enclave.read({ $0.holdings.bootKeys }) else { throw EnclaveError(.internalFailure) }
        let panel = open.verifier.roster.panel(rule.approvalTerms, isForMembers: open.operation.use.isForMembers)
        let carried = context?.approvals.flatMap { (try? open.verifier.end($0.validUntil)) == nil ? nil : $0 }
        var text = text(of: open, under: rule, panel, run: keys.live.publicKey.run)
        text.validUntil = carried?.validUntil ?? open.validUntil
        let bytes = text.bytes
        let message = ApprovalText.approval(of: bytes)
        let valid = try (carried?.signatures ?? []).filter { try panel.objection(to: $0, of: message) == nil }
        let counted = panel.counted(
            byKey: open.inBody + valid.filter { $0.assertion == nil }.map(\.name),
            byPasskey: valid.filter { $0.assertion != nil }.map(\.name))
        let count = counted.byKey.count + counted.byPasskey.count
        var wasUsed = false
        if count >= rule.approvals, text.flexible != nil, !valid.isEmpty {
            let use = UsedApprovals.Use(
                operation: open.operation.hash(quorumKey: open.quorumKey),
                replacementKey: open.operation.use.intent?.replacementKey, validUntil: text.validUntil)
            wasUsed = try !keys.usedApprovals.take(SHA256.digest(bytes), for: use, at: open.verifier.now, binds: spends)
        }
        guard count >= rule.approvals, !wasUsed else {
            var lack = lack(open, rule: rule.name, needed: rule.approvals, given: wasUsed ? 0 : count)
            guard bytes.count <= Limits.approvalTextBytes else { throw lack }
            lack.request = InboxRequest(
                identifier: Array(SHA256.digest(bytes).prefix(16)), key: text.requestKey, text: bytes,
                approvers: panel.people.map(\.name), inBody: panel.counted(byKey: open.inBody, byPasskey: []).byKey,
                fromInbox: valid.map(\.name), wasUsed: wasUsed)
            lack.request?.rules = try enclave.read { $0.holdings.rules }?.stamps[text.caller]
            throw lack
        }
        return Permission(approvers: counted.byKey, byPasskey: counted.byPasskey)
    }

    /// All of the text but its end.
    private func text(of open: ApprovalCase, under rule: Rule, _ panel: Panel, run: [UInt8]) -> ApprovalText {
        let (use, names, caller) = progress.withLock { ($0.use ?? open.operation.use, $0.names, $0.decision.caller) }
        let screen = Screen.parts(of: use, names: names)
        var text = ApprovalText()
        text.quorumKey = open.quorumKey
        text.caller = caller ?? ""
        text.rule = rule.name
        text.needed = rule.approvals
        text.mostPasskeys = panel.mostPasskeys
        text.isForMembers = open.operation.use.isForMembers
        text.flexible = open.operation.use.flexible.map { ApprovalText.Flexible(identifier: $0.identifier, run: run) }
        text.hash = open.operation.fixedHash(quorumKey: open.quorumKey)
        text.note = use.note
        text.details = screen.details.map(ApprovalText.Line.init)
        text.summary = screen.summary.map(ApprovalText.Line.init)
        return text
    }

    private func lack(_ open: ApprovalCase, rule: String?, needed: Int, given: Int) -> ApprovalsNeeded {
        var shown = open.operation
        shown.use = progress.withLock { $0.use } ?? open.operation.use
        return ApprovalsNeeded(
            operation: shown, names: progress.withLock { $0.names }, quorumKey: open.quorumKey, rule: rule,
            needed: needed, given: given, validUntil: open.validUntil)
    }
}

extension WalletUse {
    /// Whether it gives away a wallet or an account. Only members approve that, with their own keys.
    fileprivate var isForMembers: Bool { intent?.delegations.isEmpty != true }
}

extension ApprovalText {
    /// The hash of all that stays the same when the caller asks again.
    fileprivate var requestKey: [UInt8] {
        var lasting = self
        lasting.validUntil = 0
        lasting.flexible?.run = []
        return SHA256.digest(lasting.bytes)
    }
}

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

/// People must approve an operation first.
struct ApprovalsNeeded {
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
    /// Names the request, also one that cannot wait there; nil if the manifest set's threshold decides.
    var requestKey: [UInt8]?
    /// The hash of a text whose approvals were enough, but have paid for another transaction.
    var usedText: [UInt8]?
    /// nil if no earlier rule concerns it.
    var because: WaitingCause?
}

/// The approvals of one operation in its call's body, and all that is needed to judge approvals.
struct ApprovalCase {
    let quorumKey: [UInt8]
    /// That of the manifest set.
    let threshold: Int
    let verifier: MemberApprovals
    /// Until when the approvals in the body are valid.
    let validUntil: Int64
    /// Who has signed those. All are verified, also beyond those that are needed.
    let inBody: [String]

    init(
        _ operation: WalletOperation, _ approvals: BroughtApprovals, adding others: [Approver], in enclave: Enclave
    ) throws {
        guard let members = try enclave.read({ $0.holdings.members?.checked }) else {
            throw EnclaveError(.internalFailure)
        }
        let now = try enclave.trustedMilliseconds()
        threshold = members.manifestSet.threshold
        quorumKey = members.quorumKey.fingerprint
        verifier = MemberApprovals(roster: Roster(members.manifestSet, adding: others), now: now)
        validUntil = try verifier.end(approvals.validUntil)
        inBody = try verifier.approvers(
            approvals.list, of: operation.message(quorumKey: quorumKey, validUntil: validUntil))
    }
}

extension RuledOperation {
    enum ApprovalsCount {
        case enough(Permission)
        case tooFew(ApprovalsNeeded)
    }

    /// Counts the approvals in the body, which cover the exact bytes, and those from the inbox, which cover a text.
    ///
    /// - Parameter binds: whether a flexible approval that is enough is used up.
    func count(_ open: ApprovalCase, under rule: Rule, _ findings: Findings, binds: Bool) throws -> ApprovalsCount {
        guard let keys = try enclave.read({ $0.holdings.bootKeys }) else { throw EnclaveError(.internalFailure) }
        let panel = panel(of: rule, in: open)
        let carried = pipeline.context?.approvals.flatMap { (try? open.verifier.end($0.validUntil)) == nil ? nil : $0 }
        var text = try text(of: open, under: rule, findings)
        text.validUntil = carried?.validUntil ?? open.validUntil
        let (bytes, requestKey) = (text.bytes, text.requestKey)
        let digest = SHA256.digest(bytes)
        let message = ApprovalText.approval(of: bytes)
        let valid = try (carried?.signatures ?? []).filter { try panel.objection(to: $0, of: message) == nil }
        let counted = panel.counted(
            byKey: open.inBody + valid.filter { $0.assertion == nil }.map(\.name),
            byPasskey: valid.filter { $0.assertion != nil }.map(\.name))
        let count = counted.byKey.count + counted.byPasskey.count
        var wasUsed = false
        if count >= rule.approvals, text.flexible != nil, !valid.isEmpty {
            let use = UsedApprovals.Use(
                operation: operation.hash(quorumKey: open.quorumKey),
                replacementKey: operation.use.intent?.replacementKey, validUntil: text.validUntil)
            wasUsed = try !keys.usedApprovals.take(digest, for: use, at: open.verifier.now, binds: binds)
        }
        if count >= rule.approvals, !wasUsed {
            return .enough(Permission(approvers: counted.byKey, byPasskey: counted.byPasskey, requestKey: requestKey))
        }
        var shown = operation
        shown.use = findings.use
        var needed = ApprovalsNeeded(
            operation: shown, names: findings.names, quorumKey: open.quorumKey, rule: rule.name, needed: rule.approvals,
            given: wasUsed ? 0 : count, validUntil: open.validUntil, requestKey: requestKey,
            usedText: wasUsed ? digest : nil)
        guard bytes.count <= Limits.approvalTextBytes else { return .tooFew(needed) }
        needed.request = InboxRequest(
            identifier: Array(digest.prefix(16)), key: requestKey, text: bytes, approvers: panel.people.map(\.name),
            inBody: panel.counted(byKey: open.inBody, byPasskey: []).byKey, fromInbox: valid.map(\.name),
            wasUsed: wasUsed)
        needed.request?.list = operation.use.list
        needed.request?.acceptsPasskeyLists = panel.acceptsLists ? true : nil
        needed.request?.rules = try enclave.read { $0.holdings.rules }?.stamps[caller]
        return .tooFew(needed)
    }

    private func panel(of rule: Rule, in open: ApprovalCase) -> Panel {
        open.verifier.roster.panel(rule.approvalTerms, isForMembers: operation.use.isForMembers(under: rule))
    }

    /// All of the text but its end.
    func text(of open: ApprovalCase, under rule: Rule, _ findings: Findings) throws -> ApprovalText {
        guard let run = try enclave.read({ $0.holdings.bootKeys })?.live.publicKey.run else {
            throw EnclaveError(.internalFailure)
        }
        let screen = Screen.parts(of: findings.use, names: findings.names)
        var text = ApprovalText()
        text.quorumKey = open.quorumKey
        text.caller = caller
        text.rule = rule.name
        text.needed = rule.approvals
        text.mostPasskeys = panel(of: rule, in: open).mostPasskeys
        text.isForMembers = operation.use.isForMembers(under: rule)
        text.flexible = operation.use.flexible.map { ApprovalText.Flexible(identifier: $0.identifier, run: run) }
        text.hash = operation.fixedHash(quorumKey: open.quorumKey)
        text.note = findings.use.note
        text.paymentID = findings.use.paymentID
        text.details = screen.details.map(ApprovalText.Line.init)
        text.summary = screen.summary.map(ApprovalText.Line.init)
        return text
    }
}

extension WalletUse {
    /// Whether it gives away a wallet or an account. Only members approve that, with their own keys.
    fileprivate func isForMembers(under rule: Rule) -> Bool {
        switch rule.view(of: self).act {
        case .export: true
        case .sign(let intent): !intent.delegations.isEmpty
        }
    }
}

extension ApprovalText {
    /// The hash of all that stays the same when the caller asks again.
    var requestKey: [UInt8] {
        var lasting = self
        lasting.validUntil = 0
        lasting.flexible?.run = []
        return SHA256.digest(lasting.bytes)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol

extension InboxEntry {
    /// Why approvers are asked, in one short sentence; nil if the first matching rule requires approvals.
    package var briefCause: String? {
        because.map { $0.reason == Reason.approvalRequired.rawValue ? $0.text : $0.brief }
    }

    /// What the audit log says about the recipient of a waiting payment, unless it has paid them before.
    package enum RecipientHistory: String, CaseIterable, Sendable {
        case neverPaid = "never_paid"
        /// The gateway hasn't read all of its log.
        case unknown
    }

    /// Why the approvals of a payment's earlier request don't count for this one.
    package enum ApprovalLoss: String, CaseIterable, Sendable {
        /// It has handed over the grant, or restarted.
        case enclaveChanged = "enclave_changed"
        case rulesChanged = "rules_changed"
    }
}

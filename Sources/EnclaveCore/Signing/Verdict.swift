// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Protocol

/// What the enclave decides about one operation.
enum Verdict {
    case sign(Permission)
    case needsApprovals(ApprovalsNeeded)
    /// Budgets would decide, no rule without them follows, and this run does not hold the grant.
    case needsGrant(NoGrant)
    case refuse(any Error)

    /// Whether the run that holds the grant might sign at once.
    var lacksGrant: Bool {
        switch self {
        case .needsGrant: true
        case .needsApprovals(let needed): needed.because?.reason == Reason.noGrant.rawValue
        case .sign, .refuse: false
        }
    }
}

/// A verdict, and what it rests on.
struct Ruling {
    let verdict: Verdict
    let findings: Findings

    init(_ verdict: Verdict, _ findings: Findings) {
        var findings = findings
        if verdict.lacksGrant { findings.decision.lacksGrant = true }
        self.verdict = verdict
        self.findings = findings
    }
}

/// What the rules have made of an operation, for screens and the audit log.
struct Findings {
    /// With what the rules know of its method.
    var use: WalletUse
    /// The caller, the rule and the operation's hashes, as far as they are known.
    var decision: Decision
    var names = Names.none
    /// nil if no rules have decided.
    var rulesVersion: UInt64?
    /// Of the nearest rule, if none matches.
    var unmetCondition: String?
}

/// What lets an operation go on.
struct Permission {
    /// Who has approved with their own key, and who with a passkey.
    let approvers: [String]
    var byPasskey: [String] = []
    /// Names the request in the inbox; nil unless a rule with approvals permits it.
    var requestKey: [UInt8]?
    /// nil if no budget counts it.
    var reservation: HeldReservation?
}

/// What has become of a call, or of one request of a batch.
struct CallOutcome<Product> {
    enum End {
        case done(Product)
        case needsApprovals(ApprovalsNeeded)
        case refused(any Error)
    }

    let end: End
    let record: CallRecord

    /// The same outcome with another product.
    func map<Other>(_ transform: (Product, CallRecord) -> Other) -> CallOutcome<Other> {
        switch end {
        case .done(let product): CallOutcome<Other>(end: .done(transform(product, record)), record: record)
        case .needsApprovals(let needed): CallOutcome<Other>(end: .needsApprovals(needed), record: record)
        case .refused(let error): CallOutcome<Other>(end: .refused(error), record: record)
        }
    }
}

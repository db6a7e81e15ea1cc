// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls for budgets and their grant. The enclave reads their bodies.
package enum BudgetCalls {
    /// The signed statuses of runs.
    package static let runs = Field(
        "runs", List(Object(SignedText.Keys.keys), 0...256),
        "The status of each run, signed by the quorum key: this instance first, then its peers.")

    /// The approvals of a grant.
    package static let approvals = Field(
        "approvals", List(Object(SignedText.Keys.keys), 1...Limits.members),
        "The terms of the grant, as each member has signed them.")

    /// The rules for a run that does not have them yet.
    package static let rules = Field("rules", Sealed().optional, "The body of `POST /rules`, which is loaded first.")

    /// What makes a status fresh.
    package static let nonce = Field(
        "nonce", Digits(Limits.headNonceBytes).optional, "Random bytes, which each status repeats.")

    /// So that a grant is dropped only for a message that the receiver takes.
    package static let mostBytes = Field(
        "max_body_bytes", Whole<Int>().optional, "The largest handover that this gateway takes.")

    /// One signed status.
    private static let status = Call.Answer.object(Fields(SignedText.Keys.keys))

    /// `GET /budgets`.
    package static let show = Call(
        .get, "/budgets", "Tells what the budgets have left, and which run of the fleet holds their grant.",
        option: ("nonce", "16 to 64 random bytes in hexadecimal digits, which each status repeats."),
        answer: .object(
            Fields([RunStatus.Keys.keys.budgets, RunStatus.Keys.keys.grant, RunStatus.Keys.keys.isFrozen, runs])),
        reasons: [.outOfRange, .wrongState], roles: [.monitor, .seed, .approver, .member, .peer], needsEntry: false)

    /// `POST /budgets/grant`.
    package static let grant = Call(
        .post, "/budgets/grant",
        "Gives a run the grant for the budgets, or renews it. Peers get one that is for another run.",
        body: .required(Fields([approvals, rules])), sample: "@grant.json", answer: status,
        reasons: [
            .wrongState, .unknownMember, .badApproval, .notEnoughApprovals, .otherRun, .grantUsed, .grantEnded,
            .grantInForce, .olderRules, .badRules, .rulesExpired, .otherQuorumKey, .otherNamespace, .clockWentBack,
            .frozen,
            .stateUnwritable,
        ], roles: [.member, .peer], needsEntry: false)

    /// What members have left with the gateway.
    package static let offers = Field(
        "offers", List(Object(SignedText.Keys.keys)), "The last approvals of grants, unchecked.")

    private static let offerLists = Call.Answer.object(Fields([offers, FreezeCalls.kept, FreezeCalls.keptResumptions]))

    /// `POST /budgets/offers`.
    package static let offer = Call(
        .post, "/budgets/offers", "Leaves approvals of a grant with the gateway, for the member who approves last.",
        body: .required(Fields([approvals])), sample: "@grant.json", answer: offerLists, access: .gateway,
        roles: [.member], needsEntry: false)

    /// `GET /budgets/offers`.
    package static let offered = Call(
        .get, "/budgets/offers", "Gives the approvals of grants that members have left with the gateway and its peers.",
        answer: offerLists, access: .gateway, roles: [.member, .peer], needsEntry: false)

    /// `POST /budgets/challenge`.
    package static let challenge = Call(
        .post, "/budgets/challenge",
        "Lets the enclave expect the grant from a peer for 60 seconds, and gives its status.",
        body: .optional(.none), answer: .object(Fields(Fields(SignedText.Keys.keys).all + [mostBytes])),
        reasons: [.wrongState, .grantInForce, .auditUnavailable, .floorUnknown, .stateUnwritable, .unlistedMachine],
        roles: [.peer], needsEntry: false)

    /// `POST /budgets/handover`.
    package static let handover = Call(
        .post, "/budgets/handover", "Gives the enclave the grant that a peer has dropped, with its counts.",
        body: .required(Fields(SignedText.Keys.keys)), sample: "@handover.json", answer: status,
        reasons: [.wrongState, .badSignature, .handoverUsed, .handoverLate, .handoverForOtherRun, .stateUnwritable],
        roles: [.peer], needsEntry: false)
}

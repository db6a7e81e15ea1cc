// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls for budgets and their grant. The enclave reads their bodies.
package enum BudgetCalls {
    /// The signed statuses of runs.
    package static let runs = Field(
        "runs", List(Object(SignedText.Keys.keys), 0...256),
        """
        The status of each run (an enclave process, from start to stop), signed by the quorum key: this instance \
        first, then its peers.
        """)

    /// The approvals of a grant.
    package static let approvals = Field(
        "approvals", List(Object(SignedText.Keys.keys), 1...Limits.members),
        "The terms of the grant, as signed by each member.")

    /// The rules for a run that does not have them yet.
    package static let rules = Field("rules", Sealed().optional, "A `POST /rules` body. These rules are loaded first.")

    /// What makes a status fresh.
    package static let nonce = Field(
        "nonce", Digits(Limits.headNonceBytes).optional, "Random bytes that are echoed in each status.")

    /// So that a grant is dropped only for a message that the receiver takes.
    package static let mostBytes = Field(
        "max_body_bytes", Whole<Int>().optional, "The size of the largest handover that this gateway accepts.")

    /// One signed status.
    private static let status = Call.Answer.object(Fields(SignedText.Keys.keys))

    /// `GET /budgets`.
    package static let show = Call(
        .get, "/budgets", "Returns how much is left in each budget, and which run in the fleet holds the grant.",
        option: ("nonce", "16 to 64 random bytes in hex, echoed in each status."),
        answer: .object(
            Fields([RunStatus.Keys.keys.budgets, RunStatus.Keys.keys.grant, RunStatus.Keys.keys.isFrozen, runs])),
        reasons: [.outOfRange, .wrongState], roles: [.monitor, .seed, .approver, .member, .peer], needsEntry: false)

    /// `POST /budgets/grant`.
    package static let grant = Call(
        .post, "/budgets/grant",
        """
        Gives an enclave process the budget grant, or renews it. A grant for another enclave process is forwarded \
        to the peers.
        """,
        body: .required(Fields([approvals, rules])), sample: "@grant.json", answer: status,
        reasons: [
            .wrongState, .unknownMember, .badApproval, .notEnoughApprovals, .otherRun, .grantUsed, .grantEnded,
            .grantInForce, .olderRules, .badRules, .rulesExpired, .otherQuorumKey, .otherNamespace, .clockWentBack,
            .frozen,
            .stateUnwritable,
        ], roles: [.member, .peer], needsEntry: false)

    /// What members have left with the gateway.
    package static let offers = Field(
        "offers", List(Object(SignedText.Keys.keys)),
        "The most recent grant approvals, which the gateway doesn't verify.")

    private static let offerLists = Call.Answer.object(Fields([offers, FreezeCalls.kept, FreezeCalls.keptResumptions]))

    /// `POST /budgets/offers`.
    package static let offer = Call(
        .post, "/budgets/offers", "Stores grant approvals on the gateway for the last member who approves.",
        body: .required(Fields([approvals])), sample: "@grant.json", answer: offerLists, access: .gateway,
        roles: [.member], needsEntry: false)

    /// `GET /budgets/offers`.
    package static let offered = Call(
        .get, "/budgets/offers", "Returns the grant approvals that members have stored on the gateway and its peers.",
        answer: offerLists, access: .gateway, roles: [.member, .peer], needsEntry: false)

    /// `POST /budgets/challenge`.
    package static let challenge = Call(
        .post, "/budgets/challenge",
        "Prepares the enclave to receive the grant from a peer within 60 seconds, and returns its status.",
        body: .optional(.none), answer: .object(Fields(Fields(SignedText.Keys.keys).all + [mostBytes])),
        reasons: [.wrongState, .grantInForce, .auditUnavailable, .floorUnknown, .stateUnwritable, .unlistedMachine],
        roles: [.peer], needsEntry: false)

    /// `POST /budgets/handover`.
    package static let handover = Call(
        .post, "/budgets/handover",
        "Gives the enclave the grant that a peer has released, along with its spending counts.",
        body: .required(Fields(SignedText.Keys.keys)), sample: "@handover.json", answer: status,
        reasons: [.wrongState, .badSignature, .handoverUsed, .handoverLate, .handoverForOtherRun, .stateUnwritable],
        roles: [.peer], needsEntry: false)
}

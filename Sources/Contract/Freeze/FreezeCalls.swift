// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls that freeze and resume. The enclave reads their bodies.
package enum FreezeCalls {
    /// The open freezes, in responses that tell the state.
    package static let open = Field("freezes", Freeze.list.optional, "The active freezes: who froze signing, and when.")

    /// A member's order to freeze.
    package static let order = Field(
        "order", Object(SignedText.Keys.keys).optional,
        """
        The freeze order, signed by a member: `freeze` and `since_ms`. An order that contains `rules_version` \
        instead voids that version.
        """)

    private static let statuses = Call.Answer.object(Fields([BudgetCalls.runs]))

    /// `POST /freeze`.
    package static let freeze = Call(
        .post, "/freeze",
        """
        Stops all signing on this instance and all peers. Also passes the freezes and resumptions in `runs` to the \
        enclaves.
        """,
        body: .required(Fields([order, BudgetCalls.runs, BudgetCalls.nonce])), sample: "@freeze.json", answer: statuses,
        reasons: [.wrongState, .unknownMember, .badApproval, .badSignature, .frozen, .stateUnwritable],
        roles: [.member, .peer], needsEntry: false)

    /// `POST /freeze/approver`.
    package static let freezeByApprover = Call(
        .post, "/freeze/approver",
        "Stops all signing on this instance and all peers, on behalf of an approver with `may_freeze`.",
        body: .required(
            Fields(
                [Freeze.Keys.keys.identifier, Freeze.Keys.keys.time]
                    + InboxCalls.signature.filter { $0.name != ApproverSignature.Keys.keys.listPath.name }
                    + [BudgetCalls.nonce])),
        sample: "@freeze.json", answer: statuses,
        reasons: [.wrongState, .rulesRequired, .unknownMember, .badApproval, .frozen, .stateUnwritable],
        roles: [.approver, .member, .peer], needsEntry: false)

    /// What members have signed to end freezes.
    package static let resumptions = Field(
        "resumptions", List(Object(SignedText.Keys.keys), 1...Limits.members),
        "The resumptions, each signed by a member: the freezes to end (`ends`), and the `rules` to resume under.")

    /// `POST /unfreeze`.
    package static let unfreeze = Call(
        .post, "/unfreeze",
        "Ends each freeze that enough members have signed a resumption for, on this instance and all peers.",
        body: .required(Fields([resumptions, BudgetCalls.nonce])), sample: "@resumptions.json", answer: statuses,
        reasons: [.wrongState, .unknownMember, .badApproval, .notEnoughApprovals, .olderRules, .stateUnwritable],
        roles: [.member, .peer], needsEntry: false)

    /// What gateways keep for enclaves that restart.
    package static let kept = Field(
        "freezes", List(Object(SignedText.Keys.keys)).optional,
        "Freeze orders, and the statuses of enclaves that know about freezes. Not verified.")

    /// What gateways keep for the member who resumes last.
    package static let keptResumptions = Field(
        "resumptions", List(Object(SignedText.Keys.keys)).optional,
        "Members' resumptions for active freezes. Not verified.")

    /// `POST /freeze/offers`.
    package static let offer = Call(
        .post, "/freeze/offers",
        "Stores a freeze on the gateway for a locked enclave, or a resumption for the last member who resumes.",
        body: .required(Fields(SignedText.Keys.keys)), sample: "@status.json", answer: .object(Fields([kept])),
        access: .gateway, roles: [.member], needsEntry: false)
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls that freeze and resume. The enclave reads their bodies.
package enum FreezeCalls {
    /// The open freezes, in responses that tell the state.
    package static let open = Field("freezes", Freeze.list.optional, "The open freezes: who froze, and since when.")

    /// A member's order to freeze.
    package static let order = Field(
        "order", Object(SignedText.Keys.keys).optional,
        "Signed by a member: `freeze` and `since_ms`. An order with `rules_version` instead voids that version.")

    private static let statuses = Call.Answer.object(Fields([BudgetCalls.runs]))

    /// `POST /freeze`.
    package static let freeze = Call(
        .post, "/freeze",
        "Stops all signing, here and at all peers. The enclaves also learn the freezes and resumptions in `runs`.",
        body: .required(Fields([order, BudgetCalls.runs, BudgetCalls.nonce])), sample: "@freeze.json", answer: statuses,
        reasons: [.wrongState, .unknownMember, .badApproval, .badSignature, .frozen, .stateUnwritable],
        roles: [.member, .peer], needsEntry: false)

    /// For an approver's freeze in the released form.
    package static let rulesHash = Field(
        "rules_hash", Digits(32).optional,
        "Instead of `freeze` and `since_ms`: the SHA-256 of the active rules. This voids their version.")

    /// `POST /freeze/approver`.
    package static let freezeByApprover = Call(
        .post, "/freeze/approver", "Stops all signing, here and at all peers, for an approver with `may_freeze`.",
        body: .required(
            Fields(
                [Freeze.Keys.keys.identifier.optional, Freeze.Keys.keys.time.optional, rulesHash] + InboxCalls.signature
                    + [BudgetCalls.nonce],
                combinations: [
                    .init(has: ["freeze", "since_ms"], lacks: ["rules_hash"]),
                    .init(has: ["rules_hash"], lacks: ["freeze"]),
                ])),
        sample: "@freeze.json", answer: statuses,
        reasons: [.wrongState, .rulesRequired, .olderRules, .unknownMember, .badApproval, .frozen, .stateUnwritable],
        roles: [.approver, .member, .peer], needsEntry: false)

    /// What members have signed to end freezes.
    package static let resumptions = Field(
        "resumptions", List(Object(SignedText.Keys.keys), 1...Limits.members),
        "Each signed by a member: the freezes in `ends`, and the `rules` to resume under.")

    /// `POST /unfreeze`.
    package static let unfreeze = Call(
        .post, "/unfreeze", "Ends each freeze that enough members name, here and at all peers.",
        body: .required(Fields([resumptions, BudgetCalls.nonce])), sample: "@resumptions.json", answer: statuses,
        reasons: [.wrongState, .unknownMember, .badApproval, .notEnoughApprovals, .olderRules, .stateUnwritable],
        roles: [.member, .peer], needsEntry: false)

    /// What gateways keep for enclaves that restart.
    package static let kept = Field(
        "freezes", List(Object(SignedText.Keys.keys)).optional,
        "Statuses of runs that know of freezes, and orders to freeze; unchecked.")

    /// What gateways keep for the member who resumes last.
    package static let keptResumptions = Field(
        "resumptions", List(Object(SignedText.Keys.keys)).optional, "Members' resumptions of open freezes, unchecked.")

    /// `POST /freeze/offers`.
    package static let offer = Call(
        .post, "/freeze/offers",
        "Leaves a freeze with the gateway for a locked enclave, or a resumption for the member who resumes last.",
        body: .required(Fields(SignedText.Keys.keys)), sample: "@status.json", answer: .object(Fields([kept])),
        access: .gateway, roles: [.member], needsEntry: false)
}

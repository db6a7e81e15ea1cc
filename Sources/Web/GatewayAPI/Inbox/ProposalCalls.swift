// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The calls by which a change of rules travels through the inbox. ``RulesProposal`` has the fields of one proposal.
package enum ProposalCalls {
    /// The proposals.
    package static let proposals = Field(
        "proposals", List(Object(RulesProposal.fields)), "The proposals, oldest first.")

    /// A member's approval of the grant, beside that of the rules.
    package static let grant = Field(
        "grant", Object(SignedText.Keys.keys).optional, "The member's approval of the budget grant (unverified)."
    )

    /// The approval of a file is never outdated, so the gateway takes none.
    package static let liftsFreeze = RulesApproval.liftsFreeze.required()

    /// Why the enclave would not load a document.
    private static let flaws: [Reason] = [
        .wrongState, .badRules, .olderRules, .rulesExpired, .otherQuorumKey, .otherNamespace,
    ]

    private static let approvalFields = Fields(SealedSeed.Approval.keys).all + [liftsFreeze, RulesApproval.base]

    private static var keys: RulesProposal.Keys { .keys }

    /// `GET /proposals`.
    package static let list = Call(
        .get, "/proposals", "Lists the proposed rules on this instance and all its peers.",
        answer: .object(Fields([proposals])),
        access: .gateway, roles: [.approver, .member, .peer], needsEntry: false)

    /// `POST /proposals`.
    package static let propose = Call(
        .post, "/proposals",
        "Adds proposed rules to the inbox, provided that the enclave would load them once they have enough approvals.",
        body: .required(Fields([keys.document, keys.proposer, keys.note, keys.changes, keys.needed])),
        sample: "@proposal.json", answer: .object(RulesProposal.fields),
        reasons: flaws + [.proposalClosed, .inboxFull],
        roles: [.member], needsEntry: false)

    /// `POST /proposals/approve`.
    package static let approve = Call(
        .post, "/proposals/approve", "Adds a member's approval of a proposal, after the enclave has verified it.",
        body: .required(
            Fields([keys.identifier] + approvalFields + [grant])),
        sample: "@approval.json", answer: .object(RulesProposal.fields),
        reasons: flaws + [
            .unknownProposal, .proposalClosed, .inboxFull, .unknownMember, .badApproval, .frozen, .stateUnwritable,
        ], roles: [.member], needsEntry: false)

    /// `POST /proposals/drop`.
    package static let drop = Call(
        .post, "/proposals/drop", "Closes a proposal. Its approvals stay valid.",
        body: .required(Fields([keys.identifier, RulesProposal.Drop.Keys.keys.name, InboxCalls.reason])),
        sample: "@drop.json", answer: .object(RulesProposal.fields), access: .gateway,
        reasons: [.unknownProposal, .proposalClosed, .inboxFull], roles: [.member], needsEntry: false)

    /// `POST /proposals/copy`.
    package static let copy = Call(
        .post, "/proposals/copy",
        "Stores a peer's copy of a proposal, so that the proposal survives if that peer is lost.",
        body: .required(RulesProposal.fields), sample: "@proposal.json", answer: .object(.none), access: .gateway,
        roles: [.peer], needsEntry: false)
}

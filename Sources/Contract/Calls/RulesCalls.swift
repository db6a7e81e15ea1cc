// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls for the rules and the audit log. The enclave reads their bodies and writes their answers.
package enum RulesCalls {
    /// The rules as a text, because approvals cover its exact bytes.
    package static let document = Field(
        "document", Text(1...Limits.rulesBytes), "The file of the rules, as one string.")
    /// A line of `FILE.approvals`.
    package static let approvalFields = Fields(
        Fields(SealedSeed.Approval.keys).all + RulesApproval.proposalFields + [
            grantBesideApproval, resumptionBesideApproval,
        ])

    /// `rules approve` puts a member's approval of the grant beside that of the rules.
    package static let grantBesideApproval = Field(
        "grant", Sealed().optional, "Ignored here. `renclave rules load` sends it to `POST /budgets/grant`.")

    /// During a freeze, `rules approve` puts the member's resumption there too.
    package static let resumptionBesideApproval = Field(
        "resumption", Object(SignedText.Keys.keys).optional, "Counts as in `POST /unfreeze`, once the rules are loaded."
    )

    /// The resumptions in a body of `POST /rules`.
    package static func resumptions(in body: JSONBody) throws(RequestError) -> [SignedText] {
        var texts: [SignedText] = []
        for approval in try body[approvals.optional] ?? [] {
            if let resumption = try approval[resumptionBesideApproval] { texts.append(try SignedText(resumption)) }
        }
        return texts
    }

    /// The approvals of the rules.
    package static let approvals = Field(
        "approvals", List(Object(approvalFields), 1...Limits.members),
        "The approvals of members of the manifest set.")
    /// The proof of an entry.
    package static let receipt = Field(
        "receipt", Sealed().optional,
        "If the audit log has an entry for it: that entry's `run`, `number`, `hash` and `signature`.")
    /// The version of loaded rules.
    package static let version = Field("version", Whole<Int64>(), "The version of the rules.")

    /// `POST /rules`.
    package static let load = Call(
        .post, "/rules", "Loads rules that members have approved.", body: .required(Fields([document, approvals])),
        sample: "@approved-rules.json",
        answer: .object(Fields([version, Field("hash", Digits(32), "The SHA-256 of the document."), receipt])),
        reasons: [
            .wrongState, .badRules, .olderRules, .rulesExpired, .otherQuorumKey, .otherNamespace, .unknownMember,
            .badApproval, .notEnoughApprovals, .frozen, .stateUnwritable,
        ],
        roles: [.member], needsEntry: true)

    /// The enclave writes their signatures as digits, where a gateway's other responses have lists.
    private static let heldApprovals = Field(
        approvals.name, List(Object(heldApprovalFields), 1...Limits.members), "The approvals that loaded them.")
    private static let heldApprovalFields = Fields([
        SealedSeed.Approval.keys.memberAlias, Field("signature", Digits(64), "By that member's key."),
        RulesApproval.liftsFreeze, RulesApproval.base,
    ])

    /// `GET /rules`.
    package static let held = Call(
        .get, "/rules", "Gives the rules that the enclave holds, in the form in which they are loaded.",
        answer: .object(Fields([document.optional, heldApprovals.optional])),
        roles: [.monitor, .seed, .approver, .member, .peer], needsEntry: false)

    /// Rules with the approvals that are known so far.
    package struct Offer: FieldSet {
        /// The fields.
        package static let keys = Offer()

        package let document = RulesCalls.document
        package let approvals = RulesCalls.approvals
    }

    /// What members have left with the gateway.
    package static let offers = Field("offers", List(Object(Offer.keys)), "The last offers, unchecked.")

    /// The answer to an offer.
    package static let offerCount = Field("count", Whole<Int>(), "How many offers the gateway keeps, at most 16.")

    /// `POST /rules/offers`.
    package static let offer = Call(
        .post, "/rules/offers", "Leaves rules with the gateway, for the member whose share completes the key.",
        body: .required(Fields(Offer.keys)), sample: "@approved-rules.json",
        answer: .object(Fields([offerCount])), access: .gateway,
        roles: [.member], needsEntry: false)

    /// `GET /rules/offers`.
    package static let offered = Call(
        .get, "/rules/offers", "Gives the rules that members have left with the gateway.",
        answer: .object(Fields([offers])), access: .gateway,
        roles: [.member], needsEntry: false)

    /// `GET /audit/head`.
    package static let head = Call(
        .get, "/audit/head", "Gives the enclave's signed word about the last entry of its audit log.",
        option: ("nonce", "Required: 16 to 64 fresh random bytes in hexadecimal digits."),
        answer: .object(
            Fields([
                Field("run", Digits(16), "Names this start of the enclave."),
                Field("number", Whole<Int64>(), "Of the last entry."),
                Field("hash", Digits(32), "Of the last entry."),
                Field("nonce", Digits(Limits.headNonceBytes), "From the request."),
                Field("signature", Digits(64), "By the enclave's live key."),
            ])), reasons: [.outOfRange, .wrongState, .auditUnavailable],
        roles: [.monitor, .seed, .member], needsEntry: false)

    /// What `GET /enclave/info` says about the rules.
    package struct Status: FieldSet {
        /// The fields.
        package static let keys = Status()

        package let signs = Field(
            "signs", Word(of: RulesStatus.Signing.self), "Only development without rules signs everything.")
        package let version = Field("version", Whole<Int64>().optional, "Of the rules that the enclave holds.")
        package let validUntil = Field(
            "valid_until_ms", Whole<Int64>().optional, "When they end, in milliseconds since 1970.")
        package let lowestVersion = Field(
            "lowest_version", Whole<Int64>().optional, "No older rules are accepted. If it is absent, no rules are.")
        package let problem = Field(
            "problem", Text().optional, "Why this build cannot use the rules that came with the key.")
        package let isFrozen = Field("frozen", Truth().optional, "Present if a freeze has stopped all signing.")
        package let freezes = FreezeCalls.open
        package let grant = Field(
            "grant", Word(of: RunStatus.Custody.self).optional,
            "With budgets: whether this enclave holds their grant, or expects it from a peer.")
    }
}

extension [Reason] {
    /// The reasons of calls that a caller signs.
    static let anyCaller: [Reason] = [.callerRequired, .badCaller, .rulesExpired, .auditUnavailable]

    /// The further reasons of calls that a rule must permit.
    static let anyOperation: [Reason] = [
        .rulesRequired, .frozen, .notPermitted, .approvalRequired, .unknownMember, .badApproval, .floorUnknown,
        .stateUnwritable, .unlistedMachine,
    ]
}

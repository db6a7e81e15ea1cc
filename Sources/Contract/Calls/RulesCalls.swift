// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls for the rules and the audit log. The enclave reads their bodies and writes their answers.
package enum RulesCalls {
    /// The rules as a text, because approvals cover its exact bytes.
    package static let document = Field(
        "document", Text(1...Limits.rulesBytes), "The contents of the rules file, as a string.")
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
        "resumption", Object(SignedText.Keys.keys).optional,
        "Processed as in `POST /unfreeze` after the rules are loaded."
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
        "Approvals from members of the manifest set.")
    /// The proof of an entry.
    package static let receipt = Field(
        "receipt", Sealed().optional,
        "The `run`, `number`, `hash` and `signature` of the audit log entry, if there is one.")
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
        approvals.name, List(Object(heldApprovalFields), 1...Limits.members),
        "The approvals that the rules were loaded with.")
    private static let heldApprovalFields = Fields([
        SealedSeed.Approval.keys.memberAlias, Field("signature", Digits(64), "The member's signature."),
        RulesApproval.liftsFreeze, RulesApproval.base,
    ])

    /// `GET /rules`.
    package static let held = Call(
        .get, "/rules", "Returns the enclave's current rules, in the format used to load them.",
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
    package static let offers = Field("offers", List(Object(Offer.keys)), "The most recent offers. Not verified.")

    /// The answer to an offer.
    package static let offerCount = Field(
        "count", Whole<Int>(), "The number of offers stored on the gateway, at most 16.")

    /// `POST /rules/offers`.
    package static let offer = Call(
        .post, "/rules/offers", "Stores rules on the gateway for the member who submits the last share.",
        body: .required(Fields(Offer.keys)), sample: "@approved-rules.json",
        answer: .object(Fields([offerCount])), access: .gateway,
        roles: [.member], needsEntry: false)

    /// `GET /rules/offers`.
    package static let offered = Call(
        .get, "/rules/offers", "Returns the rules that members have stored on the gateway.",
        answer: .object(Fields([offers])), access: .gateway,
        roles: [.member], needsEntry: false)

    /// `GET /audit/head`.
    package static let head = Call(
        .get, "/audit/head", "Returns the enclave's signed statement of the last entry in its audit log.",
        option: ("nonce", "Required: 16 to 64 fresh random bytes in hex."),
        answer: .object(
            Fields([
                Field("run", Digits(16), "Identifies this run: the enclave process, from start to stop."),
                Field("number", Whole<Int64>(), "The number of the last entry."),
                Field("hash", Digits(32), "The hash of the last entry."),
                Field("nonce", Digits(Limits.headNonceBytes), "The nonce from the request."),
                Field("signature", Digits(64), "The signature by the enclave's live key."),
            ])), reasons: [.outOfRange, .wrongState, .auditUnavailable],
        roles: [.monitor, .seed, .member], needsEntry: false)

    /// What `GET /enclave/info` says about the rules.
    package struct Status: FieldSet {
        /// The fields.
        package static let keys = Status()

        package let signs = Field(
            "signs", Word(of: RulesStatus.Signing.self),
            "What the enclave signs. Only a development enclave without rules signs everything.")
        package let version = Field("version", Whole<Int64>().optional, "The version of the enclave's current rules.")
        package let validUntil = Field(
            "valid_until_ms", Whole<Int64>().optional, "When the rules expire, in milliseconds since 1970.")
        package let lowestVersion = Field(
            "lowest_version", Whole<Int64>().optional,
            "The lowest rules version that the enclave accepts. If absent, no rules are accepted.")
        package let problem = Field(
            "problem", Text().optional, "Why this build cannot use the rules that came with the key.")
        package let isFrozen = Field("frozen", Truth().optional, "Present if a freeze has stopped all signing.")
        package let freezes = FreezeCalls.open
        package let grant = Field(
            "grant", Word(of: RunStatus.Custody.self).optional,
            "If the rules have budgets: whether this enclave holds the grant, or is expecting it from a peer.")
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

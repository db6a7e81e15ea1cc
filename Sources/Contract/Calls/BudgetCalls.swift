// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// The calls for budgets, their grant, and the freeze. The enclave reads their bodies.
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

    /// A member's order to freeze.
    package static let order = Field(
        "order", Object(SignedText.Keys.keys).optional, "The version to void, signed by a member.")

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

    /// What gateways and members know of freezes.
    package static let freezes = Field(
        "freezes", List(Object(SignedText.Keys.keys)).optional,
        "Statuses of runs that were frozen, or that had rules in force after a freeze, and orders to freeze; unchecked."
    )

    /// `POST /budgets/offers`.
    package static let offer = Call(
        .post, "/budgets/offers", "Leaves approvals of a grant with the gateway, for the member who approves last.",
        body: .required(Fields([approvals])), sample: "@grant.json", answer: .object(Fields([offers, freezes])),
        access: .gateway,
        roles: [.member], needsEntry: false)

    /// `GET /budgets/offers`.
    package static let offered = Call(
        .get, "/budgets/offers", "Gives the approvals of grants that members have left with the gateway and its peers.",
        answer: .object(Fields([offers, freezes])), access: .gateway, roles: [.member, .peer], needsEntry: false)

    /// `POST /freeze/offers`.
    package static let offerFreeze = Call(
        .post, "/freeze/offers", "Leaves a freeze with the gateway, for the member who unlocks last.",
        body: .required(Fields(SignedText.Keys.keys)), sample: "@status.json", answer: .object(Fields([freezes])),
        access: .gateway, roles: [.member], needsEntry: false)

    /// `POST /budgets/challenge`.
    package static let challenge = Call(
        .post, "/budgets/challenge",
        "Lets the enclave expect the grant from a peer for 60 seconds, and gives its status.",
        body: .optional(.none), answer: .object(Fields(Fields(SignedText.Keys.keys).all + [mostBytes])),
        reasons: [.wrongState, .grantInForce, .auditUnavailable, .floorUnknown, .stateUnwritable], roles: [.peer],
        needsEntry: false)

    /// `POST /budgets/handover`.
    package static let handover = Call(
        .post, "/budgets/handover", "Gives the enclave the grant that a peer has dropped, with its counts.",
        body: .required(Fields(SignedText.Keys.keys)), sample: "@handover.json", answer: status,
        reasons: [.wrongState, .badSignature, .handoverUsed, .handoverLate, .handoverForOtherRun, .stateUnwritable],
        roles: [.peer], needsEntry: false)

    /// `POST /freeze`.
    package static let freeze = Call(
        .post, "/freeze",
        "Voids a version of the rules, here and at all peers. It needs an order, or a run that is frozen.",
        body: .required(Fields([order, runs, nonce])), sample: "@freeze.json", answer: .object(Fields([runs])),
        reasons: [.wrongState, .unknownMember, .badApproval, .badSignature, .stateUnwritable], roles: [.member, .peer],
        needsEntry: false)

    /// Names the rules that an approver freezes.
    package static let rulesHash = Field("rules_hash", Digits(32), "The SHA-256 of the document in force.")

    /// `POST /freeze/approver`.
    package static let freezeByApprover = Call(
        .post, "/freeze/approver",
        "Voids the rules in force, here and at all peers, for an approver with `may_freeze`.",
        body: .required(Fields([rulesHash] + InboxCalls.signature + [nonce])), sample: "@freeze.json",
        answer: .object(Fields([runs])),
        reasons: [.wrongState, .rulesRequired, .olderRules, .unknownMember, .badApproval, .stateUnwritable],
        roles: [.approver, .member, .peer], needsEntry: false)
}

/// JSON as a text, because a signature covers its exact bytes.
package struct SignedText: Equatable, Sendable {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let text = Field("text", Text(1...Limits.defaultBodyBytes), "JSON, as one string.")
        let signature = Field("signature", Bytes("a signature", 64), "By the quorum key, or by the member.")
        let member = Field("member_alias", Text(Limits.aliasBytes).optional, "Who signed, if it is a member.")
        let peer = Field("peer", Text().optional, "In an answer: the peer that it comes from, unchecked.")
    }

    package let text: [UInt8]
    package let signature: [UInt8]
    /// nil for the quorum key.
    package let member: String?
    /// nil for the instance that was asked.
    package var peer: String?

    package init(_ text: [UInt8], signature: [UInt8], member: String?) {
        self.text = text
        self.signature = signature
        self.member = member
    }

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        try self.init(Array(body[keys.text].utf8), signature: body[keys.signature], member: body[keys.member])
        peer = try body[keys.peer]
    }

    package init(json: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(answer: json, Fields(Keys.keys)))
    }

    /// As an object.
    package var json: [UInt8] {
        var object = JSONObject()
        write(to: &object)
        return object.finished()
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.text, String(decoding: text, as: UTF8.self))
        object.write(keys.signature, signature)
        object.write(keys.member, member)
        object.write(keys.peer, peer)
    }
}

extension JSONObject {
    /// Writes a list of signed texts.
    package mutating func write(_ field: Field<List<Object>>, texts: [SignedText]) {
        write(field, texts) { $1.write(to: &$0) }
    }
}

extension JSONBody {
    /// Reads a list of signed texts.
    package func texts(_ field: Field<List<Object>>) throws(RequestError) -> [SignedText] {
        try self[field].map(SignedText.init)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// The calls that concern many requests in the inbox at once.
package enum ListCalls {
    /// The most decisions in one call.
    package static let mostDecisions = 100
    /// The most requests whose states one call asks for.
    package static let mostRequests = 4096

    /// What has become of one decision.
    package struct Outcome: FieldSet {
        /// The fields.
        package static let keys = Outcome()

        package let request = InboxCalls.request
        package let state = Field(
            "state", Choice<InboxEntry.State>().optional, "The request's new state, if the decision was stored.")
        package let reason = Field("reason", Text().optional, "Otherwise, the reason for the refusal.")
        package let error = Field("error", Text().optional, "The refusal's message.")
    }

    /// How far one request is.
    package struct Progress: FieldSet {
        /// The fields.
        package static let keys = Progress()

        package let request = InboxCalls.request
        package let state = Field(
            "state", Choice<InboxEntry.State>().optional, "The request's state. Absent if it isn't in the inbox.")
        package let approvals = Field("approvals", Whole<Int>(0...1024), "How many of its approvals count.")
    }

    /// The fields of one decision. With a reason, it's a rejection.
    package static let decision = Fields([InboxCalls.request, InboxCalls.reason.optional] + InboxCalls.signature)
    /// The body of ``decide``.
    package static let decisions = Field(
        "decisions", List(Object(decision), 1...mostDecisions), "Approvals, and with `reason` rejections.")
    /// Beside them.
    package static let isOfWholeList = Field(
        "whole_list", Truth().optional,
        "If true, each rejection covers the request's whole list, including the rows that haven't arrived yet.")
    /// In its response.
    package static let outcomes = Field("results", List(Object(Outcome.keys)), "One for each decision, in order.")

    /// `POST /inbox/decisions`.
    package static let decide = Call(
        .post, "/inbox/decisions", "Approves or rejects several requests. Each decision succeeds or fails by itself.",
        body: .required(Fields([decisions, isOfWholeList])), sample: "@decisions.json",
        answer: .object(Fields([outcomes, InboxCalls.peers, InboxCalls.storedByPeers])),
        reasons: [.wrongState, .rulesRequired], roles: [.approver, .member], needsEntry: false)

    /// The body of ``states``.
    package static let requests = Field("requests", List(Digits(16), 1...mostRequests), "The requests' IDs.")
    /// In its response.
    package static let progress = Field(
        "requests", List(Object(Progress.keys)), "Those requests, except any that are waiting without an approval.")

    /// `POST /inbox/states`.
    package static let states = Call(
        .post, "/inbox/states", "Tells a caller which of its waiting requests are worth sending again.",
        body: .required(Fields([requests])), sample: "@requests.json", answer: .object(Fields([progress])),
        access: .gateway, roles: [.seed, .member], needsEntry: false)
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

extension InboxCalls {
    /// The entries.
    package static let entries = Field("requests", List(Object(InboxEntry.fields)), "The requests, oldest first.")

    /// How many other gateways the fleet has.
    package static let peers = Field(
        "peers", Whole<Int>().optional, "How many peers the rejection was sent to, if there are any.")
    /// How many of them have a rejection.
    package static let storedByPeers = Field(
        "stored_by_peers", Whole<Int>().optional,
        "How many peers have stored it. The rest receive it when they come back online."
    )
    /// Tells a gateway that it has called itself.
    package static let gateway = Field("gateway", Text(1...64), "Identifies the gateway.")

    private static let reasons: [Reason] = [
        .wrongState, .rulesRequired, .unknownRequest, .requestClosed, .unknownMember, .badApproval,
    ]

    /// `GET /inbox`.
    package static let list = Call(
        .get, "/inbox", "Lists pending and decided approval requests on this instance and all its peers.",
        option: ("key", "Returns only the entries with this `key`."),
        answer: .object(Fields([entries, run, AuditCalls.revision])),
        access: .gateway, roles: [.approver, .member, .peer], needsEntry: false)

    /// `POST /inbox/approve`.
    package static let approve = Call(
        .post, "/inbox/approve", "Adds one person's approval, after the enclave has verified it.",
        body: .required(Fields([request] + signature)), sample: "@approval.json", answer: .object(InboxEntry.fields),
        reasons: reasons, roles: [.approver, .member], needsEntry: false)

    /// `POST /inbox/reject`.
    package static let reject = Call(
        .post, "/inbox/reject", "Rejects an operation, so that its caller receives `rejected`.",
        body: .required(Fields([request, reason] + signature)), sample: "@rejection.json",
        answer: .object(Fields(InboxEntry.fields.all + [peers, storedByPeers])), reasons: reasons,
        roles: [.approver, .member], needsEntry: false)

    /// `POST /inbox/copies`.
    package static let copies = Call(
        .post, "/inbox/copies", "Stores a peer's copies of entries, so that they survive if that peer is lost.",
        body: .required(Fields([entries])), sample: "@entries.json", answer: .object(Fields([gateway])),
        access: .gateway, roles: [.peer], needsEntry: false)
}

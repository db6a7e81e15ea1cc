// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
package import TextFormats

/// An inbox request with a `payment_id`, as the gateway reports it to its caller, and to others that pay from the same
/// address.
package struct PaymentRequest: Equatable, Sendable {
    /// Who rejected a request, and why.
    package struct Rejection: Equatable, Sendable {
        package let name: String
        package let reason: String
        /// The time of the ``ListRejection`` that it's part of.
        package let listTime: Int64?

        package init(name: String, reason: String, listTime: Int64? = nil) {
            self.name = name
            self.reason = reason
            self.listTime = listTime
        }
    }

    private struct Keys: FieldSet {
        static let keys = Keys()

        let identifier = InboxCalls.request
        let note = Field("note", Text(0...256).optional, "The request's note.")
        let name = Field("rejected_by", Text(Limits.aliasBytes).optional, "Who rejected the request, if anyone did.")
        let reason = Field("rejection_reason", Text(1...256).optional, "The reason that the approver gave.")
        let listTime = ListRejection.time.optional
        let isPassing = Field(
            "passing", Truth().optional, "True if only a high fee or a missing grant made the request wait.")
        let otherCaller = Field(
            "other_caller", Text().optional, "Present if another caller has made the request, for the same address.")
    }

    /// The fields of one request.
    package static let fields = Fields(Keys.keys)
    /// In the response of `POST /sign`.
    package static let list = Field(
        "payment_requests", List(Object(fields)).optional,
        """
        The inbox's requests with this `payment_id`, by this caller or from this address. A signature has it only if \
        one of them was rejected.
        """)

    package let identifier: [UInt8]
    package let note: String?
    package let rejection: Rejection?
    package let isPassing: Bool
    /// nil if the caller that gets the report has made it.
    package var otherCaller: String?

    package init(_ identifier: [UInt8], note: String?, rejection: Rejection?, isPassing: Bool = false) {
        self.identifier = identifier
        self.note = note
        self.rejection = rejection
        self.isPassing = isPassing
    }

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        let reason = try body[keys.reason] ?? ""
        identifier = try body[keys.identifier]
        note = try body[keys.note]
        let listTime = try body[keys.listTime]
        rejection = try body[keys.name].map { Rejection(name: $0, reason: reason, listTime: listTime) }
        isPassing = try body[keys.isPassing] ?? false
        otherCaller = try body[keys.otherCaller]
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.identifier, identifier)
        object.write(keys.note, note)
        object.write(keys.name, rejection?.name)
        object.write(keys.reason, rejection?.reason)
        object.write(keys.listTime, rejection?.listTime)
        object.write(keys.isPassing, isPassing ? true : nil)
        object.write(keys.otherCaller, otherCaller)
    }
}

/// A person's rejection of a whole list, which also covers the rows that haven't reached the inbox.
package struct ListRejection: Equatable, Sendable {
    private static let name = Field("rejected_by", Text(Limits.aliasBytes), "Who rejected the list.")
    private static let reason = Field("rejection_reason", Text(1...256), "The reason that the approver gave.")
    /// Also in the rejection of each row.
    package static let time = Field(
        "list_rejected_ms", Whole<Int64>(ApprovalText.times),
        "When a person rejected the whole list, in milliseconds since 1970.")
    /// In the response of `POST /sign`.
    package static let field = Field(
        "list_rejection", Object(Fields([name, reason, time])).optional,
        "The last rejection of this whole `list`, by caller or paying address, for three days.")

    package let name: String
    package let reason: String
    /// By the gateway's clock. It tells one rejection of a list from the next.
    package let time: Moment

    package init(name: String, reason: String, at time: Moment) {
        self.name = name
        self.reason = reason
        self.time = time
    }

    package init(_ body: JSONBody) throws(RequestError) {
        try self.init(name: body[Self.name], reason: body[Self.reason], at: Moment(milliseconds: body[Self.time]))
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        object.write(Self.name, name)
        object.write(Self.reason, reason)
        object.write(Self.time, time.milliseconds)
    }
}

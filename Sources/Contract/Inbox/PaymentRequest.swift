// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol

/// An inbox request for a caller's `payment_id`, as the gateway reports it to that caller.
package struct PaymentRequest: Equatable, Sendable {
    /// Who rejected a request, and why.
    package struct Rejection: Equatable, Sendable {
        package let name: String
        package let reason: String

        package init(name: String, reason: String) {
            self.name = name
            self.reason = reason
        }
    }

    private struct Keys: FieldSet {
        static let keys = Keys()

        let identifier = InboxCalls.request
        let note = Field("note", Text(0...256).optional, "The request's note.")
        let name = Field("rejected_by", Text(Limits.aliasBytes).optional, "Who rejected the request, if anyone did.")
        let reason = Field("rejection_reason", Text(1...256).optional, "The reason that the approver gave.")
        let isPassing = Field(
            "passing", Truth().optional, "True if only a high fee or a missing grant made the request wait.")
    }

    /// The fields of one request.
    package static let fields = Fields(Keys.keys)
    /// In the response of `POST /sign`.
    package static let list = Field(
        "payment_requests", List(Object(fields)).optional,
        "The inbox's requests with this caller's `payment_id`. A signature has it only if one of them was rejected.")

    package let identifier: [UInt8]
    package let note: String?
    package let rejection: Rejection?
    package let isPassing: Bool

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
        rejection = try body[keys.name].map { Rejection(name: $0, reason: reason) }
        isPassing = try body[keys.isPassing] ?? false
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.identifier, identifier)
        object.write(keys.note, note)
        object.write(keys.name, rejection?.name)
        object.write(keys.reason, rejection?.reason)
        object.write(keys.isPassing, isPassing ? true : nil)
    }
}

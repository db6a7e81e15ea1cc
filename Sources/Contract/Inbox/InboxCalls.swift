// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol

/// The calls for the inbox, in which operations wait for approvals. `GatewayAPI` has their routes.
package enum InboxCalls {
    /// Names an entry.
    package static let request = Field(
        "request", Digits(16), "The request's ID in the inbox: the first 16 bytes of the SHA-256 of its `text`.")
    /// An ``ApprovalText``.
    package static let text = Field(
        "text", Text(1...Limits.approvalTextBytes),
        "[What approvers see and sign](security.md#approvals), as a string.")
    /// Why a person rejects.
    package static let reason = Field(
        "reason", Text(1...256, isVisible: true),
        "The reason for the rejection, shown to the caller and other approvers.")
    /// The run behind the gateway that answers.
    package static let run = Field("run", Digits(16).optional, "This instance's run, if it has rules.")

    /// One person's signature.
    package static let signature = Fields(ApproverSignature.Keys.keys).all

    /// What the enclave verifies before the gateway keeps it. With a reason, it is a rejection.
    package static let verification = Fields([text, reason.optional] + signature)

    /// The body of ``withdraw``.
    package static let paymentIDs = Field(
        "payment_ids", List(Text(1...128), 1...1000), "The `payment_id` of each payment whose requests should leave.")
    /// In its response.
    package static let withdrawn = Field("withdrawn", Whole<Int>(), "How many requests have left the inbox.")

    /// `POST /inbox/withdraw`.
    package static let withdraw = Call(
        .post, "/inbox/withdraw", "Takes a caller's own undecided requests out of the inbox. Rejections stay.",
        body: .required(Fields([paymentIDs])), sample: #"'{"payment_ids":["INV-7"]}'"#,
        answer: .object(Fields([withdrawn])),
        reasons: [.wrongState, .rulesRequired, .rulesExpired, .callerRequired, .badCaller, .frozen],
        roles: [.seed], needsEntry: false)
}

extension ApproverSignature {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        package let name = Field(
            "name", Text(Limits.aliasBytes, isVisible: true), "The name of a member, or of an approver in the rules.")
        let signature = Field(
            "signature", Digits(8...72), "The signature by the person's key, or a DER signature by their passkey.")
        let authenticatorData = Field(
            "authenticator_data", Digits(1...512).optional, "For a passkey: the browser's `authenticatorData`.")
        let clientData = Field(
            "client_data", Digits(1...1024).optional, "For a passkey: the browser's `clientDataJSON`.")
        let listPath = Field(
            "list_path", Digits(0...14 * 32).optional,
            "If the passkey has signed [a list](internals/formats.md#formulas): this request's Merkle path.")
    }

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = Keys.keys
        var assertion: Assertion?
        if body.has(keys.authenticatorData) || body.has(keys.clientData) || body.has(keys.listPath) {
            assertion = try Assertion(
                authenticatorData: body[keys.authenticatorData.required()], clientData: body[keys.clientData.required()]
            )
            assertion?.listPath = try body[keys.listPath]
        }
        try self.init(name: body[keys.name], signature: body[keys.signature], assertion: assertion)
    }

    /// Writes its fields.
    package func write(to object: inout JSONObject) {
        let keys = Keys.keys
        object.write(keys.name, name)
        object.write(keys.signature, signature)
        guard let assertion else { return }
        object.write(keys.authenticatorData, assertion.authenticatorData)
        object.write(keys.clientData, assertion.clientData)
        object.write(keys.listPath, assertion.listPath)
    }
}

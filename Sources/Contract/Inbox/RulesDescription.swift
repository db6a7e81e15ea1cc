// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The enclave's part of the console's overview. Nothing in it is signed.
package struct RulesDescription: FieldSet {
    /// A member, or an approver in the rules.
    package struct Person: FieldSet {
        /// The fields.
        package static let keys = Person()

        package let name = Field("name", Text(), "The person's name in the manifest or the rules.")
        package let member = Field("member", Digits(32).optional, "For a member: the fingerprint of their key.")
        package let passkey = Field("passkey_id", Text().optional, "The person's passkey ID, in base64url.")
        package let origin = Field("origin", Text().optional, "The web origin where the passkey works.")
    }

    /// The fields.
    package static let keys = RulesDescription()

    package let words = Field(
        "words", List(Object(ApprovalText.LineKeys.keys)),
        "A readable description of the rules. Empty if there are no rules.")
    package let people = Field("people", List(Object(Person.keys)), "Everyone who can approve.")
}

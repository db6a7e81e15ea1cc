// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
import TextFormats

/// A passkey's statement that a token is its person's. It has only the token's hash, so a replay gains nothing.
package struct SignIn: Sendable {
    private enum Keys {
        static let passkey = Field("passkey_id", Text(1...1364, isVisible: true), "The passkey's ID, in base64url.")
        static let tokenHash = Field("token_hash", Digits(32), "The SHA-256 of a random token that the page has made.")
        static let validUntil = Field(
            "valid_until_ms", Whole<Int64>(ApprovalText.times), "When the token expires: within 24 hours.")
        static let signature = ApproverSignature.Keys.keys.signature
        static let authenticatorData = ApproverSignature.Keys.keys.authenticatorData.required()
        static let clientData = ApproverSignature.Keys.keys.clientData.required()
    }

    static let path = "/passkeys/sign-in"
    /// How far ahead a token may expire.
    package static let longestMilliseconds: Int64 = 86_400_000

    /// Whose passkey it is.
    package static let name = Field("name", Text(), "The passkey's person in the rules.")

    /// `POST /passkeys/sign-in`.
    package static let call = Call(
        .post, path, "Gives a token the role `approver`, here and at all peers, for a passkey in the rules.",
        body: .required(
            Fields([
                Keys.passkey, Keys.tokenHash, Keys.validUntil, Keys.signature, Keys.authenticatorData, Keys.clientData,
            ])),
        sample: "@sign-in.json", answer: .object(Fields([name])),
        reasons: [.wrongState, .unknownMember, .badApproval], roles: nil, needsEntry: false)

    /// For a passkey that the rules don't have.
    package static let unknownPasskey = RequestError(
        .unknownMember, "passkey_id", "is not a passkey in the rules", hint: "ask a member for a new link")

    package let passkey: String
    package let tokenHash: [UInt8]
    /// Milliseconds since 1970.
    package let validUntil: Int64
    package let signature: [UInt8]
    package let assertion: ApproverSignature.Assertion

    package init(json: [UInt8]) throws(RequestError) {
        let body = try JSONBody(json, Self.call.request)
        passkey = try body[Keys.passkey]
        tokenHash = try body[Keys.tokenHash]
        validUntil = try body[Keys.validUntil]
        signature = try body[Keys.signature]
        assertion = try ApproverSignature.Assertion(
            authenticatorData: body[Keys.authenticatorData], clientData: body[Keys.clientData])
    }

    /// What the passkey signs. A browser makes the same bytes.
    package var message: [UInt8] { Array("renclave/sign-in/v1\0\(Hex.encode(tokenHash))\0\(validUntil)".utf8) }
}

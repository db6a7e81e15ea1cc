// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Protocol

/// The calls that carry a new passkey from the console to a member's tool. Nothing in them is trusted.
package enum PasskeyCalls {
    /// The most passkeys that a gateway keeps.
    package static let mostOffers = 64

    /// The passkeys that wait.
    package static let offers = Field(
        "passkeys", List(Object(OfferedPasskey.fields)), "This gateway's passkeys, followed by its peers'.")

    /// `POST /passkeys`.
    package static let offer = Call(
        .post, "/passkeys", "Submits a new passkey for a member to add to the rules.",
        body: .required(OfferedPasskey.fields), sample: "@passkey.json", answer: .object(.none), access: .gateway,
        roles: [.approver, .member], needsEntry: false)

    /// `GET /passkeys`.
    package static let offered = Call(
        .get, "/passkeys", "Lists the passkeys submitted to this instance and all its peers.",
        answer: .object(Fields([offers])), access: .gateway, roles: [.member, .peer], needsEntry: false)
}

/// An entry for `approvers` in the rules, as the console makes it. It is public.
package struct OfferedPasskey: Hashable, Sendable {
    private enum Keys {
        static let name = Field(
            "name", Text(Limits.aliasBytes, isVisible: true), "The claimed owner of the passkey (unverified).")
        static let origin = Field("origin", Text(1...267, isVisible: true), "The origin where the passkey was created.")
        static let identifier = Field("id", Text(1...1364, isVisible: true), "The passkey's ID, in base64url.")
        static let point = Field("public_key", Digits(65), "An uncompressed P-256 public key.")
        static let passkey = Field(
            "passkey", Object(Fields([origin, identifier, point])), "The passkey, in the same format as in the rules.")
    }

    static let fields = Fields([Keys.name, Keys.passkey])

    /// Whose it claims to be.
    package let name: String
    private let origin: String
    private let identifier: String
    private let point: [UInt8]

    /// Reads the fields, but does not check that they are a passkey.
    package init(_ body: JSONBody) throws(RequestError) {
        name = try body[Keys.name]
        let passkey = try body[Keys.passkey]
        origin = try passkey[Keys.origin]
        identifier = try passkey[Keys.identifier]
        point = try passkey[Keys.point]
    }

    /// Writes the fields.
    package func write(to object: inout JSONObject) {
        object.write(Keys.name, name)
        object.write(Keys.passkey, writePasskey)
    }

    /// Writes the fields of `passkey`.
    package func writePasskey(to object: inout JSONObject) {
        object.write(Keys.origin, origin)
        object.write(Keys.identifier, identifier)
        object.write(Keys.point, point)
    }
}

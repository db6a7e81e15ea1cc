// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// A member in answers, with QuorumOS's field names.
package struct MemberKeys: FieldSet {
    /// The fields.
    package static let keys = MemberKeys()
    /// The fields in a request, in which the alias can have two names.
    static let request = Request()
    /// The form of an alias in a request.
    static let aliasForm = Text(Limits.aliasBytes, isVisible: true)

    struct Request: FieldSet {
        let alias = Field("alias", aliasForm.optional, "The name of the member, unique in each set.")
        let memberAlias = Field(
            "member_alias", aliasForm.optional, "A synonym for `alias`. Exactly one of the two is required.")
        let publicKey = Field(
            "pub_key", Bytes("a public key", Limits.publicKeyBytes),
            "The public key of the member, unique in each set.")

        static let combinations: [Fields.Combination] = [
            .init(has: ["alias"], lacks: ["member_alias"]), .init(has: ["member_alias"], lacks: ["alias"]),
        ]
    }

    package let alias = Field("alias", Text(), "The name of the member.")
    package let publicKey = Field(
        "pub_key", Bytes("a public key", Limits.publicKeyBytes), "The public key of the member.")
}

extension MemberRecord {
    /// Reads a member of a request.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    init(_ body: JSONBody) throws(RequestError) {
        let keys = MemberKeys.request
        try body.refuse(keys.memberAlias, beside: keys.alias)
        let alias = try body.has(keys.memberAlias) ? body[keys.memberAlias] : body[keys.alias]
        self.init(alias: try body.require(alias, keys.alias), publicKey: try body[keys.publicKey])
    }

    /// Writes a member, in a request or an answer.
    package func write(to object: inout JSONObject) {
        object.write(MemberKeys.keys.alias, alias)
        object.write(MemberKeys.keys.publicKey, publicKey)
    }
}

/// The namespace fields that several requests have.
enum NamespaceKeys {
    static let name = Field("namespace_name", Text(Limits.namespaceNameBytes), "The name of the namespace.")
    static let nonce = Field(
        "namespace_nonce", Whole<UInt32>(), "The manifest's nonce. Newer manifests have higher nonces.")
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Protocol
import TextFormats

/// JSON as a text, because a signature covers its exact bytes.
package struct SignedText: Equatable, Sendable {
    /// Its fields.
    package struct Keys: FieldSet {
        /// The fields.
        package static let keys = Keys()

        let text = Field("text", Text(1...Limits.defaultBodyBytes), "JSON, encoded as a string.")
        let signature = Field("signature", Bytes("a signature", 64), "The signature by the quorum key or the member.")
        let member = Field("member_alias", Text(Limits.aliasBytes).optional, "The member who signed, if a member did.")
        let peer = Field("peer", Text().optional, "In responses: the peer that this came from. Not verified.")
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

extension JSONNode {
    /// Reads the JSON of a signed text.
    package init(signed text: [UInt8]) throws(RequestError) {
        guard let node = try? JSONNode(parsing: text, name: "text") else {
            throw RequestError(.badEncoding, "text", "is not valid JSON")
        }
        self = node
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import TextFormats

/// A JSON object of the signer's API. Its ``members`` are the only place that names its fields: reading, writing, the
/// OpenAPI document and the reference page all follow from them.
package protocol APIObject: Sendable {
    /// In the OpenAPI document and on the reference page; nil if it is described only where it is used.
    static var name: String? { get }
    /// In the order in which they are written.
    static var members: [Member<Self>] { get }

    /// With empty fields.
    init()
}

extension APIObject {
    /// By default, an object has no name.
    package static var name: String? { nil }

    /// Its fields, without their properties.
    package static var fields: Fields { Fields(members.map(\.field)) }

    /// Sets its fields in a closure.
    package init(filling fill: (inout Self) throws -> Void) rethrows {
        self.init()
        try fill(&self)
    }

    /// Reads it. Unknown fields are refused in a request, and ignored in a response.
    package init(_ node: JSONNode) throws(RequestError) {
        try self.init(node.object(Self.members.map(\.field.name)))
    }

    /// Reads the body of a request.
    package init(request: [UInt8]) throws(RequestError) { try self.init(JSONNode(body: request)) }

    /// Reads the body of a response, or what was stored.
    package init(response: [UInt8]) throws(RequestError) { try self.init(JSONBody(answer: response, Self.fields)) }

    private init(_ body: JSONBody) throws(RequestError) {
        self.init()
        for member in Self.members { try member.read(body, &self) }
    }

    /// As it is sent.
    package var written: WrittenJSON {
        var object = JSONObject()
        for member in Self.members { member.write(self, &object) }
        return WrittenJSON(valid: object.finished())
    }

    /// The same, as a part of other JSON.
    package var json: JSONValue { (try? JSONValue(parsing: written.bytes)) ?? .null }
}

/// A field of an ``APIObject``, and the property that has its value.
package struct Member<Root>: Sendable {
    let field: any DeclaredField
    fileprivate let read: @Sendable (JSONBody, inout Root) throws(RequestError) -> Void
    fileprivate let write: @Sendable (Root, inout JSONObject) -> Void
}

extension Member {
    /// - Parameter summary: the description, in Markdown.
    init<Content: Form>(
        _ property: any WritableKeyPath<Root, Content.Value> & Sendable, _ name: String, _ form: Content,
        _ summary: String
    ) {
        let field = Field(name, form, summary)
        self.field = field
        read = { body, root throws(RequestError) in
            // A required field that is `null` counts as missing.
            if form.isRequired { _ = try body.required(name) }
            root[keyPath: property] = try body[field]
        }
        write = { root, object in object.write(field, root[keyPath: property]) }
    }

    /// The same field in an object that has all the fields of this one.
    func inside<Outer>(_ part: any WritableKeyPath<Outer, Root> & Sendable) -> Member<Outer> {
        Member<Outer>(
            field: field, read: { [read] body, outer throws(RequestError) in try read(body, &outer[keyPath: part]) },
            write: { [write] outer, object in write(outer[keyPath: part], &object) })
    }
}

/// An object that is described once, under its name.
package struct NamedObject: Sendable {
    package let name: String
    package let fields: Fields

    /// Refers to its description in the OpenAPI document.
    package var reference: JSONValue { ["$ref": .string("#/components/schemas/\(name)")] }
}

extension APIObject {
    /// nil if it has no name.
    package static var named: NamedObject? { name.map { NamedObject(name: $0, fields: fields) } }

    /// Its description, or a reference to that.
    static var schema: JSONValue { named?.reference ?? fields.schema(.answer) }
}

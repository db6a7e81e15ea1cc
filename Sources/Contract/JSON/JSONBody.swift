// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A JSON object: a request, an answer, or an object inside one. `null` counts as absent.
///
/// One scan checks the grammar, UTF-8, depth and duplicate names of the whole document. It keeps only the name, type
/// and position of each value. So a passphrase or a phrase is copied only when it is read, and never into a `String`.
/// An empty body and `null` count as an object without fields. Printing a `JSONBody` shows none of its content.
package struct JSONBody: Sendable {
    /// The object itself.
    package let node: JSONNode
    let members: [JSONScanner.Member]
    /// The fields whose values have stayed in locked memory.
    private var withheld: [String] = []

    init(_ node: JSONNode, members: [JSONScanner.Member]) {
        self.node = node
        self.members = members
    }

    /// Reads a request.
    ///
    /// Invalid JSON is refused first, then a duplicate name, then an unknown field. Throws `invalid_json`, `wrong_type`
    /// (no object), `duplicate_key` or `unknown_field`.
    package init(_ bytes: [UInt8], _ fields: Fields) throws(RequestError) {
        self.init(bytes, members: try Self.scan(bytes.span, fields, .request), .request)
    }

    /// Reads an answer. This is as strict as for a request, except that undeclared fields are ignored.
    package init(answer bytes: [UInt8], _ fields: Fields) throws(RequestError) {
        self.init(bytes, members: try Self.scan(bytes.span, fields, .answer), .answer)
    }

    /// Reads a text in locked memory. Only the values of its declared fields that are not ``Secret`` are copied;
    /// ``place(ofSecret:)`` finds the others.
    package init(locked text: Span<UInt8>, _ fields: Fields, _ side: Side = .request) throws(RequestError) {
        try self.init(locked: text, fields, side, withholding: fields.secrets)
    }

    /// The same for a request with a list of bodies, which may have secrets. ``places(of:in:)`` finds them.
    package init(locked text: Span<UInt8>, _ fields: Fields, bodies: Field<List<Object>>) throws(RequestError) {
        try self.init(locked: text, fields, .request, withholding: fields.secrets + [bodies.name])
    }

    private init(locked text: Span<UInt8>, _ fields: Fields, _ side: Side, withholding: [String]) throws(RequestError) {
        let members = try Self.scan(text, fields, side)
        var copy = [UInt8](repeating: UInt8(ascii: " "), count: text.count)
        var target = copy.mutableSpan
        for member in members where !withholding.contains(where: member.isNamed) {
            for offset in member.value { target[offset] = text[offset] }
        }
        self.init(copy, members: members, side)
        withheld = withholding
    }

    private init(_ text: [UInt8], members: [JSONScanner.Member], _ side: Side) {
        self.init(
            JSONNode(text: text, range: text.indices, place: .top(""), side: side, kind: .object), members: members)
    }

    private static func scan(
        _ text: Span<UInt8>, _ fields: Fields, _ side: Side
    ) throws(RequestError) -> [JSONScanner.Member] {
        guard !text.isEmpty else { return [] }
        var scanner = JSONScanner(fields: fields.names)
        do throws(JSONFault) {
            try scanner.scan(text)
        } catch {
            // Some clients send `null` instead of no body.
            let isNull = error.kind == .notAnObject && text[error.offset] == UInt8(ascii: "n")
            guard isNull else { throw RequestError(error, in: text) }
        }
        if let unknown = scanner.unknown, side == .request {
            throw .unknownField(unknown.shown(in: text), in: "", among: fields.names)
        }
        return scanner.members
    }

    /// A member, even if it is `null`.
    private func member(_ name: String) -> JSONNode? {
        guard let index = index(of: name) else { return nil }
        return node.inner(members[index].kind, members[index].value, at: .member(node.place, name))
    }

    private func index(of name: String) -> Int? {
        let members = members.span
        for index in members.indices where members[index].isNamed(name) { return index }
        return nil
    }

    /// The path of a field of this object, such as `shares[1].member_alias`.
    package func path(_ field: any DeclaredField) -> String { JSONNode.Place.member(node.place, field.name).text }
}

// MARK: Declared fields

extension JSONBody {
    /// The value of a field.
    ///
    /// Throws `missing_field`, `wrong_type`, `out_of_range` or `bad_encoding`, with the path of the field.
    package subscript<Content: Form>(_ field: Field<Content>) -> Content.Value {
        get throws(RequestError) { try value(named: field.name, field.form) }
    }

    @specialized(where Content == Maybe<Text>)
    private func value<Content: Form>(named name: String, _ form: Content) throws(RequestError) -> Content.Value {
        if let member = member(name) {
            precondition(!withheld.contains(name), "a secret is read outside locked memory")
            return try form.read(member)
        }
        guard let absent = form.valueIfAbsent else {
            throw RequestError(.missingField, FieldFault(.missing, at: .member(node.place, name)))
        }
        return absent
    }

    /// Where the bodies of a list are in the locked text.
    package func places(of field: Field<List<Object>>, in text: Span<UInt8>) throws(RequestError) -> [Range<Int>] {
        let list = try required(field.name)
        try list.require(.array, "a list")
        let counts = field.form.range ?? 0...Int.max
        var walker = JSONWalker(in: list.range)
        var places: [Range<Int>] = []
        while places.count <= counts.upperBound, let value = walker.nextElement(text) { places.append(value.range) }
        guard counts.contains(places.count) else { throw .outOfRange(list.path, expected: field.form.rule) }
        return places
    }

    /// Where the value of a secret is in the locked text.
    package func place(ofSecret field: Field<Maybe<Secret>>) throws(RequestError) -> JSONText? {
        guard let member = self[field.name] else { return nil }
        try member.require(.string, "a string")
        return JSONText(string: member.range)
    }

    /// The value of an optional field that another field makes required.
    package func require<Value, Content>(_ value: Value?, _ field: Field<Maybe<Content>>) throws(RequestError) -> Value
    {
        guard let value else { throw .missingField(path(field)) }
        return value
    }

    /// Reads these fields, and those inside them, only for the errors.
    package func check(_ fields: Fields) throws(RequestError) {
        for field in fields.all {
            let value: Any = try value(named: field.name, field.anyForm)
            for inner in value as? [JSONBody] ?? [] { try inner.check(field.anyForm.nested ?? .none) }
        }
    }

    /// Whether a field is present and not `null`.
    package func has(_ field: any DeclaredField) -> Bool { has(named: field.name) }

    /// The same by its name.
    package func has(named name: String) -> Bool {
        guard let index = index(of: name) else { return false }
        return members[index].kind != .null
    }

    /// Refuses the first field that is not one of these, as an unknown field.
    package func allowOnly(_ fields: Fields) throws(RequestError) {
        for name in names where !fields.names.contains(name) {
            throw .unknownField(name, in: node.path, among: fields.names)
        }
    }

    /// Refuses a field if another one that excludes it is present.
    package func refuse(_ field: any DeclaredField, beside other: any DeclaredField) throws(RequestError) {
        guard has(field), has(other) else { return }
        throw RequestError(.unknownField, path(field), "cannot be combined with \"\(path(other))\"")
    }

    /// Which of these fields is present. They exclude each other.
    package func one(of fields: [any DeclaredField]) throws(RequestError) -> (any DeclaredField)? {
        let present = fields.filter(has)
        if present.count > 1 { try refuse(present[1], beside: present[0]) }
        return present.first
    }
}

// MARK: Fields by name

extension JSONBody {
    /// The names of the members that are not `null`, in their order.
    package var names: [String] { members.filter { $0.kind != .null }.map(\.name) }

    /// A member that may be absent.
    package subscript(name: String) -> JSONNode? {
        guard let member = member(name), member.kind != .null else { return nil }
        return member
    }

    /// A member that must be present.
    package func required(_ name: String, hint: String? = nil) throws(RequestError) -> JSONNode {
        guard let member = self[name] else {
            throw RequestError(.missingField, FieldFault(.missing, at: .member(node.place, name)), hint: hint)
        }
        return member
    }
}

extension JSONBody: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    /// The name of the type, without the content.
    package var description: String { "JSONBody" }
    /// The same as the description.
    package var debugDescription: String { description }
    /// Without children.
    package var customMirror: Mirror { Mirror(self, children: []) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import NIOCore
import TextFormats

/// The JSON object of a request or an answer, or a nested object. It is checked as a whole, and read with its declared
/// fields.
///
/// One scan checks the grammar, UTF-8, depth and duplicate names of the whole document, and that every top-level field
/// is declared. It only keeps the name, type and position of each value. So a passphrase or a phrase is copied only
/// when it is read, and never into a `String`. An empty body and `null` count as an object without fields. Printing a
/// `JSONBody` shows none of its content.
package struct JSONBody: Sendable {
    /// The whole body, even for a nested object.
    let bytes: ByteBuffer
    let members: [JSONScanner.Member]
    /// Whether undeclared fields are ignored, here and in nested objects.
    let passesOver: Bool
    /// The path of this object, such as `shares[1]`; empty for the body itself.
    let path: String

    /// Reads a request: the readable bytes of `bytes`.
    ///
    /// Invalid JSON is refused first, then a duplicate name, then an unknown field. Throws `invalid_json`, `wrong_type`
    /// (no object), `duplicate_key` or `unknown_field`.
    package init(_ bytes: ByteBuffer, _ fields: Fields) throws(RequestError) {
        try self.init(bytes, fields, passesOver: false)
    }

    /// Reads an answer. This is as strict as for a request, except that undeclared fields are ignored: a later version
    /// may add some.
    ///
    /// Throws `invalid_json`, `wrong_type` (no object) or `duplicate_key`.
    package init(answer bytes: ByteBuffer, _ fields: Fields) throws(RequestError) {
        try self.init(bytes, fields, passesOver: true)
    }

    private init(_ bytes: ByteBuffer, _ fields: Fields, passesOver: Bool) throws(RequestError) {
        self.bytes = bytes
        self.passesOver = passesOver
        path = ""
        guard bytes.readableBytes > 0 else {
            members = []
            return
        }
        let span = bytes.readableBytesUInt8Span
        var scanner = JSONScanner(fields: fields.names)
        do throws(JSONFault) {
            try scanner.scan(span)
        } catch {
            guard error.kind == .notAnObject, Self.isNull(span, at: error.offset) else {
                throw RequestError(error, in: span)
            }
        }
        if let unknown = scanner.unknown, !passesOver {
            throw .unknownField(unknown.shown(in: span), in: "", among: fields.names)
        }
        members = scanner.members
    }

    /// A nested object of a body that has been checked.
    private init(_ members: [JSONScanner.Member], path: String, in body: JSONBody) {
        bytes = body.bytes
        passesOver = body.passesOver
        self.members = members
        self.path = path
    }

    /// Some clients send `null` instead of no body.
    private static func isNull(_ span: Span<UInt8>, at offset: Int) -> Bool {
        span[offset] == UInt8(ascii: "n")
    }
}

// MARK: Reading

extension JSONBody {
    /// The value of a field.
    ///
    /// Throws `missing_field`, `wrong_type`, `out_of_range` or `bad_encoding`, with the path of the field.
    package subscript<Content: Form>(_ field: Field<Content>) -> Content.Value {
        get throws(RequestError) { try field.form.read(place(field.name), of: field.name, in: self) }
    }

    /// The value of an optional field that another field makes required.
    func require<Value, Content>(_ value: Value?, _ field: Field<Maybe<Content>>) throws(RequestError) -> Value {
        guard let value else { throw .missingField(path(field)) }
        return value
    }

    /// Reads these fields, and those inside them, only for the errors.
    func check(_ fields: Fields) throws(RequestError) {
        for field in fields.all {
            let value = try field.anyForm.read(place(field.name), of: field.name, in: self)
            for inner in value as? [JSONBody] ?? [] { try inner.check(field.anyForm.nested ?? .none) }
        }
    }

    /// Whether a field is present and not `null`.
    package func has<Content>(_ field: Field<Maybe<Content>>) -> Bool {
        place(field.name).map { $0.kind != .null } ?? false
    }

    private func place(_ name: String) -> Place? {
        for member in members where member.name.utf8.count == name.utf8.count && member.name == name {
            return Place(name: name, index: nil, kind: member.kind, range: member.value)
        }
        return nil
    }

    /// A value that must be present and have this type.
    func require(
        _ place: Place?, _ name: String, _ kind: JSONKind, _ expected: StaticString
    ) throws(RequestError) -> Place {
        guard let place else { throw .missingField(path(name, nil)) }
        guard place.kind == kind else { throw .wrongType(path(place), expected: expected) }
        return place
    }

    /// The bytes of a value, unchanged.
    func bytes(of place: Place) -> [UInt8] {
        let start = bytes.readerIndex + place.range.lowerBound
        return bytes.getBytes(at: start, length: place.range.count) ?? []
    }

    // Paths are only created for errors, because a ceremony has a thousand fields.

    /// The path of a value, such as `shares[1].member_alias`.
    func path(_ place: Place) -> String { path(place.name, place.index) }

    /// The path of a field, or of an element in it.
    func path(_ name: String, _ index: Int?) -> String {
        let way = path.isEmpty ? name : "\(path).\(name)"
        return index.map { "\(way)[\($0)]" } ?? way
    }

    /// The path of a field of this object.
    package func path(_ field: any DeclaredField) -> String { path(field.name, nil) }
}

// MARK: Inside

extension JSONBody {
    /// The elements of a list. If there are more than `limit`, it stops after one more, which shows that the list is
    /// too long.
    func elements(of place: Place, atMost limit: Int) -> [Place] {
        let span = bytes.readableBytesUInt8Span
        var walker = JSONWalker(in: place.range)
        var elements: [Place] = []
        while elements.count <= limit, let element = walker.nextElement(span) {
            elements.append(Place(name: place.name, index: elements.count, kind: element.kind, range: element.range))
        }
        return elements
    }

    /// A nested object, read as strictly as the body. Throws `unknown_field`.
    func object(_ place: Place, _ fields: Fields) throws(RequestError) -> JSONBody {
        let span = bytes.readableBytesUInt8Span
        let path = path(place)
        var walker = JSONWalker(in: place.range)
        var members: [JSONScanner.Member] = []
        while let (key, value) = walker.nextMember(span) {
            guard let name = key.first(of: fields.names, in: span) else {
                if passesOver { continue }
                throw .unknownField(key.shown(in: span), in: path, among: fields.names)
            }
            members.append(JSONScanner.Member(name: name, kind: value.kind, value: value.range))
        }
        return JSONBody(members, path: path, in: self)
    }
}

// MARK: Which fields stand together

extension JSONBody {
    /// Refuses the first field that is not one of these, as an unknown field.
    func allowOnly(_ fields: Fields) throws(RequestError) {
        for member in members where member.kind != .null && !fields.names.contains(member.name) {
            throw .unknownField(member.name, in: path, among: fields.names)
        }
    }

    /// Refuses a field if another one that excludes it is present.
    func refuse<First, Second>(
        _ field: Field<Maybe<First>>, beside other: Field<Maybe<Second>>
    ) throws(RequestError) {
        guard has(field), has(other) else { return }
        throw RequestError(
            .unknownField, field: path(field),
            message: "The field \"\(path(field))\" cannot be combined with \"\(path(other))\".")
    }
}

// MARK: Printing

extension JSONBody: CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    /// The name of the type, without the content.
    package var description: String { "JSONBody" }
    /// The same as the description.
    package var debugDescription: String { description }
    /// Without children.
    package var customMirror: Mirror { Mirror(self, children: []) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A field of a JSON object in a request or an answer: the key with which both sides read and write it.
package struct Field<Content: Form>: Sendable {
    /// The name in the JSON.
    package let name: String
    /// The allowed values.
    package let form: Content
    /// The description, in Markdown.
    package let summary: String

    package init(_ name: String, _ form: Content, _ summary: String) {
        self.name = name
        self.form = form
        self.summary = summary
    }
}

/// The allowed values of a field, and how they are read and written.
package protocol Form<Value>: Sendable {
    associatedtype Value
    /// What an absent field is read as; nil if the field is required.
    var valueIfAbsent: Value? { get }
    /// Whether the field is required.
    var isRequired: Bool { get }
    /// Whether the enclave must keep the value in locked memory.
    var isSecret: Bool { get }
    /// The allowed values, for errors and tables: `from 1 to 255`.
    var rule: String { get }
    /// The fields of an object, or of the objects of a list.
    var nested: Fields? { get }
    /// The allowed values as JSON Schema 2020-12.
    func schema(_ side: Side) -> JSONValue
    /// Reads the value.
    ///
    /// - Throws: `missing_field`, `wrong_type`, `out_of_range`, `bad_encoding`; for nested fields also `unknown_field`.
    func read(_ node: JSONNode) throws(RequestError) -> Value
    /// Writes the value, without the field's name.
    func write(_ value: Value, to buffer: inout [UInt8])
    /// Whether the field is written at all.
    func isPresent(_ value: Value) -> Bool
}

extension Form {
    /// By default, a field is required.
    package var isRequired: Bool { true }
    /// By default, a field is required.
    package var valueIfAbsent: Value? { nil }
    /// By default, a value is not secret.
    package var isSecret: Bool { false }
    /// By default, a value has no fields.
    package var nested: Fields? { nil }
    /// By default, a field is always written.
    package func isPresent(_ value: Value) -> Bool { true }
    /// The same form for an optional field.
    package var optional: Maybe<Self> { Maybe(form: self) }
}

/// Where a form is used. Requests must not have other fields; in answers, clients ignore them.
package enum Side: Sendable {
    case request
    case answer
}

// MARK: All fields of an object

/// The keys of one JSON object: a struct whose stored properties are the fields, in the order in which they are
/// written.
package protocol FieldSet: Sendable {
    /// The allowed combinations of fields; empty if all are allowed.
    static var combinations: [Fields.Combination] { get }
}

extension FieldSet {
    /// By default, all combinations are allowed.
    package static var combinations: [Fields.Combination] { [] }
}

/// All fields of one JSON object, for scanning and describing it.
package struct Fields: Sendable {
    /// An allowed combination of fields. `null` counts as absent.
    package struct Combination: Sendable {
        let has: [String]
        let lacks: [String]

        package init(has: [String] = [], lacks: [String] = []) {
            self.has = has
            self.lacks = lacks
        }
    }

    /// The fields, for documentation. To read a value, use the field itself.
    package let all: [any DeclaredField]
    /// Their names.
    package let names: [String]
    /// The names of those that are secret.
    let secrets: [String]
    let combinations: [Combination]

    /// These fields.
    package init(_ all: [any DeclaredField], combinations: [Combination] = []) {
        self.all = all
        self.combinations = combinations
        names = all.map(\.name)
        secrets = all.filter(\.anyForm.isSecret).map(\.name)
    }

    /// The stored fields of a set, in their order.
    package init<Keys: FieldSet>(_ keys: Keys) {
        self.init(
            Mirror(reflecting: keys).children.compactMap { $0.value as? any DeclaredField },
            combinations: Keys.combinations)
    }

    /// No fields at all: an empty object.
    package static let none = Fields([])
}

/// A field of any form.
package protocol DeclaredField: Sendable {
    /// The name in the JSON.
    var name: String { get }
    /// The description.
    var summary: String { get }
    /// The allowed values.
    var anyForm: any Form { get }
}

extension Field: DeclaredField {
    /// The allowed values.
    package var anyForm: any Form { form }
}

// MARK: Fields that may be absent

/// The form of an optional field. `null` counts as absent, because many clients send every field that they know.
package struct Maybe<Wrapped: Form>: Form {
    let form: Wrapped

    package var isRequired: Bool { false }
    package var valueIfAbsent: Wrapped.Value?? { .some(nil) }
    package var isSecret: Bool { form.isSecret }
    package var rule: String { form.rule }
    package var nested: Fields? { form.nested }

    package func schema(_ side: Side) -> JSONValue {
        side == .answer ? form.schema(side) : form.schema(side).orNull
    }

    package func read(_ node: JSONNode) throws(RequestError) -> Wrapped.Value? {
        guard node.kind != .null else { return nil }
        return try form.read(node)
    }

    package func write(_ value: Wrapped.Value?, to buffer: inout [UInt8]) {
        if let value { form.write(value, to: &buffer) }
    }

    package func isPresent(_ value: Wrapped.Value?) -> Bool { value != nil }
}

extension Field {
    /// The same field with another form, such as words to which a later version may add.
    package func reading<Other: Form>(_ form: Other) -> Field<Other> { Field<Other>(name, form, summary) }

    /// The same field, but optional.
    package var optional: Field<Maybe<Content>> { Field<Maybe<Content>>(name, form.optional, summary) }

    /// The same field, but `null` without a value.
    package var orNull: Field<OrNull<Content>> { Field<OrNull<Content>>(name, form.orNull, summary) }

    /// The same field, but required.
    package func required<Wrapped: Form>() -> Field<Wrapped> where Content == Maybe<Wrapped> {
        Field<Wrapped>(name, form.form, summary)
    }
}

/// The form of a field that is always written, as `null` without a value.
package struct OrNull<Wrapped: Form>: Form {
    let form: Wrapped

    package var valueIfAbsent: Wrapped.Value?? { .some(nil) }
    package var rule: String { "\(form.rule), or `null`" }
    package var nested: Fields? { form.nested }

    package func schema(_ side: Side) -> JSONValue { form.schema(side).orNull }

    package func read(_ node: JSONNode) throws(RequestError) -> Wrapped.Value? {
        try Maybe(form: form).read(node)
    }

    package func write(_ value: Wrapped.Value?, to buffer: inout [UInt8]) {
        if let value {
            form.write(value, to: &buffer)
        } else {
            buffer += "null".utf8
        }
    }
}

extension Form {
    /// The same form, but `null` without a value.
    package var orNull: OrNull<Self> { OrNull(form: self) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

// JSON as Swift literals, for schemas and the OpenAPI document.

extension JSONValue: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    /// A string.
    package init(stringLiteral value: String) { self = .string(value) }
    /// A number.
    package init(integerLiteral value: Int64) { self = .integer(JSONInteger(value)) }
    /// `true` or `false`.
    package init(booleanLiteral value: Bool) { self = .bool(value) }
    /// An array.
    package init(arrayLiteral elements: JSONValue...) { self = .array(elements) }
    /// An object with its members in order.
    package init(dictionaryLiteral elements: (String, JSONValue)...) { self = .members(elements) }

    /// An object with its members in order.
    package static func members(_ members: [(String, JSONValue)]) -> JSONValue {
        .object(members.map { JSONMember(name: $0.0, value: $0.1) })
    }

    /// The object with one more member, unless the value is nil.
    package func adding(_ name: String, _ value: JSONValue?) -> JSONValue {
        guard case .object(let members) = self, let value else { return self }
        return .object(members + [JSONMember(name: name, value: value)])
    }

    /// The schema, but `null` is also allowed.
    package var orNull: JSONValue { ["anyOf": [self, ["type": "null"]]] }
}

extension Fields {
    /// The schema of an object with these fields.
    package func schema(_ side: Side) -> JSONValue {
        let required = all.filter(\.anyForm.isRequired).map { JSONValue.string($0.name) }
        let properties = all.map { field in
            (field.name, field.anyForm.schema(side).adding("description", .string(field.summary)))
        }
        return (["type": "object", "properties": .members(properties)] as JSONValue)
            .adding("required", required.isEmpty ? nil : .array(required))
            .adding("anyOf", combinations.isEmpty ? nil : .array(combinations.map(\.schema)))
            .adding("additionalProperties", side == .request ? false : nil)
    }
}

extension Fields.Combination {
    fileprivate var schema: JSONValue {
        let present = has.map { ($0, ["not": ["type": "null"]] as JSONValue) }
        let absent = lacks.map { ($0, ["type": "null"] as JSONValue) }
        return (["properties": .members(present + absent)] as JSONValue)
            .adding("required", has.isEmpty ? nil : .array(has.map { .string($0) }))
    }
}

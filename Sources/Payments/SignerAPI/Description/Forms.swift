// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import Contract
import Intent
package import TextFormats

// The forms that the signer's API needs beside the gateway's.

/// An ``APIObject`` as the value of a field.
package struct Nested<Value: APIObject>: Form {
    package var rule: String { Value.name ?? "an object" }
    package var nested: Fields? { Value.name == nil ? Value.fields : nil }

    package func schema(_ side: Side) -> JSONValue { Value.schema }
    package func read(_ node: JSONNode) throws(RequestError) -> Value { try Value(node) }
    package func write(_ value: Value, to buffer: inout [UInt8]) { buffer += value.written.bytes }
}

/// A form that is made of functions.
package struct Custom<Value>: Form {
    package let rule: String
    package let nested: Fields?
    private let described: JSONValue
    private let reading: @Sendable (JSONNode) throws(RequestError) -> Value
    private let writing: @Sendable (Value) -> WrittenJSON

    init(
        _ rule: String, _ schema: JSONValue, nested: Fields? = nil,
        read: @escaping @Sendable (JSONNode) throws(RequestError) -> Value,
        write: @escaping @Sendable (Value) -> WrittenJSON
    ) {
        self.rule = rule
        self.nested = nested
        described = schema
        reading = read
        writing = write
    }

    package func schema(_ side: Side) -> JSONValue { described }
    package func read(_ node: JSONNode) throws(RequestError) -> Value { try reading(node) }
    package func write(_ value: Value, to buffer: inout [UInt8]) { buffer += writing(value).bytes }
}

/// A Boolean that is left out unless it is true.
package struct TrueOrAbsent: Form {
    package var rule: String { "a Boolean" }
    package var isRequired: Bool { false }
    package var valueIfAbsent: Bool? { false }

    package func schema(_ side: Side) -> JSONValue { Truth().schema(side) }
    package func read(_ node: JSONNode) throws(RequestError) -> Bool { try Truth().optional.read(node) == true }
    package func write(_ value: Bool, to buffer: inout [UInt8]) { Truth().write(value, to: &buffer) }
    package func isPresent(_ value: Bool) -> Bool { value }
}

enum Forms {
    static var count: Custom<Int64> { count(["type": "integer", "minimum": 0], rule: "a number") }

    static func count(in limits: ClosedRange<Int64>) -> Custom<Int64> {
        count(
            ["type": "integer", "minimum": .number(limits.lowerBound), "maximum": .number(limits.upperBound)],
            rule: "\(limits.lowerBound) to \(limits.upperBound)")
    }

    private static func count(_ schema: JSONValue, rule: String) -> Custom<Int64> {
        Custom(rule, schema, read: Whole<Int64>().read) { WrittenJSON(.number($0)) }
    }

    static var time: Custom<String> { text("an RFC 3339 time", ["type": "string", "format": "date-time"]) }

    /// A name, address, amount or ID.
    static var term: Custom<String> {
        Custom(
            "a string", Text().schema(.answer), read: { node throws(RequestError) in try node.short().string() },
            write: WrittenJSON.text)
    }

    /// One of these words. A reader accepts others, which a later release may add.
    static func word(_ words: [String], rule: String? = nil) -> Custom<String> {
        text(rule ?? listed(words), schema(of: words))
    }

    /// - Parameter refusal: what the error says of any other value.
    static func choice<Value: RawRepresentable<String> & CaseIterable>(
        _: Value.Type, refusal: String? = nil
    ) -> Custom<Value> where Value: SendableMetatype {
        let words = Value.allCases.map(\.rawValue)
        return Custom(listed(words), schema(of: words)) { node throws(RequestError) in
            guard let value = Value(rawValue: try node.string()) else {
                throw node.refusal(.outOfRange, refusal ?? "must be one of \(words.joined(separator: ", "))")
            }
            return value
        } write: {
            .text($0.rawValue)
        }
    }

    /// A whole number of any size, which is written as a string.
    static var digits: Custom<Amount> {
        Custom("a string of digits", Text().schema(.answer)) { node throws(RequestError) in
            try node.amount()
        } write: {
            .text("\($0)")
        }
    }

    /// An object that is passed on as it came.
    static func written(_ rule: String, _ schema: JSONValue) -> Custom<WrittenJSON> {
        Custom(rule, schema, read: { WrittenJSON($0) }, write: { $0 })
    }

    private static func text(_ rule: String, _ schema: JSONValue) -> Custom<String> {
        Custom(rule, schema, read: Text().read, write: WrittenJSON.text)
    }

    private static func schema(of words: [String]) -> JSONValue {
        ["type": "string", "enum": .array(words.map(JSONValue.string))]
    }

    private static func listed(_ words: [String]) -> String { words.map { "`\($0)`" }.joined(separator: ", ") }
}

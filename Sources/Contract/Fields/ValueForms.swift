// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
package import TextFormats

/// `true` or `false`.
package struct Truth: Form {
    package init() {}

    package var rule: String { "`true` or `false`" }

    package func schema(_ side: Side) -> JSONValue { ["type": "boolean"] }

    package func read(_ node: JSONNode) throws(RequestError) -> Bool {
        try node.truth()
    }

    package func write(_ value: Bool, to buffer: inout [UInt8]) {
        buffer += (value ? "true" : "false").utf8
    }
}

/// A whole number. In requests `256`, `256.0` and `2.56e2` are the same.
package struct Whole<Number: FixedWidthInteger & Sendable>: Form {
    let range: ClosedRange<Number>

    package init(_ range: ClosedRange<Number> = 0...Number.max) {
        self.range = range
    }

    package var rule: String { "from \(range.lowerBound) to \(range.upperBound)" }

    package func schema(_ side: Side) -> JSONValue {
        guard let least = Int64(exactly: range.lowerBound), let most = Int64(exactly: range.upperBound) else {
            return ["type": "integer", "minimum": 0]
        }
        return ["type": "integer", "minimum": .integer(JSONInteger(least)), "maximum": .integer(JSONInteger(most))]
    }

    package func read(_ node: JSONNode) throws(RequestError) -> Number {
        guard let number = try node.integer().flatMap({ Number(exactly: $0) }), range.contains(number) else {
            throw node.refusal(.outOfRange, "must be \(rule)")
        }
        return number
    }

    package func write(_ value: Number, to buffer: inout [UInt8]) {
        buffer.writeJSON(value)
    }
}

/// A duration as milliseconds with three decimal places.
package struct Milliseconds: Form {
    package init() {}

    package var rule: String { "milliseconds, with three decimal places" }

    package func schema(_ side: Side) -> JSONValue { ["type": "number", "minimum": 0] }

    package func read(_ node: JSONNode) throws(RequestError) -> Duration {
        try node.require(.number, "a number")
        let text = String(decoding: node.written, as: UTF8.self)
        return .milliseconds(Double(text) ?? 0)
    }

    package func write(_ value: Duration, to buffer: inout [UInt8]) {
        let (seconds, attoseconds) = value.components
        let microseconds = seconds * 1_000_000 + attoseconds / 1_000_000_000_000
        let fraction = String(microseconds % 1000)
        buffer += ("\(microseconds / 1000).\(String(repeating: "0", count: 3 - fraction.utf8.count))\(fraction)").utf8
    }
}

// MARK: Texts

/// A text that is not secret.
package struct Text: Form {
    /// The allowed number of bytes in UTF-8.
    let range: ClosedRange<Int>?
    /// Whether to refuse characters that hide, move or reorder others (Unicode's Cc, Cf, Zl and Zp).
    let isVisible: Bool

    /// - Parameter range: the allowed number of bytes in UTF-8; nil for any.
    package init(_ range: ClosedRange<Int>? = nil, isVisible: Bool = false) {
        self.range = range
        self.isVisible = isVisible
    }

    package var rule: String {
        guard let range else { return "a string" }
        return "\(range.lowerBound) to \(range.upperBound) bytes of UTF-8"
            + (isVisible ? ", with no control characters, format characters or line separators" : "")
    }

    package func schema(_ side: Side) -> JSONValue {
        guard side == .request, let range else { return ["type": "string"] }
        // JSON Schema counts characters, not bytes, so this limit is looser.
        return (["type": "string"] as JSONValue)
            .adding("minLength", range.lowerBound > 0 ? .number(range.lowerBound) : nil)
            .adding("maxLength", .number(range.upperBound))
            .adding("pattern", isVisible ? .string("^[^\(Self.hidden)]*$") : nil)
    }

    /// The invisible characters up to U+FFFF, because not every dialect of regular expressions has Unicode's categories
    /// or higher characters.
    private static let hidden =
        #"\u0000-\u001f\u007f-\u009f\u00ad\u0600-\u0605\u061c\u06dd\u070f\u0890-\u0891\u08e2"#
        + #"\u180e\u200b-\u200f\u2028-\u202e\u2060-\u2064\u2066-\u206f\ufeff\ufff9-\ufffb"#

    package func read(_ node: JSONNode) throws(RequestError) -> String {
        let text = try node.string()
        guard range?.contains(text.utf8.count) ?? true,
            !isVisible || text.unicodeScalars.allSatisfy(\.isVisible)
        else {
            throw node.refusal(.outOfRange, "must be \(rule)")
        }
        return text
    }

    package func write(_ value: String, to buffer: inout [UInt8]) {
        buffer.writeJSON(value)
    }
}

/// A secret text. It is copied once, into a wrapper that never prints it.
package struct Secret: Form {
    /// The allowed number of bytes in UTF-8.
    package let range: ClosedRange<Int>
    package let isSecret = true

    /// - Parameter range: the allowed number of bytes in UTF-8.
    package init(_ range: ClosedRange<Int>) {
        self.range = range
    }

    package var rule: String {
        guard range.upperBound < .max else { return "a non-empty string" }
        return range.lowerBound == 0
            ? "at most \(range.upperBound) bytes of UTF-8" : "\(range.lowerBound) to \(range.upperBound) bytes of UTF-8"
    }

    package func schema(_ side: Side) -> JSONValue {
        (["type": "string"] as JSONValue)
            .adding("minLength", range.lowerBound > 0 ? .number(range.lowerBound) : nil)
            .adding("maxLength", range.upperBound < .max ? .number(range.upperBound) : nil)
    }

    package func read(_ node: JSONNode) throws(RequestError) -> RedactedText {
        let text = RedactedText(try node.utf8())
        guard range.contains(text.count) else { throw node.refusal(.outOfRange, "must be \(rule)") }
        return text
    }

    package func write(_ value: RedactedText, to buffer: inout [UInt8]) {
        buffer.writeJSON(utf8: value.bytes)
    }
}

// MARK: Closed sets

/// One word or number of a closed set.
package struct Choice<Value: RawRepresentable & CaseIterable & Sendable>: Form
where Value.RawValue: ChosenValue, Value.AllCases: Sendable {
    package init() {}

    package var rule: String { "one of " + Value.allCases.map { "\($0.rawValue)" }.joined(separator: ", ") }

    package func schema(_ side: Side) -> JSONValue { ["enum": .array(Value.allCases.map(\.rawValue.json))] }

    package func read(_ node: JSONNode) throws(RequestError) -> Value {
        let raw = try Value.RawValue.read(node)
        guard let raw, let value = Value(rawValue: raw), value.rawValue.isSame(as: raw) else {
            throw node.refusal(.outOfRange, "must be \(rule)")
        }
        return value
    }

    package func write(_ value: Value, to buffer: inout [UInt8]) {
        value.rawValue.write(to: &buffer)
    }
}

/// The JSON type of the values of a closed set.
package protocol ChosenValue: Sendable {
    /// As a JSON value.
    var json: JSONValue { get }
    /// Whether both have the same JSON.
    func isSame(as other: Self) -> Bool
    /// Reads any value of the type; nil if it is out of range.
    static func read(_ node: JSONNode) throws(RequestError) -> Self?
    /// Writes it as JSON.
    func write(to buffer: inout [UInt8])
}

extension String: ChosenValue {
    /// A string.
    package var json: JSONValue { .string(self) }

    /// Compares bytes, because Swift's `==` treats the Kelvin sign as a K.
    package func isSame(as other: String) -> Bool { utf8.elementsEqual(other.utf8) }

    /// Reads any string.
    package static func read(_ node: JSONNode) throws(RequestError) -> String? {
        try Text().read(node)
    }

    /// Writes a string.
    package func write(to buffer: inout [UInt8]) { buffer.writeJSON(self) }
}

extension UInt16: ChosenValue {
    /// A number.
    package var json: JSONValue { .number(Int(self)) }

    /// Compares the values.
    package func isSame(as other: UInt16) -> Bool { self == other }

    /// Reads any whole number.
    package static func read(_ node: JSONNode) throws(RequestError) -> UInt16? {
        try node.integer().flatMap { UInt16(exactly: $0) }
    }

    /// Writes a number.
    package func write(to buffer: inout [UInt8]) { buffer.writeJSON(self) }
}

/// One of a few words that only answers use.
package struct Word: Form {
    let words: [String]

    /// - Parameter words: the allowed words.
    package init(_ words: String...) {
        self.words = words
    }

    /// The words of a closed list that later versions may add to.
    package init<Value: RawRepresentable<String> & CaseIterable>(of type: Value.Type) {
        words = type.allCases.map(\.rawValue)
    }

    package var rule: String { words.map { "`\($0)`" }.joined(separator: ", ") }
    package func schema(_ side: Side) -> JSONValue { ["enum": .array(words.map { .string($0) })] }

    package func read(_ node: JSONNode) throws(RequestError) -> String {
        try Text().read(node)
    }

    package func write(_ value: String, to buffer: inout [UInt8]) {
        buffer.writeJSON(value)
    }
}

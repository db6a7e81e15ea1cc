// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Writes one JSON object directly into the bytes of a message, with the fields in the order of the calls.
package struct JSONObject {
    private var buffer: [UInt8] = []
    private var isEmpty = true

    package init(capacity: Int = 512) {
        buffer.reserveCapacity(capacity)
        buffer.append(UInt8(ascii: "{"))
    }

    /// Ends the object, and gives its bytes away.
    package mutating func finished() -> [UInt8] {
        buffer.append(UInt8(ascii: "}"))
        return exchange(&buffer, with: [])
    }

    /// Writes a field; an optional field without a value is left out.
    @specialized(where Content == Maybe<Text>)
    @specialized(where Content == Text)
    package mutating func write<Content: Form>(_ field: Field<Content>, _ value: Content.Value) {
        guard field.form.isPresent(value) else { return }
        key(field.name)
        field.form.write(value, to: &buffer)
    }

    /// Writes an object, field by field.
    package mutating func write(_ field: Field<Object>, _ members: (inout JSONObject) -> Void) {
        key(field.name)
        nested(members)
    }

    /// Writes an optional object, field by field.
    package mutating func write(_ field: Field<Maybe<Object>>, _ members: (inout JSONObject) -> Void) {
        key(field.name)
        nested(members)
    }

    /// Writes an object field by field, or `null`.
    package mutating func write<Value>(
        _ field: Field<OrNull<Object>>, _ value: Value?, _ members: (inout JSONObject, Value) -> Void
    ) {
        guard let value else { return write(field, nil) }
        key(field.name)
        nested { members(&$0, value) }
    }

    /// Writes an optional list of objects, field by field.
    package mutating func write<Element>(
        _ field: Field<Maybe<List<Object>>>, _ elements: [Element]?, _ members: (inout JSONObject, Element) -> Void
    ) {
        guard let elements else { return }
        write(field.required(), elements, members)
    }

    /// Writes a list of objects, field by field.
    package mutating func write<Element>(
        _ field: Field<List<Object>>, _ elements: [Element], _ members: (inout JSONObject, Element) -> Void
    ) {
        key(field.name)
        buffer.append(UInt8(ascii: "["))
        for index in 0..<elements.count {
            if index > 0 { buffer.append(UInt8(ascii: ",")) }
            nested { members(&$0, elements[index]) }
        }
        buffer.append(UInt8(ascii: "]"))
    }

    /// Writes a nested object into the same bytes.
    private mutating func nested(_ members: (inout JSONObject) -> Void) {
        buffer.append(UInt8(ascii: "{"))
        isEmpty = true
        members(&self)
        isEmpty = false
        buffer.append(UInt8(ascii: "}"))
    }

    private mutating func key(_ name: String) {
        let isFirst = exchange(&isEmpty, with: false)
        buffer.append(atMost: name.utf8.count + 4) { output in
            if !isFirst { output.append(literal: ",") }
            output.append(literal: "\"")
            output.append(text: name)
            output.append(literal: "\":")
        }
    }
}

// MARK: Secrets of an answer

extension JSONObject {
    /// Writes bytes as lower-case hexadecimal digits, which never become a `String`.
    package mutating func write(_ field: Field<Digits>, _ bytes: [UInt8]) {
        key(field.name)
        buffer.writeDigits(bytes)
    }

    /// The same for an optional field.
    package mutating func write(_ field: Field<Maybe<Digits>>, _ bytes: [UInt8]) {
        key(field.name)
        buffer.writeDigits(bytes)
    }

    /// Writes text from the word lists, which needs no escaping. It never becomes a `String`.
    package mutating func write(_ field: Field<Secret>, words: [UInt8]) {
        key(field.name)
        buffer.writeQuoted(words.count) { $0.append(bytes: words.span) }
    }
}

extension [UInt8] {
    fileprivate mutating func writeDigits(_ bytes: [UInt8]) {
        writeQuoted(2 * bytes.count) { Hex.append(bytes.span, to: &$0) }
    }

    /// Writes this many bytes in quotation marks.
    fileprivate mutating func writeQuoted(_ count: Int, _ text: (inout OutputRawSpan) -> Void) {
        append(atMost: count + 2) { output in
            output.append(literal: "\"")
            text(&output)
            output.append(literal: "\"")
        }
    }

    /// Writes a whole number of at most 64 bits.
    mutating func writeJSON(_ number: some FixedWidthInteger) {
        append(atMost: 21) { output in
            if number < 0 { output.append(literal: "-") }
            output.append(digitsOf: UInt64(number.magnitude))
        }
    }

    /// Writes a JSON string.
    mutating func writeJSON(_ text: String) {
        guard JSONString.isPlain(text) else { return writeJSON(utf8: text.utf8) }
        writeQuoted(text.utf8.count) { $0.append(text: text) }
    }

    /// The same for bytes in UTF-8, without creating a `String`.
    mutating func writeJSON(utf8 text: some Sequence<UInt8>) {
        append(UInt8(ascii: "\""))
        for byte in text {
            if let escape = JSONString.escape(of: byte) {
                self += escape.utf8
            } else {
                append(byte)
            }
        }
        append(UInt8(ascii: "\""))
    }
}

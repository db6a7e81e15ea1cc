// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import TextFormats

/// Writes `Codable` values in the compact format of the socket.
///
/// The format is Borsh: little-endian integers; `Bool` as one byte; a string or byte array as its `u32` length and the
/// bytes; an array as its `u32` count and the elements; an optional as one byte, 0 or 1, before the value; a struct as
/// its fields in encoding order, without names. ``StructLayout`` describes the differences for structs. A
/// ``SecretField`` is its offset among the secrets and its length.
package final class BinaryEncoder {
    /// The bytes written so far.
    package private(set) var bytes: [UInt8] = []

    /// Bytes announced by the secret fields written so far.
    package private(set) var secretCount = 0

    private var layout = StructLayout.fixed
    /// Where the fields of the current struct begin, and whether its length precedes them.
    private var openStruct: (start: Int, hasLength: Bool)?
    private var isInside = false
    /// The absent optional fields at the end of ``bytes``.
    private var absent = 0..<0

    package init() {
        bytes.reserveCapacity(128)
    }

    /// Writes one value.
    ///
    /// - Throws: ``FrameError/malformed`` for types that the format does not support (floating point, dictionaries).
    package func encode(_ value: some Encodable, as layout: StructLayout = .fixed) throws(FrameError) {
        try encode(as: layout) { try write(value) }
    }

    /// Runs the code that writes one value.
    func encode(as layout: StructLayout, _ write: () throws -> Void) throws(FrameError) {
        self.layout = layout
        isInside = false
        do {
            try write()
        } catch {
            throw .malformed
        }
    }

    /// Writes an integer, little-endian.
    package func append(_ value: some FixedWidthInteger) {
        bytes.append(atMost: value.bitWidth / 8) { $0.append(integer: value) }
    }

    func append(_ field: SecretField) {
        append(UInt32(secretCount))
        append(UInt32(field.count))
        secretCount += field.count
    }

    func append<Value>(optional value: Value?, _ write: (Value) throws -> Void) rethrows {
        guard let value else { return appendAbsence() }
        append(presence: true)
        try write(value)
    }

    func append(_ text: String) {
        bytes.append(atMost: 4 + text.utf8.count) { output in
            output.append(integer: UInt32(text.utf8.count))
            output.append(text: text)
        }
    }

    func append(_ raw: [UInt8]) {
        append(UInt32(raw.count))
        bytes.append(contentsOf: raw)
    }

    func append(presence: Bool) {
        bytes.append(presence ? 1 : 0)
    }

    /// Writes an optional field without a value.
    func appendAbsence() {
        absent = (absent.upperBound == bytes.count ? absent.lowerBound : bytes.count)..<bytes.count + 1
        bytes.append(0)
    }

    func write<T: Encodable>(_ value: T) throws {
        // The types are compared first: a dynamic cast alone costs more than writing most values.
        if T.self == SecretField.self, let field = value as? SecretField {
            append(field)
        } else if T.self == [UInt8].self, let raw = value as? [UInt8] {
            append(raw)
        } else {
            try nested { try value.encode(to: Form(encoder: self)) }
        }
    }

    /// Writes what ``write(_:)`` would, without the types of `Codable`.
    func write(flat message: some FlatMessage) throws {
        try nested {
            beginStruct()
            try message.write(fields: self)
        }
    }

    /// Writes a value, and ends it if it is a struct.
    private func nested(_ write: () throws -> Void) throws {
        let outer = openStruct
        openStruct = nil
        try write()
        if let openStruct { endStruct(openStruct) }
        openStruct = outer
    }

    func openArray(count: Int) {
        append(UInt32(count))
    }

    /// Begins the fields of a struct.
    func beginStruct() {
        guard layout == .open else { return }
        // The outermost struct ends with the message.
        if isInside { append(UInt32(0)) }
        openStruct = (bytes.count, isInside)
        isInside = true
    }

    private func endStruct(_ ended: (start: Int, hasLength: Bool)) {
        if absent.upperBound == bytes.count { bytes.removeLast(absent.count) }
        absent = 0..<0
        if ended.hasLength { patchCount(at: ended.start - 4, UInt32(bytes.count - ended.start)) }
    }

    func patchCount(at position: Int, _ count: UInt32) {
        for index in 0..<4 {
            bytes[position + index] = UInt8(truncatingIfNeeded: count >> (8 * UInt32(index)))
        }
    }
}

/// The `Encoder` that passes everything to a ``BinaryEncoder``.
private struct Form: Encoder {
    let encoder: BinaryEncoder

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        encoder.beginStruct()
        return KeyedEncodingContainer(Fields<Key>(encoder: encoder))
    }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        Elements(encoder: encoder)
    }

    func singleValueContainer() -> any SingleValueEncodingContainer {
        Single(encoder: encoder)
    }
}

private func unsupported(_ value: Any) -> EncodingError {
    .invalidValue(value, .init(codingPath: [], debugDescription: "no binary form"))
}

/// A struct's fields, in the order of the calls.
private struct Fields<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let encoder: BinaryEncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil(forKey key: Key) throws { throw unsupported(key) }
    func encode(_ value: Bool, forKey key: Key) { encoder.append(presence: value) }
    func encode(_ value: String, forKey key: Key) { encoder.append(value) }
    func encode(_ value: Double, forKey key: Key) throws { throw unsupported(value) }
    func encode(_ value: Float, forKey key: Key) throws { throw unsupported(value) }
    func encode(_ value: Int, forKey key: Key) { encoder.append(Int64(value)) }
    func encode(_ value: Int8, forKey key: Key) { encoder.append(value) }
    func encode(_ value: Int16, forKey key: Key) { encoder.append(value) }
    func encode(_ value: Int32, forKey key: Key) { encoder.append(value) }
    func encode(_ value: Int64, forKey key: Key) { encoder.append(value) }
    func encode(_ value: UInt, forKey key: Key) { encoder.append(UInt64(value)) }
    func encode(_ value: UInt8, forKey key: Key) { encoder.append(value) }
    func encode(_ value: UInt16, forKey key: Key) { encoder.append(value) }
    func encode(_ value: UInt32, forKey key: Key) { encoder.append(value) }
    func encode(_ value: UInt64, forKey key: Key) { encoder.append(value) }
    func encode<T: Encodable>(_ value: T, forKey key: Key) throws { try encoder.write(value) }

    func encodeIfPresent(_ value: Bool?, forKey key: Key) {
        encoder.append(optional: value) { encoder.append(presence: $0) }
    }
    func encodeIfPresent(_ value: String?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: Double?, forKey key: Key) throws { throw unsupported(key) }
    func encodeIfPresent(_ value: Float?, forKey key: Key) throws { throw unsupported(key) }
    func encodeIfPresent(_ value: Int?, forKey key: Key) {
        encoder.append(optional: value) { encoder.append(Int64($0)) }
    }
    func encodeIfPresent(_ value: Int8?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: Int16?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: Int32?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: Int64?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: UInt?, forKey key: Key) {
        encoder.append(optional: value) { encoder.append(UInt64($0)) }
    }
    func encodeIfPresent(_ value: UInt8?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: UInt16?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: UInt32?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent(_ value: UInt64?, forKey key: Key) { encoder.append(optional: value) { encoder.append($0) } }
    func encodeIfPresent<T: Encodable>(_ value: T?, forKey key: Key) throws {
        try encoder.append(optional: value) { try encoder.write($0) }
    }

    func nestedContainer<Nested: CodingKey>(
        keyedBy keyType: Nested.Type,
        forKey key: Key
    ) -> KeyedEncodingContainer<Nested> {
        KeyedEncodingContainer(Fields<Nested>(encoder: encoder))
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer { Elements(encoder: encoder) }
    func superEncoder() -> any Encoder { Form(encoder: encoder) }
    func superEncoder(forKey key: Key) -> any Encoder { Form(encoder: encoder) }
}

/// An array: the count comes first and is updated with each element.
private struct Elements: UnkeyedEncodingContainer {
    let encoder: BinaryEncoder
    private let start: Int
    private(set) var count = 0
    var codingPath: [any CodingKey] { [] }

    init(encoder: BinaryEncoder) {
        self.encoder = encoder
        start = encoder.bytes.count
        encoder.openArray(count: 0)
    }

    /// Counts one element and returns its writer.
    private mutating func next() -> BinaryEncoder {
        count += 1
        encoder.patchCount(at: start, UInt32(count))
        return encoder
    }

    mutating func encodeNil() throws { throw unsupported(count) }
    mutating func encode(_ value: Bool) { next().append(presence: value) }
    mutating func encode(_ value: String) { next().append(value) }
    mutating func encode(_ value: Double) throws { throw unsupported(value) }
    mutating func encode(_ value: Float) throws { throw unsupported(value) }
    mutating func encode(_ value: Int) { next().append(Int64(value)) }
    mutating func encode(_ value: Int8) { next().append(value) }
    mutating func encode(_ value: Int16) { next().append(value) }
    mutating func encode(_ value: Int32) { next().append(value) }
    mutating func encode(_ value: Int64) { next().append(value) }
    mutating func encode(_ value: UInt) { next().append(UInt64(value)) }
    mutating func encode(_ value: UInt8) { next().append(value) }
    mutating func encode(_ value: UInt16) { next().append(value) }
    mutating func encode(_ value: UInt32) { next().append(value) }
    mutating func encode(_ value: UInt64) { next().append(value) }
    mutating func encode<T: Encodable>(_ value: T) throws { try next().write(value) }

    mutating func nestedContainer<Nested: CodingKey>(keyedBy keyType: Nested.Type) -> KeyedEncodingContainer<Nested> {
        KeyedEncodingContainer(Fields<Nested>(encoder: next()))
    }

    mutating func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer {
        Elements(encoder: next())
    }

    mutating func superEncoder() -> any Encoder { Form(encoder: encoder) }
}

/// A raw-value type or another single value.
private struct Single: SingleValueEncodingContainer {
    let encoder: BinaryEncoder
    var codingPath: [any CodingKey] { [] }

    func encodeNil() throws { throw unsupported(()) }
    func encode(_ value: Bool) { encoder.append(presence: value) }
    func encode(_ value: String) { encoder.append(value) }
    func encode(_ value: Double) throws { throw unsupported(value) }
    func encode(_ value: Float) throws { throw unsupported(value) }
    func encode(_ value: Int) { encoder.append(Int64(value)) }
    func encode(_ value: Int8) { encoder.append(value) }
    func encode(_ value: Int16) { encoder.append(value) }
    func encode(_ value: Int32) { encoder.append(value) }
    func encode(_ value: Int64) { encoder.append(value) }
    func encode(_ value: UInt) { encoder.append(UInt64(value)) }
    func encode(_ value: UInt8) { encoder.append(value) }
    func encode(_ value: UInt16) { encoder.append(value) }
    func encode(_ value: UInt32) { encoder.append(value) }
    func encode(_ value: UInt64) { encoder.append(value) }
    func encode<T: Encodable>(_ value: T) throws { try encoder.write(value) }
}

extension FlatMessage {
    /// Works only with ``BinaryEncoder``.
    package func encode(to encoder: any Encoder) throws {
        guard let encoder = (encoder as? Form)?.encoder else { throw FrameError.malformed }
        encoder.beginStruct()
        try write(fields: encoder)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Reads `Codable` values from the form that ``BinaryEncoder`` writes.
///
/// Every length is checked against the remaining bytes before anything is allocated, and ``finish()`` refuses leftover
/// bytes. It reads only the plain part of a frame; for a ``SecretField`` it learns the position, never the bytes.
package final class BinaryDecoder {
    let bytes: [UInt8]
    private(set) var position: Int
    private let secretCount: Int
    private var secretPosition = 0
    private let layout: StructLayout
    private let passesOver: Bool
    /// Where the current struct ends.
    private var end: Int
    private var isInStruct = false
    private var isInside = false

    /// - Parameters:
    ///   - bytes: a frame's plain part.
    ///   - position: where to begin in it.
    ///   - secretCount: the length of its secret part.
    ///   - passesOver: whether to skip fields that a later build added, if the layout has room for them.
    package init(
        _ bytes: [UInt8], from position: Int = 0, secretCount: Int, as layout: StructLayout = .fixed,
        passesOver: Bool = false
    ) {
        self.bytes = bytes
        self.position = position
        self.secretCount = secretCount
        self.layout = layout
        self.passesOver = passesOver && layout == .open
        end = bytes.count
    }

    /// Reads one value.
    ///
    /// - Throws: ``FrameError/malformed`` if the bytes are invalid, ``FrameError/unknownField``.
    package func decode<T: Decodable>(_ type: T.Type) throws(FrameError) -> T {
        do {
            return try read(type)
        } catch {
            throw error as? FrameError ?? .malformed
        }
    }

    /// Ends the message.
    ///
    /// - Throws: ``FrameError/malformed`` if plain or secret bytes are left over; ``FrameError/unknownField`` if the
    ///   layout has room for them.
    package func finish() throws(FrameError) {
        guard position == bytes.count else { throw layout == .open ? .unknownField : .malformed }
        guard passesOver || secretPosition == secretCount else { throw .malformed }
    }

    /// Reads a little-endian integer.
    package func readInteger<T: FixedWidthInteger>(_ type: T.Type) throws(FrameError) -> T {
        let (start, width) = (position, T.bitWidth / 8)
        guard end - start >= width else { throw .malformed }
        var value: T = 0
        for index in 0..<width {
            value |= T(truncatingIfNeeded: bytes[start + index]) << T(truncatingIfNeeded: 8 * index)
        }
        position += width
        return value
    }

    func readBool() throws(FrameError) -> Bool {
        switch try readInteger(UInt8.self) {
        case 0: false
        case 1: true
        default: throw .malformed
        }
    }

    func readBytes() throws(FrameError) -> ArraySlice<UInt8> {
        let count = Int(try readInteger(UInt32.self))
        guard end - position >= count else { throw .malformed }
        defer { position += count }
        return bytes[position..<(position + count)]
    }

    func readString() throws(FrameError) -> String {
        let bytes = try readBytes()
        // Validation copies byte by byte, and ASCII needs none.
        if bytes.allSatisfy({ $0 < 0x80 }) { return String(decoding: bytes, as: UTF8.self) }
        guard let text = String(validating: bytes, as: UTF8.self) else { throw .malformed }
        return text
    }

    /// The number of elements, each of which takes at least one byte.
    func readCount() throws(FrameError) -> Int {
        let count = Int(try readInteger(UInt32.self))
        guard count <= end - position else { throw .malformed }
        return count
    }

    func readSecretField() throws(FrameError) -> SecretField {
        let offset = Int(try readInteger(UInt32.self))
        let count = Int(try readInteger(UInt32.self))
        // The secret of a skipped field may lie between two fields.
        guard offset == secretPosition || passesOver && offset > secretPosition, offset + count <= secretCount else {
            throw .malformed
        }
        secretPosition = offset + count
        return SecretField(offset: offset, count: count)
    }

    fileprivate func read<T: Decodable>(_ type: T.Type) throws -> T {
        if type == SecretField.self, let field = try readSecretField() as? T { return field }
        if type == [UInt8].self, let raw = Array(try readBytes()) as? T { return raw }
        let outer = enterValue()
        let value = try T(from: Form(decoder: self))
        try leaveValue(outer)
        return value
    }

    /// Reads what ``decode(_:)`` would, without the types of `Codable`.
    func readFlat<Value: FlatMessage>() throws(FrameError) -> Value {
        let outer = enterValue()
        try beginStruct()
        let value = try Value(fields: self)
        try leaveValue(outer)
        return value
    }

    private func enterValue() -> (end: Int, isInStruct: Bool) { (end, exchange(&isInStruct, with: false)) }

    private func leaveValue(_ outer: (end: Int, isInStruct: Bool)) throws(FrameError) {
        if isInStruct { try endStruct() }
        (end, isInStruct) = outer
    }

    // MARK: Structs with room for more

    fileprivate func beginStruct() throws(FrameError) {
        guard layout == .open else { return }
        // The outermost struct ends with the message.
        if isInside {
            let count = Int(try readInteger(UInt32.self))
            guard count <= end - position else { throw .malformed }
            end = position + count
        }
        (isInStruct, isInside) = (true, true)
    }

    private func endStruct() throws(FrameError) {
        if passesOver { position = end }
        guard position == end else { throw .unknownField }
    }

    /// Whether an optional field has a value; absent ones at the end may be left out.
    func readPresence() throws(FrameError) -> Bool {
        if layout == .open, position == end { return false }
        return try readBool()
    }
}

/// The `Decoder` that reads everything from a ``BinaryDecoder``.
private struct Form: Decoder {
    let decoder: BinaryDecoder

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        try decoder.beginStruct()
        return KeyedDecodingContainer(Fields<Key>(decoder: decoder))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        try Elements(decoder: decoder)
    }

    func singleValueContainer() -> any SingleValueDecodingContainer {
        Single(decoder: decoder)
    }
}

/// A struct's fields, in the order of the calls.
private struct Fields<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let decoder: BinaryDecoder
    var codingPath: [any CodingKey] { [] }
    var allKeys: [Key] { [] }

    func contains(_ key: Key) -> Bool { true }
    func decodeNil(forKey key: Key) throws -> Bool { throw FrameError.malformed }
    func decode(_ type: Bool.Type, forKey key: Key) throws -> Bool { try decoder.readBool() }
    func decode(_ type: String.Type, forKey key: Key) throws -> String { try decoder.readString() }
    func decode(_ type: Double.Type, forKey key: Key) throws -> Double { throw FrameError.malformed }
    func decode(_ type: Float.Type, forKey key: Key) throws -> Float { throw FrameError.malformed }
    func decode(_ type: Int.Type, forKey key: Key) throws -> Int { Int(try decoder.readInteger(Int64.self)) }
    func decode(_ type: Int8.Type, forKey key: Key) throws -> Int8 { try decoder.readInteger(type) }
    func decode(_ type: Int16.Type, forKey key: Key) throws -> Int16 { try decoder.readInteger(type) }
    func decode(_ type: Int32.Type, forKey key: Key) throws -> Int32 { try decoder.readInteger(type) }
    func decode(_ type: Int64.Type, forKey key: Key) throws -> Int64 { try decoder.readInteger(type) }
    func decode(_ type: UInt.Type, forKey key: Key) throws -> UInt { UInt(try decoder.readInteger(UInt64.self)) }
    func decode(_ type: UInt8.Type, forKey key: Key) throws -> UInt8 { try decoder.readInteger(type) }
    func decode(_ type: UInt16.Type, forKey key: Key) throws -> UInt16 { try decoder.readInteger(type) }
    func decode(_ type: UInt32.Type, forKey key: Key) throws -> UInt32 { try decoder.readInteger(type) }
    func decode(_ type: UInt64.Type, forKey key: Key) throws -> UInt64 { try decoder.readInteger(type) }
    func decode<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T { try decoder.read(type) }

    func decodeIfPresent(_ type: Bool.Type, forKey key: Key) throws -> Bool? {
        try present { try decoder.readBool() }
    }
    func decodeIfPresent(_ type: String.Type, forKey key: Key) throws -> String? {
        try present { try decoder.readString() }
    }
    func decodeIfPresent(_ type: Double.Type, forKey key: Key) throws -> Double? { throw FrameError.malformed }
    func decodeIfPresent(_ type: Float.Type, forKey key: Key) throws -> Float? { throw FrameError.malformed }
    func decodeIfPresent(_ type: Int.Type, forKey key: Key) throws -> Int? {
        try present { Int(try decoder.readInteger(Int64.self)) }
    }
    func decodeIfPresent(_ type: Int8.Type, forKey key: Key) throws -> Int8? { try integer(type) }
    func decodeIfPresent(_ type: Int16.Type, forKey key: Key) throws -> Int16? { try integer(type) }
    func decodeIfPresent(_ type: Int32.Type, forKey key: Key) throws -> Int32? { try integer(type) }
    func decodeIfPresent(_ type: Int64.Type, forKey key: Key) throws -> Int64? { try integer(type) }
    func decodeIfPresent(_ type: UInt.Type, forKey key: Key) throws -> UInt? {
        try present { UInt(try decoder.readInteger(UInt64.self)) }
    }
    func decodeIfPresent(_ type: UInt8.Type, forKey key: Key) throws -> UInt8? { try integer(type) }
    func decodeIfPresent(_ type: UInt16.Type, forKey key: Key) throws -> UInt16? { try integer(type) }
    func decodeIfPresent(_ type: UInt32.Type, forKey key: Key) throws -> UInt32? { try integer(type) }
    func decodeIfPresent(_ type: UInt64.Type, forKey key: Key) throws -> UInt64? { try integer(type) }
    func decodeIfPresent<T: Decodable>(_ type: T.Type, forKey key: Key) throws -> T? {
        try present { try decoder.read(type) }
    }

    private func present<T>(_ read: () throws -> T) throws -> T? {
        try decoder.readPresence() ? try read() : nil
    }

    private func integer<T: FixedWidthInteger>(_ type: T.Type) throws -> T? {
        try present { try decoder.readInteger(type) }
    }

    func nestedContainer<Nested: CodingKey>(
        keyedBy type: Nested.Type,
        forKey key: Key
    ) -> KeyedDecodingContainer<Nested> {
        KeyedDecodingContainer(Fields<Nested>(decoder: decoder))
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try Elements(decoder: decoder)
    }

    func superDecoder() -> any Decoder { Form(decoder: decoder) }
    func superDecoder(forKey key: Key) -> any Decoder { Form(decoder: decoder) }
}

/// An array: its count, then its elements.
private struct Elements: UnkeyedDecodingContainer {
    let decoder: BinaryDecoder
    let count: Int?
    private(set) var currentIndex = 0
    var codingPath: [any CodingKey] { [] }

    init(decoder: BinaryDecoder) throws {
        self.decoder = decoder
        count = try decoder.readCount()
    }

    var isAtEnd: Bool { currentIndex == count }

    /// Counts one element and returns its reader.
    private mutating func next() throws(FrameError) -> BinaryDecoder {
        guard !isAtEnd else { throw .malformed }
        currentIndex += 1
        return decoder
    }

    mutating func decodeNil() throws -> Bool { throw FrameError.malformed }
    mutating func decode(_ type: Bool.Type) throws -> Bool { try next().readBool() }
    mutating func decode(_ type: String.Type) throws -> String { try next().readString() }
    mutating func decode(_ type: Double.Type) throws -> Double { throw FrameError.malformed }
    mutating func decode(_ type: Float.Type) throws -> Float { throw FrameError.malformed }
    mutating func decode(_ type: Int.Type) throws -> Int { Int(try next().readInteger(Int64.self)) }
    mutating func decode(_ type: Int8.Type) throws -> Int8 { try next().readInteger(type) }
    mutating func decode(_ type: Int16.Type) throws -> Int16 { try next().readInteger(type) }
    mutating func decode(_ type: Int32.Type) throws -> Int32 { try next().readInteger(type) }
    mutating func decode(_ type: Int64.Type) throws -> Int64 { try next().readInteger(type) }
    mutating func decode(_ type: UInt.Type) throws -> UInt { UInt(try next().readInteger(UInt64.self)) }
    mutating func decode(_ type: UInt8.Type) throws -> UInt8 { try next().readInteger(type) }
    mutating func decode(_ type: UInt16.Type) throws -> UInt16 { try next().readInteger(type) }
    mutating func decode(_ type: UInt32.Type) throws -> UInt32 { try next().readInteger(type) }
    mutating func decode(_ type: UInt64.Type) throws -> UInt64 { try next().readInteger(type) }
    mutating func decode<T: Decodable>(_ type: T.Type) throws -> T { try next().read(type) }

    mutating func nestedContainer<Nested: CodingKey>(
        keyedBy type: Nested.Type
    ) throws -> KeyedDecodingContainer<Nested> {
        KeyedDecodingContainer(Fields<Nested>(decoder: try next()))
    }

    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
        try Elements(decoder: next())
    }

    mutating func superDecoder() -> any Decoder { Form(decoder: decoder) }
}

/// A raw-value type or another single value.
private struct Single: SingleValueDecodingContainer {
    let decoder: BinaryDecoder
    var codingPath: [any CodingKey] { [] }

    func decodeNil() -> Bool { false }
    func decode(_ type: Bool.Type) throws -> Bool { try decoder.readBool() }
    func decode(_ type: String.Type) throws -> String { try decoder.readString() }
    func decode(_ type: Double.Type) throws -> Double { throw FrameError.malformed }
    func decode(_ type: Float.Type) throws -> Float { throw FrameError.malformed }
    func decode(_ type: Int.Type) throws -> Int { Int(try decoder.readInteger(Int64.self)) }
    func decode(_ type: Int8.Type) throws -> Int8 { try decoder.readInteger(type) }
    func decode(_ type: Int16.Type) throws -> Int16 { try decoder.readInteger(type) }
    func decode(_ type: Int32.Type) throws -> Int32 { try decoder.readInteger(type) }
    func decode(_ type: Int64.Type) throws -> Int64 { try decoder.readInteger(type) }
    func decode(_ type: UInt.Type) throws -> UInt { UInt(try decoder.readInteger(UInt64.self)) }
    func decode(_ type: UInt8.Type) throws -> UInt8 { try decoder.readInteger(type) }
    func decode(_ type: UInt16.Type) throws -> UInt16 { try decoder.readInteger(type) }
    func decode(_ type: UInt32.Type) throws -> UInt32 { try decoder.readInteger(type) }
    func decode(_ type: UInt64.Type) throws -> UInt64 { try decoder.readInteger(type) }
    func decode<T: Decodable>(_ type: T.Type) throws -> T { try decoder.read(type) }
}

extension FlatMessage {
    /// Works only with ``BinaryDecoder``.
    package init(from decoder: any Decoder) throws {
        guard let decoder = (decoder as? Form)?.decoder else { throw FrameError.malformed }
        try decoder.beginStruct()
        try self.init(fields: decoder)
    }
}

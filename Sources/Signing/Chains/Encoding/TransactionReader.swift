// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import TextFormats

/// Reads the bytes of a transaction. It accepts each number only in its shortest form, so that no transaction has two
/// encodings, and it allocates only for bytes that are there.
struct TransactionReader {
    private(set) var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) {
        rest = bytes[...]
    }

    /// Reads one thing, which must use all bytes.
    static func whole<Value>(_ bytes: [UInt8], _ read: (inout TransactionReader) throws -> Value) throws -> Value {
        var reader = TransactionReader(bytes)
        let value = try read(&reader)
        try reader.requireEnd()
        return value
    }

    func requireEnd() throws {
        guard rest.isEmpty else { throw RequestError(.trailingBytes, "transaction", "has unexpected trailing bytes") }
    }

    mutating func take(_ count: Int) throws -> [UInt8] {
        guard count <= rest.count else { throw RequestError.malformed("is truncated") }
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    mutating func byte() throws -> UInt8 {
        guard let byte = rest.popFirst() else { throw RequestError.malformed("is truncated") }
        return byte
    }

    /// A little-endian number.
    mutating func number<Number: FixedWidthInteger & UnsignedInteger>(_: Number.Type = Number.self) throws -> Number {
        try take(Number.bitWidth / 8).reversed().reduce(0) { $0 << 8 | Number($1) }
    }

    /// A big-endian number.
    mutating func bigEndian<Number: FixedWidthInteger & UnsignedInteger>(_: Number.Type = Number.self) throws -> Number
    {
        try number(Number.self).byteSwapped
    }

    /// A number with seven bits in each byte, the lowest first (LEB128).
    mutating func varint() throws -> UInt64 {
        let (number, isShortest) = try anyVarint()
        guard isShortest else { throw RequestError.notShortest }
        return number
    }

    /// The same, for a caller that refuses a longer form itself.
    mutating func anyVarint() throws -> (number: UInt64, isShortest: Bool) {
        var number: UInt64 = 0
        for shift in stride(from: 0, to: 64, by: 7) {
            let byte = try byte()
            guard shift < 63 || byte <= 1 else { break }
            number |= UInt64(byte & 0x7F) << shift
            if byte < 0x80 { return (number, byte != 0 || shift == 0) }
        }
        throw RequestError.malformed("contains a number that doesn't fit in 64 bits")
    }

    /// Bytes after their length as a ``varint()``.
    mutating func counted() throws -> [UInt8] { try take(Int(clamping: varint())) }

    /// Reads one part, whose name a refusal then tells.
    mutating func part<Value>(_ name: String, _ read: (inout TransactionReader) throws -> Value) throws -> Value {
        do {
            return try read(&self)
        } catch let error as RequestError {
            throw RequestError(
                error.reason, field: error.field, message: "\(error.message) The error is in \(name).", hint: error.hint
            )
        }
    }

    /// Reads one thing, and gives its bytes too.
    mutating func recording<Value>(_ read: (inout TransactionReader) throws -> Value) throws -> (Value, [UInt8]) {
        let before = rest
        let value = try read(&self)
        return (value, Array(before.prefix(before.count - rest.count)))
    }

    /// Elements of at least one byte each.
    mutating func list<Element>(_ count: Int, _ read: (inout TransactionReader) throws -> Element) throws -> [Element] {
        var elements: [Element] = []
        for _ in 0..<count { elements.append(try read(&self)) }
        return elements
    }
}

extension [UInt8] {
    /// Seven bits in each byte, the lowest first (LEB128).
    package static func varint(_ number: UInt64) -> [UInt8] {
        number < 0x80 ? [UInt8(number)] : [UInt8(number & 0x7F) | 0x80] + varint(number >> 7)
    }

    /// The bytes after their length as a varint.
    package var counted: [UInt8] { Self.varint(UInt64(count)) + self }
}

extension RequestError {
    /// A transaction that cannot be read, or that no network would accept.
    static func malformed(_ flaw: String, hint: String? = nil) -> RequestError {
        RequestError(.badTransaction, "transaction", flaw, hint: hint)
    }

    static var notShortest: RequestError {
        malformed("contains a number or length that isn't in its shortest encoding")
    }

    /// A choice in the format that the reader does not know, and so cannot find the end of.
    static func unknown(_ what: String, _ number: some BinaryInteger) -> RequestError {
        malformed("has an unknown \(what) (number \(number))")
    }

    /// The flag before an optional value says neither "absent" nor "present".
    static func badPresenceFlag(_ flag: some BinaryInteger) -> RequestError {
        malformed(
            "has an optional value whose presence flag is \(flag) instead of 0 or 1",
            hint: "encode the transaction again with the network's SDK")
    }

    static func alreadySigned(_ field: String = "transaction") -> RequestError {
        RequestError(.alreadySigned, field, "is already signed", hint: "send the unsigned transaction")
    }
}

extension JSONNode {
    /// The characters of a string without its white space, which files and shells add to hexadecimal digits and base64.
    func characters() throws(RequestError) -> [UInt8] { try utf8().filter { !SavedText.isWhiteSpace($0) } }

    /// The bytes of a transaction in hexadecimal digits.
    func hexTransaction() throws(RequestError) -> [UInt8] {
        let text = try characters()
        guard let bytes = Hex.decode(text.span) else { throw refusal(.badEncoding, "must be a hex string") }
        return bytes
    }

    /// The bytes of a transaction in base64.
    func base64Transaction() throws(RequestError) -> [UInt8] {
        let text = try characters()
        guard let bytes = Base64.decode(text.span) else { throw refusal(.badEncoding, "must be base64") }
        return bytes
    }
}

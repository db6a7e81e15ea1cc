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
        guard reader.rest.isEmpty else { throw RequestError(.trailingBytes, "transaction", "has bytes after its end") }
        return value
    }

    mutating func take(_ count: Int) throws -> [UInt8] {
        guard count <= rest.count else { throw RequestError.malformed("ends too early") }
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    mutating func byte() throws -> UInt8 {
        guard let byte = rest.popFirst() else { throw RequestError.malformed("ends too early") }
        return byte
    }

    /// A little-endian number.
    mutating func number<Number: FixedWidthInteger & UnsignedInteger>(_: Number.Type = Number.self) throws -> Number {
        try take(Number.bitWidth / 8).reversed().reduce(0) { $0 << 8 | Number($1) }
    }

    /// Elements of at least one byte each.
    mutating func list<Element>(_ count: Int, _ read: (inout TransactionReader) throws -> Element) throws -> [Element] {
        var elements: [Element] = []
        for _ in 0..<count { elements.append(try read(&self)) }
        return elements
    }
}

extension RequestError {
    /// A transaction that cannot be read, or that no network would accept.
    static func malformed(_ flaw: String, hint: String? = nil) -> RequestError {
        RequestError(.badTransaction, "transaction", flaw, hint: hint)
    }

    static var notShortest: RequestError { malformed("has a number or a length that is not in its shortest form") }

    static func alreadySigned(_ field: String = "transaction") -> RequestError {
        RequestError(.alreadySigned, field, "has a signature", hint: "send the unsigned transaction")
    }
}

extension JSONNode {
    /// The characters of a string without its white space, which files and shells add to hexadecimal digits and base64.
    func characters() throws(RequestError) -> [UInt8] { try utf8().filter { !SavedText.isWhiteSpace($0) } }
}

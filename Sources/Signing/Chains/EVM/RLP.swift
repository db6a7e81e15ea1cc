// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Protocol

// Ethereum's encoding of bytes and lists. The reader builds no tree: the caller says what must come next, so no input
// can make it recurse.

extension TransactionReader {
    mutating func rlpBytes() throws -> [UInt8] {
        let first = try byte()
        guard first < 0xC0 else { throw RequestError.malformed("has an RLP list where a value is expected") }
        guard first >= 0x80 else { return [first] }
        let bytes = try take(rlpLength(first - 0x80))
        guard bytes.count != 1 || bytes[0] >= 0x80 else { throw RequestError.notShortest }
        return bytes
    }

    mutating func rlpAmount(_ name: String, bits: Int = 256) throws -> Amount {
        let bytes = try rlpBytes()
        guard bytes.first != 0 else { throw RequestError.notShortest }
        guard 8 * bytes.count <= bits else {
            throw RequestError(.outOfRange, "transaction.\(name)", "must fit in \(bits) bits")
        }
        return Amount(bytes: bytes)
    }

    /// Reads a list, all of which `read` must use.
    mutating func rlpList<Value>(_ read: (inout TransactionReader) throws -> Value) throws -> Value {
        let first = try byte()
        guard first >= 0xC0 else { throw RequestError.malformed("has an RLP value where a list is expected") }
        return try Self.whole(take(rlpLength(first - 0xC0)), read)
    }

    /// Reads a list whose elements have the same form.
    mutating func rlpElements<Element>(_ read: (inout TransactionReader) throws -> Element) throws -> [Element] {
        try rlpList { list in
            var elements: [Element] = []
            while !list.rest.isEmpty { elements.append(try read(&list)) }
            return elements
        }
    }

    private mutating func rlpLength(_ mark: UInt8) throws -> Int {
        guard mark > 55 else { return Int(mark) }
        let bytes = try take(Int(mark) - 55)
        let length = Int(clamping: Amount(bytes: bytes).low)
        guard bytes.first != 0, length > 55 else { throw RequestError.notShortest }
        return length
    }
}

extension [UInt8] {
    /// Appends bytes as one value.
    package mutating func append(rlp bytes: [UInt8]) {
        if bytes.count != 1 || bytes[0] >= 0x80 { append(length: bytes.count, after: 0x80) }
        self += bytes
    }

    /// - Parameter elements: already encoded.
    package mutating func append(rlpList elements: [UInt8]) {
        reserveCapacity(Swift.max(capacity, 9 + elements.count))
        append(length: elements.count, after: 0xC0)
        self += elements
    }

    private mutating func append(length: Int, after mark: UInt8) {
        guard length > 55 else { return append(mark + UInt8(length)) }
        let bytes = Amount(UInt64(length)).bytes
        append(mark + 55 + UInt8(bytes.count))
        self += bytes
    }
}

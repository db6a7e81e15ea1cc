// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The bytes are not the expected CBOR.
package enum CBORError: Error, Equatable, Sendable {
    /// A value has the wrong type or length, is truncated or not in canonical form, or extra bytes follow.
    case malformed
}

/// Reads CBOR (RFC 8949) value by value.
///
/// It is strict: lengths and integers must have their shortest form, strings come in one piece, text is UTF-8, and only
/// a map may have an indefinite length, if the caller allows it. It never reserves memory based on a number from the
/// input. The caller must check for duplicate keys.
package struct CBORReader: Sendable {
    private let source: [UInt8]
    private var position = 0

    /// Starts at the first byte.
    package init(_ bytes: [UInt8]) {
        source = bytes
    }

    /// The number of unread bytes.
    package var remaining: Int { source.count - position }

    /// Ends reading.
    ///
    /// - Throws: `malformed` if bytes are left.
    package func finish() throws(CBORError) {
        guard remaining == 0 else { throw .malformed }
    }
}

// MARK: Single values

extension CBORReader {
    /// A non-negative integer.
    package mutating func unsigned() throws(CBORError) -> UInt64 {
        try argument(of: .unsigned)
    }

    /// A byte string.
    ///
    /// - Parameter counts: the allowed number of bytes.
    package mutating func bytes(_ counts: ClosedRange<Int> = 0...Int.max) throws(CBORError) -> [UInt8] {
        Array(try string(.bytes, counts))
    }

    /// A text string.
    ///
    /// - Parameter counts: the allowed number of bytes in UTF-8.
    package mutating func text(_ counts: ClosedRange<Int> = 0...Int.max) throws(CBORError) -> String {
        guard let text = String(validating: try string(.text, counts), as: UTF8.self) else { throw .malformed }
        return text
    }

    /// `true` or `false`.
    package mutating func bool() throws(CBORError) -> Bool {
        if take(CBORSimple.true) { return true }
        guard take(CBORSimple.false) else { throw .malformed }
        return false
    }

    /// Reads `null` if it comes next; otherwise reads nothing and returns false.
    package mutating func takeNull() -> Bool {
        take(CBORSimple.null)
    }

    /// Reads this tag if it comes next; otherwise reads nothing and returns false.
    package mutating func takeTag(_ number: UInt64) -> Bool {
        var ahead = self
        guard let tag = try? ahead.argument(of: .tag), tag == number else { return false }
        self = ahead
        return true
    }

    private mutating func string(
        _ kind: CBORKind, _ counts: ClosedRange<Int>
    ) throws(CBORError) -> ArraySlice<UInt8> {
        guard let count = Int(exactly: try argument(of: kind)), count <= remaining, counts.contains(count) else {
            throw .malformed
        }
        defer { position += count }
        return source[position..<position + count]
    }
}

// MARK: Arrays and maps

extension CBORReader {
    /// The unread elements of an array or entries of a map.
    package struct Items: Sendable {
        /// `nil` for an indefinite length, which ends with a marker byte.
        fileprivate var left: Int?
    }

    /// The start of an array; `next(of:)` says whether another element follows.
    ///
    /// - Parameter counts: the allowed number of elements.
    package mutating func array(_ counts: ClosedRange<Int> = 0...Int.max) throws(CBORError) -> Items {
        Items(left: try count(of: .array, counts, eachAtLeast: 1))
    }

    /// The start of a map; `next(of:)` says whether another key and value follow.
    ///
    /// - Parameters:
    ///   - counts: the allowed number of entries; not checked for an indefinite length.
    ///   - mayBeIndefinite: whether the map may have an indefinite length.
    package mutating func map(
        _ counts: ClosedRange<Int> = 0...Int.max, mayBeIndefinite: Bool = false
    ) throws(CBORError) -> Items {
        if mayBeIndefinite, take(CBORSimple.indefiniteMap) { return Items(left: nil) }
        return Items(left: try count(of: .map, counts, eachAtLeast: 2))
    }

    /// Whether an element or entry is left, which must be read before the next call.
    package mutating func next(of items: inout Items) throws(CBORError) -> Bool {
        guard let left = items.left else {
            guard remaining > 0 else { throw .malformed }
            guard take(CBORSimple.end) else { return true }
            items.left = 0
            return false
        }
        guard left > 0 else { return false }
        items.left = left - 1
        return true
    }

    /// - Parameter bytes: the smallest size of an item. A count that the remaining bytes cannot hold is refused at
    ///   once.
    private mutating func count(
        of kind: CBORKind, _ counts: ClosedRange<Int>, eachAtLeast bytes: Int
    ) throws(CBORError) -> Int {
        guard let count = Int(exactly: try argument(of: kind)), count <= remaining / bytes, counts.contains(count)
        else {
            throw .malformed
        }
        return count
    }
}

// MARK: Values that are passed over

extension CBORReader {
    /// Skips one value of any type, with everything in it.
    ///
    /// - Parameter depth: the maximum nesting of values.
    package mutating func skip(depth: Int = 16) throws(CBORError) {
        guard depth > 0, remaining > 0, let kind = CBORKind(rawValue: source[position] >> 5) else { throw .malformed }
        switch kind {
        case .unsigned, .negative: _ = try argument(of: kind)
        case .bytes: _ = try bytes()
        case .text: _ = try text()
        case .tag:
            _ = try argument(of: kind)
            try skip(depth: depth - 1)
        case .array:
            var elements = try array()
            while try next(of: &elements) { try skip(depth: depth - 1) }
        case .map:
            var entries = try map(mayBeIndefinite: true)
            while try next(of: &entries) {
                try skip(depth: depth - 1)
                try skip(depth: depth - 1)
            }
        case .simple:
            // After the first byte: nothing, a simple value, or a floating-point number.
            let counts: [UInt8: Int] = [24: 1, 25: 2, 26: 4, 27: 8]
            let short = source[position] & 31
            guard let count = short < 24 ? 0 : counts[short], count < remaining else { throw .malformed }
            position += 1 + count
        }
    }
}

// MARK: What begins a value

extension CBORReader {
    /// The number in a value's head: an integer itself, a tag's number, a length or a count.
    private mutating func argument(of kind: CBORKind) throws(CBORError) -> UInt64 {
        guard remaining > 0, source[position] >> 5 == kind.rawValue else { throw .malformed }
        let short = source[position] & 31
        position += 1
        switch short {
        case 0..<24: return UInt64(short)
        case 24: return try integer(bytes: 1, notBelow: 24)
        case 25: return try integer(bytes: 2, notBelow: 1 << 8)
        case 26: return try integer(bytes: 4, notBelow: 1 << 16)
        case 27: return try integer(bytes: 8, notBelow: 1 << 32)
        default: throw .malformed
        }
    }

    private mutating func integer(bytes count: Int, notBelow least: UInt64) throws(CBORError) -> UInt64 {
        guard count <= remaining else { throw .malformed }
        let value = source[position..<position + count].reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
        guard value >= least else { throw .malformed }
        position += count
        return value
    }

    private mutating func take(_ byte: UInt8) -> Bool {
        guard remaining > 0, source[position] == byte else { return false }
        position += 1
        return true
    }
}

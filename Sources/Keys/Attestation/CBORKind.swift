// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The types of CBOR values (RFC 8949, section 3.1), encoded in the upper three bits of a value's first byte.
enum CBORKind: UInt8, Sendable {
    case unsigned = 0
    case negative = 1
    case bytes = 2
    case text = 3
    case array = 4
    case map = 5
    case tag = 6
    /// `true`, `null`, floating-point numbers and the like.
    case simple = 7
}

/// Values and markers of a single byte (RFC 8949, sections 3.2 and 3.3).
enum CBORSimple {
    static let `false`: UInt8 = 0xF4
    static let `true`: UInt8 = 0xF5
    static let null: UInt8 = 0xF6
    /// Starts a map of indefinite length.
    static let indefiniteMap: UInt8 = 0xBF
    /// Ends an item of indefinite length.
    static let end: UInt8 = 0xFF
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Reads bytes from front to back. If too few bytes are left, a read returns nil and consumes nothing.
struct ByteCursor {
    private(set) var rest: ArraySlice<UInt8>

    init(_ bytes: ArraySlice<UInt8>) {
        rest = bytes
    }

    mutating func take(_ count: Int) -> ArraySlice<UInt8>? {
        guard count >= 0, count <= rest.count else { return nil }
        let taken = rest.prefix(count)
        rest = rest.dropFirst(count)
        return taken
    }

    /// Reads a number in network byte order.
    mutating func bigEndian<T: FixedWidthInteger>(_: T.Type = T.self) -> T? {
        take(T.bitWidth / 8)?.reduce(0) { $0 << 8 | T(truncatingIfNeeded: $1) }
    }

    /// Reads a number in this machine's byte order.
    mutating func native<T: FixedWidthInteger>(_: T.Type = T.self) -> T? {
        guard let value = bigEndian(T.self) else { return nil }
        return T(bigEndian: value)
    }
}

extension Array<UInt8> {
    /// Appends a number in network byte order.
    mutating func append(bigEndian value: some FixedWidthInteger) {
        for shift in stride(from: value.bitWidth - 8, through: 0, by: -8) {
            append(UInt8(truncatingIfNeeded: value >> shift))
        }
    }

    /// Appends a number in this machine's byte order.
    mutating func append(native value: some FixedWidthInteger) {
        append(bigEndian: value.bigEndian)
    }
}

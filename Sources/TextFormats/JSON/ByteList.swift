// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Bytes as a JSON list of integers. Documents and ceremonies have thousands of them.
package enum ByteList {
    /// The digits of each byte and a comma, little-endian.
    private static let texts = InlineArray<256, UInt32> { "\($0),".utf8.reversed().reduce(0) { $0 << 8 | UInt32($1) } }

    /// The room that ``append(_:to:)`` needs for this many bytes.
    package static func longestText(for count: Int) -> Int { 4 * count + 2 }

    /// Appends a list.
    package static func append(_ bytes: [UInt8], to output: inout OutputRawSpan) {
        output.append(literal: "[")
        for byte in bytes {
            // Without a branch on the number of digits, which no processor can predict.
            let text = texts[Int(byte)]
            output.append(integer: text)
            output.removeLast(text.leadingZeroBitCount / 8)
        }
        if !bytes.isEmpty { output.removeLast(1) }
        output.append(literal: "]")
    }

    /// Reads a list that the scanner has accepted.
    ///
    /// - Returns: nil unless it has 1 to `limit` bytes, all in plain digits.
    package static func plain(_ list: Span<UInt8>, atMost limit: Int) -> [UInt8]? {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(min(limit, list.count / 2))
        var (value, hasDigits) = (0, false)
        for index in 1..<list.count {
            let character = list[index]
            if character &- 0x30 < 10 {
                (value, hasDigits) = (min(256, 10 * value + Int(character - 0x30)), true)
            } else if character == UInt8(ascii: ",") || character == UInt8(ascii: "]") {
                guard hasDigits, value < 256, bytes.count < limit else { return nil }
                bytes.append(UInt8(value))
                value = 0
            } else if character > 0x20 {
                return nil
            }
        }
        return bytes
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Bytes as a JSON list of integers. Documents and ceremonies have thousands of them.
package enum ByteList {
    /// The digits of each byte and a comma, little-endian.
    private static let texts = InlineArray<256, UInt32> { "\($0),".utf8.reversed().reduce(0) { $0 << 8 | UInt32($1) } }

    /// What each character does to the number that is being read: `factor * number + summand`. A factor of 0 ends the
    /// number, and characters that do not belong make it too large.
    private static let effects = (0...UInt8.max).map { character -> (factor: UInt16, summand: UInt16) in
        switch character {
        case 0x30...0x39: (10, UInt16(character - 0x30))
        case UInt8(ascii: ","), UInt8(ascii: "]"): (0, 0)
        case ...0x20: (1, 0)
        default: (1, 256)
        }
    }

    /// The room that ``append(_:to:)`` needs for this many bytes.
    package static func longestText(for count: Int) -> Int { 4 * count + 2 }

    /// Appends a list.
    package static func append(_ bytes: [UInt8], to output: inout OutputRawSpan) {
        output.append(literal: "[")
        precondition(output.freeCapacity >= 4 * bytes.count, "a list that does not fit")
        // No byte takes more than the four places that were checked for it.
        unsafe output.withUnsafeMutableBytes { room, count in
            var end = count
            for byte in bytes {
                // Without a branch on the number of digits, which no processor can predict.
                let text = texts[Int(byte)]
                unsafe room.storeBytes(of: text.littleEndian, toByteOffset: end, as: UInt32.self)
                end &+= 4 &- text.leadingZeroBitCount / 8
            }
            count = end
        }
        if !bytes.isEmpty { output.removeLast(1) }
        output.append(literal: "]")
    }

    /// Reads a list that the scanner has accepted.
    ///
    /// - Returns: nil unless it has 1 to `limit` bytes, all in plain digits.
    package static func plain(_ list: Span<UInt8>, atMost limit: Int) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: min(limit, list.count / 2) + 1)
        var output = bytes.mutableSpan
        var (count, number, numbers, factors): (Int, UInt32, UInt32, UInt16) = (0, 0, 0, 0)
        let effects = effects
        // Without a branch on the characters, as in `append`. Plurals collect the bits of all values.
        for index in 1..<list.count {
            guard count < output.count else { return nil }
            let (factor, summand) = effects[Int(list[index])]
            output[count] = UInt8(truncatingIfNeeded: number)
            count &+= factor == 0 ? 1 : 0
            number = UInt32(factor) &* number &+ UInt32(summand)
            (numbers, factors) = (numbers | number, factors | factor)
        }
        guard numbers < 256, factors >= 10, count <= limit else { return nil }
        bytes.removeLast(bytes.count - count)
        return bytes
    }

    /// Passes over elements of plain digits that a comma and at most one space follow, eight characters at a time.
    ///
    /// - Parameter start: where an element begins.
    /// - Returns: the position after the last comma, and the number of commas.
    static func skipElements(of text: Span<UInt8>, from start: Int) -> (end: Int, count: Int) {
        // A set of characters is a word with the top bit of each member's byte.
        let (ones, all): (UInt64, UInt64) = (0x0101_0101_0101_0101, 0x8080_8080_8080_8080)
        var (end, count) = (start, 0)
        var last: (digits: UInt64, commas: UInt64, firstZeros: UInt64) = (0, 0, 0)
        while end + 8 <= text.count {
            // The offset is checked, and any bytes are a valid word.
            let word = unsafe text.bytes.unsafeLoadUnaligned(fromByteOffset: end, as: UInt64.self).littleEndian
            func characters(_ range: ClosedRange<UInt64>) -> UInt64 {
                (word &+ ones &* (0x80 - range.lowerBound)) & ~(word &+ ones &* (0x7F - range.upperBound)) & all
            }
            func after(_ set: UInt64, _ last: UInt64) -> UInt64 { set << 8 | last >> 56 }
            let (digits, commas) = (characters(0x30...0x39), characters(0x2C...0x2C))
            let firstZeros = characters(0x30...0x30) & ~after(digits, last.digits)
            let allowed =
                digits & ~after(firstZeros, last.firstZeros) | commas & after(digits, last.digits)
                | characters(0x20...0x20) & after(commas, last.commas)
            guard allowed & ~word == all else { break }
            (end, count, last) = (end + 8, count + commas.nonzeroBitCount, (digits, commas, firstZeros))
        }
        while end > start, text[end - 1] != UInt8(ascii: ",") { end -= 1 }
        return (end, count)
    }
}

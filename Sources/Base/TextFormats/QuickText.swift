// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Text on the way of every request is written into room that was reserved once. Appending to an array or a buffer
// checks its owner and its capacity for each piece, which takes longer than copying a short one.

extension OutputRawSpan {
    /// Appends bytes, which must fit.
    @inlinable package mutating func append(bytes: borrowing Span<UInt8>) {
        unsafe bytes.withUnsafeBytes { unsafe append(buffer: $0) }
    }

    /// Appends the UTF-8 of a text, which must fit.
    @inlinable package mutating func append(text: String) {
        var text = text
        text.withUTF8 { unsafe append(buffer: UnsafeRawBufferPointer($0)) }
    }

    /// Appends a literal, which must fit.
    @inlinable @inline(__always) package mutating func append(literal: StaticString) {
        unsafe append(buffer: UnsafeRawBufferPointer(start: literal.utf8Start, count: literal.utf8CodeUnitCount))
    }

    /// Appends the bytes of an integer, little-endian, which must fit.
    @inlinable @inline(__always) package mutating func append(integer: some FixedWidthInteger) {
        unsafe withUnsafeBytes(of: integer.littleEndian) { unsafe append(buffer: $0) }
    }

    /// Appends up to 20 decimal digits, which must fit.
    @inlinable package mutating func append(digitsOf number: UInt64) {
        if number >= 10 { append(digitsOf: number / 10) }
        append(UInt8(ascii: "0") + UInt8(number % 10))
    }

    @inlinable @inline(__always) mutating func append(buffer: UnsafeRawBufferPointer) {
        precondition(buffer.count <= freeCapacity, "a text that does not fit")
        unsafe withUnsafeMutableBytes { target, count in
            unsafe UnsafeMutableRawBufferPointer(rebasing: target[count...]).copyMemory(from: buffer)
            count += buffer.count
        }
    }
}

extension [UInt8] {
    /// Appends several pieces, with this many bytes at most.
    @inlinable @inline(__always) package mutating func append(atMost count: Int, _ write: (inout OutputRawSpan) -> Void)
    {
        append(addingCapacity: count) { span in
            // The room belongs to the array, which learns how much of it is written.
            unsafe span.withUnsafeMutableBufferPointer { room, written in
                var output = unsafe OutputRawSpan(
                    buffer: UnsafeMutableRawBufferPointer(room), initializedCount: written)
                write(&output)
                written = output.byteCount
            }
        }
    }
}

extension String {
    /// The digits of a number, several times faster than the standard library's generic code.
    ///
    /// - Parameter radix: 2 to 36.
    @inlinable package init(digitsOf number: UInt64, radix: UInt64 = 10) {
        var (count, rest) = (1, number)
        while rest >= radix { (count, rest) = (count + 1, rest / radix) }
        // Exactly as many bytes are written as were asked for.
        unsafe self.init(unsafeUninitializedCapacity: count) { text in
            rest = number
            for place in (0..<count).reversed() {
                let digit = UInt8(rest % radix)
                unsafe text[place] = digit < 10 ? UInt8(ascii: "0") + digit : UInt8(ascii: "a") + digit - 10
                rest /= radix
            }
            return count
        }
    }
}

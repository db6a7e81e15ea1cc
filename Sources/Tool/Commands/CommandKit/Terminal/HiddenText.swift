// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SecretMemory
import Session

/// Text typed without echo, with a few editing keys.
///
/// Backspace deletes one code point, and Ctrl-U deletes everything. Ctrl-C, and Ctrl-D on empty input, cancel.
struct HiddenText: ~Copyable {
    /// The UTF-8 text typed so far, then zeros.
    private var memory: SecretBytes
    private var count = 0
    private var isAfterReturn = false
    private let limit: Int

    /// - Parameter limit: The most bytes to accept.
    init(limit: Int) throws(SecretInputError) {
        memory = try SecretBytes(lockedFor: limit)
        self.limit = limit
    }

    /// Takes the next byte from the terminal.
    ///
    /// - Parameter isWhole: Whether the lines so far are the complete text.
    /// - Returns: Whether the text is complete.
    mutating func take(
        _ byte: UInt8, isWhole: (borrowing Span<UInt8>) -> Bool = { _ in true }
    ) throws(SecretInputError) -> Bool {
        let isSecondOfLineEnd = isAfterReturn && byte == UInt8(ascii: "\n")
        isAfterReturn = byte == UInt8(ascii: "\r")
        if isSecondOfLineEnd { return false }
        switch byte {
        case UInt8(ascii: "\n"), UInt8(ascii: "\r"):
            let end = count
            if memory.withBytes({ isWhole($0.extracting(0..<end)) }) { return true }
            try append(UInt8(ascii: "\n"))
        case 0x03: // Ctrl-C
            throw .cancelled
        case 0x04: // Ctrl-D
            if count == 0 { throw .cancelled }
            return true
        case 0x08, 0x7F: // Backspace; terminals send one or the other
            deleteCodePoint()
        case 0x15: // Ctrl-U
            while count > 0 { _ = deleteByte() }
        case UInt8(ascii: "\t"), 0x20...:
            try append(byte)
        default:
            throw .controlKey
        }
        return false
    }

    /// What was typed.
    consuming func finished() -> SecretBytes {
        memory.truncate(to: count)
        return memory
    }

    private mutating func append(_ byte: UInt8) throws(SecretInputError) {
        guard count < limit else { throw .tooLarge }
        let place = count
        memory.withMutableBytes { $0[place] = byte }
        count += 1
    }

    private mutating func deleteCodePoint() {
        // UTF-8: continuation bytes are 10xxxxxx.
        while count > 0, deleteByte() & 0b1100_0000 == 0b1000_0000 {}
    }

    private mutating func deleteByte() -> UInt8 {
        count -= 1
        let place = count
        return memory.withMutableBytes { bytes in
            let byte = bytes[place]
            bytes[place] = 0
            return byte
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The words of a request's head, compared without making a `String`. Each buffer is valid during its closure.
extension Span<UInt8> {
    var text: String { unsafe withUnsafeBufferPointer { unsafe String(decoding: $0, as: UTF8.self) } }

    /// Compares with a word in lower case, ignoring the case of ASCII letters.
    @inline(__always) func `is`(_ word: StaticString) -> Bool { count == word.utf8CodeUnitCount && begins(with: word) }

    /// The same for the first bytes.
    func begins(with word: StaticString) -> Bool {
        has(word, at: 0) { $0 == $1 || $0 &- 0x41 < 26 && $0 | 0x20 == $1 }
    }

    @inline(__always) func has(_ word: StaticString, at offset: Int, by matches: (UInt8, UInt8) -> Bool) -> Bool {
        guard word.utf8CodeUnitCount <= count - offset else { return false }
        return word.withUTF8Buffer { word in
            (0..<word.count).allSatisfy { unsafe matches(self[offset + $0], word[$0]) }
        }
    }
}

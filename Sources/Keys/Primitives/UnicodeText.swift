// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CUTF8Proc

/// Reads and normalises UTF-8 without a `String`, because the text is secret.
package enum UnicodeText {
    /// One code point of UTF-8 text.
    package struct CodePoint {
        /// The number of the code point.
        package let value: UInt32
        /// 1 to 4.
        package let byteCount: Int

        /// Creates a code point.
        package init(value: UInt32, byteCount: Int) {
            self.value = value
            self.byteCount = byteCount
        }

        /// The `White_Space` property (Unicode, PropList).
        package var isWhiteSpace: Bool {
            switch value {
            case 0x09...0x0D, 0x20, 0x85, 0xA0, 0x1680, 0x2000...0x200A, 0x2028, 0x2029, 0x202F, 0x205F, 0x3000: true
            default: false
            }
        }
    }

    /// The code point that begins at `offset`; `nil` if the bytes are not UTF-8.
    package static func codePoint(in text: borrowing Span<UInt8>, at offset: Int) -> CodePoint? {
        if text[offset] < 0x80 { return CodePoint(value: UInt32(text[offset]), byteCount: 1) }
        return unsafe text.withUnsafeBufferPointer { bytes in
            guard let base = bytes.baseAddress else { return nil }
            var value: utf8proc_int32_t = 0
            let count = unsafe utf8proc_iterate(base + offset, bytes.count - offset, &value)
            guard count > 0 else { return nil }
            return CodePoint(value: UInt32(bitPattern: value), byteCount: count)
        }
    }

    /// Whether all of `text` is valid UTF-8.
    package static func isValid(_ text: borrowing Span<UInt8>) -> Bool {
        var offset = 0
        while offset < text.count {
            guard let point = codePoint(in: text, at: offset) else { return false }
            offset += point.byteCount
        }
        return true
    }

    /// Bytes of scratch memory for normalising `count` bytes. A code point of n bytes decomposes into at most 6 n
    /// (U+FDFA: 3 bytes, 18 code points), each four bytes wide during sorting, followed by one NUL.
    package static func scratchBytes(for count: Int) -> Int {
        count * 6 * 4 + 4
    }

    /// A normalisation form (Unicode Standard Annex 15).
    package enum Form: Sendable {
        /// NFC: a letter and its accent are combined into one character if it exists.
        case composed
        /// NFD: a letter and its accent are separate.
        case decomposed
        /// NFKD, as BIP39 requires.
        case compatible

        fileprivate var options: utf8proc_option_t {
            let extra =
                switch self {
                case .composed: UTF8PROC_COMPOSE.rawValue
                case .decomposed: UTF8PROC_DECOMPOSE.rawValue
                case .compatible: UTF8PROC_DECOMPOSE.rawValue | UTF8PROC_COMPAT.rawValue
                }
            return utf8proc_option_t(UTF8PROC_STABLE.rawValue | extra)
        }
    }

    /// Writes a normalised form of `text` to `scratch`.
    ///
    /// - Parameters:
    ///   - form: NFKD by default.
    ///   - scratch: at least ``scratchBytes(for:)`` bytes from `offset`. The bytes after the result are not zeroed.
    ///   - offset: the start of the result, a multiple of four.
    /// - Returns: the result's length in bytes; `nil` if the text is not UTF-8 or the scratch memory is too small.
    package static func normalize(
        _ text: borrowing Span<UInt8>, as form: Form = .compatible, into scratch: inout MutableSpan<UInt8>,
        at offset: Int = 0
    ) -> Int? {
        guard scratch.count - offset >= scratchBytes(for: text.count) else { return nil }
        guard text.count > 0 else { return 0 }
        return unsafe scratch.withUnsafeMutableBytes { scratch in
            unsafe text.withUnsafeBufferPointer { text in
                let options = form.options
                // The room is sufficient; if more were needed, the length would show it, and the result is refused.
                let points = unsafe UnsafeMutableRawBufferPointer(rebasing: scratch[offset...])
                    .bindMemory(to: utf8proc_int32_t.self)
                let room = points.count - 1
                let count = unsafe utf8proc_decompose(
                    text.baseAddress, text.count, points.baseAddress, room, options
                )
                guard count >= 0, count <= room else { return nil }
                let bytes = unsafe utf8proc_reencode(points.baseAddress, count, options)
                return bytes >= 0 ? bytes : nil
            }
        }
    }
}

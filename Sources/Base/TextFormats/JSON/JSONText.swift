// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The position of a string's text in a document that the scanner has accepted, without its quotes.
package struct JSONText: Sendable {
    /// Offsets from the document's first byte.
    package let range: Range<Int>
    /// False if the text has no backslash, so that its bytes are the text itself.
    let isEscaped: Bool
}

extension JSONText {
    /// The text of a string whose range includes the quotes; it may contain a backslash.
    package init(string range: Range<Int>) {
        self.init(range: range.lowerBound + 1..<range.upperBound - 1, isEscaped: true)
    }
}

// MARK: Decoding

extension JSONText {
    /// The text as UTF-8.
    package func unescaped(in bytes: Span<UInt8>) -> [UInt8] {
        if let plain = unsafe ifPlain(in: bytes, { unsafe Array($0) }) { return plain }
        var text = [UInt8](repeating: 0, count: range.count)
        var span = text.mutableSpan
        let count = unescape(in: bytes, into: &span)
        text.removeLast(range.count - count)
        return text
    }

    /// Writes the text as UTF-8 into the caller's memory, for secrets.
    ///
    /// - Parameter text: at least as long as the range: no escape is shorter than its character.
    /// - Returns: the number of bytes written.
    package func unescape(in bytes: Span<UInt8>, into text: inout MutableSpan<UInt8>) -> Int {
        var position = range.lowerBound
        var count = 0
        while position < range.upperBound {
            let byte = bytes[position]
            position += 1
            if byte == UInt8(ascii: "\\") {
                Self.writeEscaped(bytes, &position, to: &text, at: &count)
            } else {
                Self.write(byte, to: &text, at: &count)
            }
        }
        return count
    }

    /// The text as a `String`, for public data.
    package func string(in bytes: Span<UInt8>) -> String {
        unsafe ifPlain(in: bytes) { unsafe String(decoding: $0, as: UTF8.self) }
            ?? String(decoding: unescaped(in: bytes), as: UTF8.self)
    }

    /// Copies a text without escapes at once. The buffer is valid during the call.
    private func ifPlain<Copy>(in bytes: Span<UInt8>, _ copy: (UnsafeBufferPointer<UInt8>) -> Copy) -> Copy? {
        unsafe bytes.extracting(range).withUnsafeBufferPointer { text in
            unsafe isEscaped && text.contains(UInt8(ascii: "\\")) ? nil : copy(text)
        }
    }

    private static func write(_ byte: UInt8, to text: inout MutableSpan<UInt8>, at count: inout Int) {
        text[count] = byte
        count += 1
    }

    /// Decodes the escape whose backslash is just before `position`.
    private static func writeEscaped(
        _ bytes: Span<UInt8>, _ position: inout Int, to text: inout MutableSpan<UInt8>, at count: inout Int
    ) {
        let letter = bytes[position]
        position += 1
        switch letter {
        case UInt8(ascii: "b"): write(0x08, to: &text, at: &count)
        case UInt8(ascii: "f"): write(0x0C, to: &text, at: &count)
        case UInt8(ascii: "n"): write(0x0A, to: &text, at: &count)
        case UInt8(ascii: "r"): write(0x0D, to: &text, at: &count)
        case UInt8(ascii: "t"): write(0x09, to: &text, at: &count)
        case UInt8(ascii: "u"): writeUTF8(of: scalar(bytes, &position), to: &text, at: &count)
        default: write(letter, to: &text, at: &count)
        }
    }

    /// The scalar of `XXXX`, or of `XXXX\uXXXX` if the first is half of a surrogate pair (RFC 8259, section 7).
    private static func scalar(_ bytes: Span<UInt8>, _ position: inout Int) -> UInt32 {
        let first = codeUnit(bytes, &position)
        guard case 0xD800...0xDBFF = first else { return first }
        position += 2
        return 0x10000 + (first - 0xD800) << 10 + (codeUnit(bytes, &position) - 0xDC00)
    }

    private static func codeUnit(_ bytes: Span<UInt8>, _ position: inout Int) -> UInt32 {
        var unit: UInt32 = 0
        for offset in position..<position + 4 {
            unit = unit << 4 | (hexDigit(bytes[offset]) ?? 0)
        }
        position += 4
        return unit
    }

    private static func writeUTF8(
        of scalar: UInt32, to text: inout MutableSpan<UInt8>, at count: inout Int
    ) {
        /// One more byte with the six bits from `shift` on.
        func writeRest(_ shift: UInt32) { write(0x80 | UInt8(scalar >> shift & 0x3F), to: &text, at: &count) }
        switch scalar {
        case 0..<0x80:
            write(UInt8(scalar), to: &text, at: &count)
        case 0x80..<0x800:
            write(0xC0 | UInt8(scalar >> 6), to: &text, at: &count)
            writeRest(0)
        case 0x800..<0x10000:
            write(0xE0 | UInt8(scalar >> 12), to: &text, at: &count)
            writeRest(6)
            writeRest(0)
        default:
            write(0xF0 | UInt8(scalar >> 18), to: &text, at: &count)
            writeRest(12)
            writeRest(6)
            writeRest(0)
        }
    }

    /// The value of a hexadecimal digit in either case; nil for any other byte.
    static func hexDigit(_ byte: UInt8) -> UInt32? {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): UInt32(byte - UInt8(ascii: "0"))
        case UInt8(ascii: "a")...UInt8(ascii: "f"): UInt32(byte - UInt8(ascii: "a") + 10)
        case UInt8(ascii: "A")...UInt8(ascii: "F"): UInt32(byte - UInt8(ascii: "A") + 10)
        default: nil
        }
    }
}

// MARK: Comparing and showing

extension JSONText {
    /// Whether both represent the same text, however they are escaped.
    func equals(_ other: JSONText, in bytes: Span<UInt8>) -> Bool {
        guard !isEscaped, !other.isEscaped else { return unescaped(in: bytes) == other.unescaped(in: bytes) }
        guard range.count == other.range.count else { return false }
        for offset in 0..<range.count
        where bytes[range.lowerBound + offset] != bytes[other.range.lowerBound + offset] {
            return false
        }
        return true
    }

    /// A hash of the text that does not depend on its escapes; valid within this process.
    func hash(in bytes: Span<UInt8>) -> Int {
        var hasher = Hasher()
        if isEscaped {
            for byte in unescaped(in: bytes) {
                hasher.combine(byte)
            }
        } else {
            for position in range {
                hasher.combine(bytes[position])
            }
        }
        return hasher.finalize()
    }

    /// Whether this represents `name`.
    package func equals(_ name: String, in bytes: Span<UInt8>) -> Bool {
        guard !isEscaped else { return unescaped(in: bytes).elementsEqual(name.utf8) }
        guard range.count == name.utf8.count else { return false }
        var position = range.lowerBound
        for byte in name.utf8 {
            guard bytes[position] == byte else { return false }
            position += 1
        }
        return true
    }

    /// The matching name, if any. The text is decoded at most once, and only if it can match.
    package func first(of names: [String], in bytes: Span<UInt8>) -> String? {
        guard isEscaped else { return names.first { equals($0, in: bytes) } }
        // An escape takes at most six bytes for each byte of text.
        guard names.contains(where: { range.count <= 6 * $0.utf8.count }) else { return nil }
        let text = unescaped(in: bytes)
        return names.first { text.elementsEqual($0.utf8) }
    }

    /// The text, if it may be shown in an error: 1 to 64 printable ASCII characters; otherwise nil.
    package func shown(in bytes: Span<UInt8>) -> String? {
        // Fully escaped, 64 characters take six bytes each; longer text need not be decoded.
        guard range.count <= 64 * 6 else { return nil }
        return Self.shown(unescaped(in: bytes))
    }

    /// The same for text that is already decoded.
    static func shown(_ text: [UInt8]) -> String? {
        guard (1...64).contains(text.count), text.allSatisfy({ (0x20...0x7E).contains($0) }) else { return nil }
        return String(decoding: text, as: UTF8.self)
    }
}

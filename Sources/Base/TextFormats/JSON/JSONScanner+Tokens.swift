// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// MARK: Strings

extension JSONScanner {
    /// Reads a string, from its opening quote to after the closing one, and returns the position of its text.
    mutating func text(_ bytes: Span<UInt8>) throws(JSONFault) -> JSONText {
        position += 1
        let start = position
        var isEscaped = false
        while position < bytes.count {
            switch bytes[position] {
            case UInt8(ascii: "\""):
                position += 1
                return JSONText(range: start..<position - 1, isEscaped: isEscaped)
            case UInt8(ascii: "\\"):
                isEscaped = true
                try escape(bytes)
            case 0..<0x20:
                throw unexpected(.controlCharacter, bytes)
            case 0x20..<0x80:
                position += 1
            default:
                // No character has both ASCII and other bytes.
                let end = (position..<bytes.count).first { bytes[$0] < 0x80 } ?? bytes.count
                if let offset = bytes.extracting(position..<end).firstInvalidUTF8 {
                    position += offset
                    throw unexpected(.notUTF8, bytes)
                }
                position = end
            }
        }
        throw unexpected(.noValue, bytes)
    }

    private mutating func escape(_ bytes: Span<UInt8>) throws(JSONFault) {
        position += 1
        switch next(bytes) {
        case UInt8(ascii: "u"):
            try unicodeEscape(bytes)
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"), UInt8(ascii: "b"), UInt8(ascii: "f"),
            UInt8(ascii: "n"), UInt8(ascii: "r"), UInt8(ascii: "t"):
            position += 1
        default:
            throw unexpected(.escape, bytes)
        }
    }

    /// Reads `uXXXX`, and the second half of a surrogate pair if the first is one half.
    private mutating func unicodeEscape(_ bytes: Span<UInt8>) throws(JSONFault) {
        switch try fourHexDigits(bytes) {
        case 0xD800...0xDBFF:
            guard position + 1 < bytes.count, bytes[position] == UInt8(ascii: "\\"),
                bytes[position + 1] == UInt8(ascii: "u")
            else { throw unexpected(.halfSurrogatePair, bytes) }
            position += 1
            guard case 0xDC00...0xDFFF = try fourHexDigits(bytes) else { throw unexpected(.halfSurrogatePair, bytes) }
        case 0xDC00...0xDFFF:
            throw unexpected(.halfSurrogatePair, bytes)
        default:
            return
        }
    }

    private mutating func fourHexDigits(_ bytes: Span<UInt8>) throws(JSONFault) -> UInt32 {
        position += 1
        var unit: UInt32 = 0
        for _ in 0..<4 {
            guard let byte = next(bytes), let digit = JSONText.hexDigit(byte) else { throw unexpected(.escape, bytes) }
            unit = unit << 4 | digit
            position += 1
        }
        return unit
    }
}

// MARK: Numbers

extension JSONScanner {
    /// Checks a number against the grammar of section 6; ``JSONNumber`` reads its value.
    mutating func number(_ bytes: Span<UInt8>) throws(JSONFault) {
        if next(bytes) == UInt8(ascii: "-") { position += 1 }
        if next(bytes) == UInt8(ascii: "0") {
            position += 1
            if let byte = next(bytes), Self.isDigit(byte) { throw unexpected(.number, bytes) }
        } else {
            try digits(bytes)
        }
        if next(bytes) == UInt8(ascii: ".") {
            position += 1
            try digits(bytes)
        }
        if let byte = next(bytes), byte | 0x20 == UInt8(ascii: "e") {
            position += 1
            if let sign = next(bytes), sign == UInt8(ascii: "+") || sign == UInt8(ascii: "-") { position += 1 }
            try digits(bytes)
        }
    }

    private mutating func digits(_ bytes: Span<UInt8>) throws(JSONFault) {
        let start = position
        while let byte = next(bytes), Self.isDigit(byte) { position += 1 }
        guard position > start else { throw unexpected(.number, bytes) }
    }

    private static func isDigit(_ byte: UInt8) -> Bool {
        byte >= UInt8(ascii: "0") && byte <= UInt8(ascii: "9")
    }
}

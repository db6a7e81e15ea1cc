// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

extension JSONValue {
    /// Reads a JSON document (RFC 8259) strictly.
    ///
    /// The bytes must be UTF-8, with an optional byte order mark, nested at most ``JSONScanner/maximumDepth`` levels
    /// deep. Names in an object are unique, however they are escaped; surrogate pairs are complete; every number is an
    /// integer that ``JSONInteger`` can hold; only white space follows the value. Time and memory are proportional to
    /// the number of bytes.
    package init(parsing bytes: [UInt8]) throws(JSONFault) {
        var scanner = JSONScanner()
        try scanner.scan(bytes.span)
        var walker = JSONWalker(at: SavedText.markLength(bytes.span))
        self = try walker.build(bytes.span)
    }

    /// Removes the white space around a document's tokens, which stay unchanged: its numbers may have fractions.
    package static func oneLine(_ document: [UInt8]) throws(JSONFault) -> String {
        var scanner = JSONScanner()
        try scanner.scan(document.span)
        var line: [UInt8] = []
        var (isText, isEscaped) = (false, false)
        for byte in document.dropFirst(SavedText.markLength(document.span))
        where isText || !SavedText.isWhiteSpace(byte) {
            line.append(byte)
            if byte == UInt8(ascii: "\""), !isEscaped { isText.toggle() }
            isEscaped = byte == UInt8(ascii: "\\") && !isEscaped
        }
        return String(decoding: line, as: UTF8.self)
    }
}

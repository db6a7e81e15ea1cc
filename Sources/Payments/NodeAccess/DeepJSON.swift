// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import TextFormats

/// Reads an answer that is nested too deeply for ``JSONScanner``, as the trace of a transaction often is.
enum DeepJSON {
    /// The EVM nests up to 1,024 calls, and a trace has two levels for each.
    static let maximumDepth = 4096
    private static let levelsOfPiece = JSONScanner.maximumDepth / 2

    /// The `result` as it is written; nil unless the whole text is a valid object that has one, and no `error`.
    static func result(in text: [UInt8]) -> WrittenJSON? {
        guard isValid(text) else { return nil }
        let whole = JSONWalker.whole(text.span)
        guard whole.kind == .object else { return nil }
        var walker = JSONWalker(in: whole.range)
        var result: Range<Int>?
        while let (key, value) = walker.nextMember(text.span) {
            let name = key.string(in: text.span)
            if name == "error", value.kind != .null { return nil }
            if name == "result" { result = value.range }
        }
        return result.map { WrittenJSON(valid: Array(text[$0])) }
    }

    /// Cuts the text into pieces that are flat enough for the scanner. `[]` stands in for each piece that is cut out.
    private static func isValid(_ text: [UInt8]) -> Bool {
        var outer: [[UInt8]] = []
        var piece: [UInt8] = []
        var depth = 0
        var (isInString, isEscaped) = (false, false)
        for byte in text {
            let opens = !isInString && (byte == UInt8(ascii: "[") || byte == UInt8(ascii: "{"))
            let closes = !isInString && (byte == UInt8(ascii: "]") || byte == UInt8(ascii: "}"))
            if byte == UInt8(ascii: "\""), !isEscaped { isInString.toggle() }
            isEscaped = isInString && !isEscaped && byte == UInt8(ascii: "\\")
            if opens { depth += 1 }
            guard depth <= maximumDepth else { return false }
            if opens, depth.isMultiple(of: levelsOfPiece) { outer.append(exchange(&piece, with: [])) }
            piece.append(byte)
            if closes, depth.isMultiple(of: levelsOfPiece) {
                guard scans(piece), !outer.isEmpty else { return false }
                piece = outer.removeLast()
                piece += "[]".utf8
            }
            if closes { depth -= 1 }
        }
        return outer.isEmpty && scans(piece)
    }

    private static func scans(_ piece: [UInt8]) -> Bool {
        var scanner = JSONScanner()
        return (try? scanner.scan(piece.span)) != nil
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import TextFormats

/// Writes a record as its message, then `key=value` pairs sorted by key.
enum TextLine {
    private static let truncationMark = " truncated=true"

    /// The line without its newline.
    static func bytes(of record: LogRecord, limits: LineLimits) -> [UInt8] {
        let ending = limits.isTruncating ? truncationMark : ""
        var line: [UInt8] = []
        line.reserveCapacity(256)
        record.time.appendRFC3339(to: &line)
        line.append(contentsOf: word(record.level).utf8)
        line.appendEscaped(record.label, quotes: false, limit: limits.label)
        line.append(UInt8(ascii: " "))
        line.appendEscaped(record.message, quotes: false, limit: limits.message)
        for pair in record.pairs {
            let start = line.count
            append(pair.key, pair.value, limit: limits.value, to: &line)
            if line.count > limits.line - ending.utf8.count { line.removeLast(line.count - start) }
        }
        line.append(contentsOf: ending.utf8)
        return line
    }

    /// Between spaces, and padded to five columns; only the two longest levels exceed that.
    private static func word(_ level: Logger.Level) -> String {
        switch level {
        case .trace: " TRACE "
        case .debug: " DEBUG "
        case .info: " INFO  "
        case .notice: " NOTICE "
        case .warning: " WARN  "
        case .error: " ERROR "
        case .critical: " CRITICAL "
        }
    }

    private static func append(_ key: String, _ value: Logger.MetadataValue, limit: Int, to line: inout [UInt8]) {
        let name =
            key.allBytes(isKeyByte)
            ? key : String(decoding: key.utf8.map { isKeyByte($0) ? $0 : UInt8(ascii: "_") }, as: UTF8.self)
        let text = text(of: value)
        let isBare = !text.isEmpty && text.utf8.count <= limit && text.allBytes(isBareByte)
        line.append(atMost: name.utf8.count + text.utf8.count + 2) { output in
            output.append(literal: " ")
            output.append(text: name)
            output.append(literal: "=")
            if isBare { output.append(text: text) }
        }
        if !isBare { line.appendQuoted(text, limit: limit) }
    }

    private static func text(of value: Logger.MetadataValue) -> String {
        switch value {
        case .string(let text):
            return text
        case .stringConvertible(let convertible):
            return convertible.description
        case .array(let values):
            return "[" + values.map(text).joined(separator: ", ") + "]"
        case .dictionary(let values):
            let pairs = values.sorted { $0.key < $1.key }.map { "\($0.key): \(text(of: $0.value))" }
            return "[" + pairs.joined(separator: ", ") + "]"
        }
    }

    private static func isKeyByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"): true
        case UInt8(ascii: "0")...UInt8(ascii: "9"): true
        case UInt8(ascii: "."), UInt8(ascii: "_"), UInt8(ascii: "-"): true
        default: false
        }
    }

    /// Whether a byte may stand in a value without quotation marks.
    private static func isBareByte(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "="): false
        default: (0x21...0x7E).contains(byte)
        }
    }
}

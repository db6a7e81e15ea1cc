// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import TextFormats

/// Writes a record as one JSON object (RFC 8259) with unique keys.
enum JSONLine {
    private static let reservedKeys: Set<String> = ["time", "level", "logger", "message", "truncated"]

    /// The line without its newline.
    static func bytes(of record: LogRecord, limits: LineLimits) -> [UInt8] {
        let ending = limits.isTruncating ? ",\"truncated\":true}" : "}"
        var line: [UInt8] = []
        line.reserveCapacity(256)
        line.append(contentsOf: "{\"time\":\"".utf8)
        record.time.appendRFC3339(to: &line)
        line.append(contentsOf: "\",\"level\":\"\(record.level.rawValue)\",\"logger\":".utf8)
        line.appendQuoted(record.label, limit: limits.label)
        line.append(contentsOf: ",\"message\":".utf8)
        line.appendQuoted(record.message, limit: limits.message)
        for pair in renamed(record.pairs) {
            let start = line.count
            line.append(UInt8(ascii: ","))
            append(pair.key, pair.value, to: &line, limit: limits.value)
            if line.count > limits.line - ending.utf8.count { line.removeLast(line.count - start) }
        }
        line.append(contentsOf: ending.utf8)
        return line
    }

    /// Adds `meta_` to every metadata key that the line itself uses, repeatedly if necessary to make it unique.
    private static func renamed(_ pairs: [LogPair]) -> [LogPair] {
        guard pairs.contains(where: { reservedKeys.contains($0.key) }) else { return pairs }
        var renamed = pairs
        for index in pairs.indices where reservedKeys.contains(pairs[index].key) {
            while pairs.contains(where: { $0.key == renamed[index].key }) {
                renamed[index].key = "meta_" + renamed[index].key
            }
        }
        return renamed.sorted { $0.key < $1.key }
    }

    private static func append(
        _ key: String, _ value: Logger.MetadataValue, to line: inout [UInt8], limit: Int
    ) {
        // Never cut a key: two cut keys might be equal.
        line.appendQuoted(key, limit: .max)
        line.append(UInt8(ascii: ":"))
        append(value, to: &line, limit: limit)
    }

    private static func append(_ value: Logger.MetadataValue, to line: inout [UInt8], limit: Int) {
        switch value {
        case .string(let text):
            line.appendQuoted(text, limit: limit)
        case .stringConvertible(let convertible):
            line.appendQuoted(convertible.description, limit: limit)
        case .array(let values):
            line.append(UInt8(ascii: "["))
            for (index, value) in values.enumerated() {
                if index > 0 { line.append(UInt8(ascii: ",")) }
                append(value, to: &line, limit: limit)
            }
            line.append(UInt8(ascii: "]"))
        case .dictionary(let values):
            line.append(UInt8(ascii: "{"))
            for (index, pair) in values.sorted(by: { $0.key < $1.key }).enumerated() {
                if index > 0 { line.append(UInt8(ascii: ",")) }
                append(pair.key, pair.value, to: &line, limit: limit)
            }
            line.append(UInt8(ascii: "}"))
        }
    }
}

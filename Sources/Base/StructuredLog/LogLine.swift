// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The bytes of one line.
struct LogLine {
    /// Includes the newline. A pipe accepts up to PIPE_BUF bytes, 4096 on Linux, entirely or not at all (pipe(7)). So
    /// lines are never split or mixed, even if two processes share a pipe.
    static let maximumBytes = 4096

    /// Ends with its only newline.
    let bytes: [UInt8]

    init(_ record: LogRecord, format: LineFormat) {
        var line = Self.rendered(record, format: format, limits: .none)
        if line.count + 1 > Self.maximumBytes {
            line = Self.rendered(record, format: format, limits: .truncating)
        }
        line.append(UInt8(ascii: "\n"))
        bytes = line
    }

    private static func rendered(_ record: LogRecord, format: LineFormat, limits: LineLimits) -> [UInt8] {
        switch format {
        case .text: TextLine.bytes(of: record, limits: limits)
        case .json: JSONLine.bytes(of: record, limits: limits)
        }
    }
}

/// The maximum lengths of a line's parts in bytes, including escapes.
struct LineLimits {
    let label: Int
    let message: Int
    let value: Int
    /// The whole line without its newline.
    let line: Int
    /// Whether the line must say that something was left out.
    let isTruncating: Bool

    static let none = LineLimits(label: .max, message: .max, value: .max, line: .max, isTruncating: false)

    /// Long texts are cut, and a pair that does not fit is left out, so that the short ones are kept.
    static let truncating = LineLimits(
        label: 128, message: 2048, value: 512, line: LogLine.maximumBytes - 1, isTruncating: true
    )
}

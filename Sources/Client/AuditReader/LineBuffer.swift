// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// A line of an audit log's file.
package struct LogLine: Sendable {
    /// From 1.
    package let number: Int
    /// Empty for a line that is cut off, or longer than any entry.
    package let bytes: [UInt8]
    /// False for a last line without a line feed.
    package let isWhole: Bool
    /// Whether what comes before it is left out on purpose, so that it need not follow the last entry.
    package var beginsStretch = false
}

/// Divides the pieces of a file into lines.
package struct LineBuffer: Sendable {
    /// The size of a piece. It is longer than any entry.
    package static let pieceBytes = 65_536

    private var rest: ArraySlice<UInt8> = []
    private var isTooLong = false
    private var count = 0

    package init() {}

    /// Whether no line has begun.
    package var isEmpty: Bool { rest.isEmpty && !isTooLong }

    /// Takes the next piece.
    package mutating func append(_ piece: ArraySlice<UInt8>) { rest = (Array(rest) + piece)[...] }

    /// Removes the lines that are whole.
    package mutating func takeWholeLines() -> [LogLine] {
        var lines: [LogLine] = []
        while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
            count += 1
            lines.append(LogLine(number: count, bytes: isTooLong ? [] : Array(rest[..<end]), isWhole: true))
            rest = rest[(end + 1)...]
            isTooLong = false
        }
        if rest.count > Self.pieceBytes {
            rest = []
            isTooLong = true
        }
        return lines
    }

    /// Removes the line that has begun, at the end of the file.
    package mutating func takeCutLine() -> LogLine {
        rest = []
        isTooLong = false
        count += 1
        return LogLine(number: count, bytes: [], isWhole: false)
    }
}

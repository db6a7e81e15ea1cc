// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// Selects the lines of a file that a check of one period needs, by the times that they claim.
///
/// Beside the period, these are the two lines at each of its edges, and the last line of the file. Only they show that
/// no entry was removed at an edge or between two files. Each start of a run is selected for its key, and the rest of
/// a batch for its signature.
///
/// It doesn't bisect, because times can be out of order, a flaw needs a line number, and the input can be a pipe.
package struct PeriodSelection: Sendable {
    private enum Side {
        case before, within, after
    }

    /// How a line with a signature ends, before its 128 digits, a quotation mark and a brace.
    private static let signatureKey = Array(#","signature":""#.utf8)

    private let since: Int64?
    private let until: Int64?
    /// That of the line before. A file whose first line is not before the period must continue another, or begin a log.
    private var side = Side.before
    /// The line before, unless it is selected.
    private var leftOut: LogLine?
    private var isInBatch = false
    /// Whether anything was left out since the last selected line, apart from ``leftOut``.
    private var hasGap = false

    /// Both are milliseconds since 1970. The period includes `since`, but not `until`.
    package init(since: Int64?, until: Int64?) {
        self.since = since
        self.until = until
    }

    /// Takes the next lines of the file, and returns those to check.
    package mutating func select(_ lines: [LogLine]) -> [LogLine] {
        var selected: [LogLine] = []
        for line in lines {
            let head = EntryHead(line.bytes[...])
            // A line without a time may be of the period.
            let side = head.map { self.side(of: $0.time) } ?? .within
            let isEdge = side != self.side
            self.side = side
            // What came before an early first line is not of the period, so no earlier file is needed.
            if line.number == 1, side == .before { hasGap = true }
            if let before = leftOut.take() {
                if isEdge { selected.append(take(before)) } else { hasGap = true }
            }
            if side == .within || isEdge || isInBatch || head?.isStart == true {
                selected.append(take(line))
            } else {
                leftOut = line
            }
        }
        return selected
    }

    /// Returns the last line, unless it is selected already, and is ready for another file.
    package mutating func endFile() -> [LogLine] {
        defer { self = PeriodSelection(since: since, until: until) }
        guard let last = leftOut else { return [] }
        return [take(last)]
    }

    private func side(of time: Int64) -> Side {
        if let since, time < since { return .before }
        if let until, time >= until { return .after }
        return .within
    }

    private mutating func take(_ line: LogLine) -> LogLine {
        var line = line
        line.beginsStretch = exchange(&hasGap, with: false)
        isInBatch = !line.bytes.dropLast(130).suffix(Self.signatureKey.count).elementsEqual(Self.signatureKey)
        return line
    }
}

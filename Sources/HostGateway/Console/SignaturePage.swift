// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import TextFormats

/// What is left to read of a period in one file. It names its gateway, so that any instance can take it.
struct PeriodCursor: Sendable {
    let gateway: String
    let file: String
    var bytes: Range<Int>
    let period: Range<Int64>

    var text: String {
        "\(gateway):\(file):\(bytes.lowerBound):\(bytes.upperBound):\(period.lowerBound):\(period.upperBound)"
    }
}

extension PeriodCursor {
    /// nil unless it has the form of ``text``.
    init?(_ text: String) {
        let parts = text.split(separator: ":")
        guard parts.count == 6, let from = Int(parts[2]), let to = Int(parts[3]), 0 <= from, from <= to,
            let since = Int64(parts[4]), let until = Int64(parts[5]), since <= until
        else { return nil }
        self.init(gateway: String(parts[0]), file: String(parts[1]), bytes: from..<to, period: since..<until)
    }
}

/// The newest signatures at a cursor. Reading them blocks.
struct SignaturePage {
    /// How much of the file one page reads. The response stays below what a gateway takes from a peer.
    private static let windowBytes = 1 << 20
    private static let lineFeed = UInt8(ascii: "\n")

    private struct Signature {
        let identifier: String?
        let line: [UInt8]
        /// The offset after its line.
        let end: Int
        var earlierActions: [JSONValue] = []
    }

    private var signatures: [Signature] = []
    /// Whether the line before those that were read may belong to the last of ``signatures``.
    private var isOpen = false
    private var hasGaps = false
    private var next: PeriodCursor?

    /// nil if the file lacks these bytes.
    init?(at cursor: PeriodCursor, in file: LogFile) {
        let end = cursor.bytes.upperBound
        let start = max(cursor.bytes.lowerBound, end - Self.windowBytes)
        let window = file.read(from: start, count: end - start)
        guard window.count == end - start else { return nil }
        let isLastPage = start == cursor.bytes.lowerBound

        // The window can begin within a line.
        var lines = window.split(separator: Self.lineFeed)[...]
        let cutLine = isLastPage ? nil : lines.popFirst()
        for line in lines.reversed() { add(line, endingAt: start + line.endIndex + 1, within: cursor.period) }
        guard !isLastPage else { return }

        var unread = start + (cutLine?.endIndex ?? 0) + 1
        if isOpen, let last = signatures.last {
            // The next page begins with it, unless no page has room for all its actions.
            if last.end < end { unread = signatures.removeLast().end } else { hasGaps = true }
        }
        if unread >= end {
            // No entry is as long as a window.
            unread = start
            hasGaps = true
        }
        next = cursor
        next?.bytes = cursor.bytes.lowerBound..<unread
    }

    /// Takes the line before the last one.
    private mutating func add(_ line: ArraySlice<UInt8>, endingAt end: Int, within period: Range<Int64>) {
        let wasOpen = exchange(&isOpen, with: false)
        guard let head = EntryHead(line) else { return hasGaps = true }
        let continuesLast = head.kind == "actions" && wasOpen
        guard continuesLast || head.kind == "signature" && period.contains(head.time) else { return }
        guard let entry = try? JSONValue(parsing: Array(line)) else { return hasGaps = true }
        if continuesLast {
            signatures[signatures.count - 1].earlierActions.insert(contentsOf: entry.loggedActions, at: 0)
        } else {
            signatures.append(Signature(identifier: entry.transactionIdentity, line: Array(line), end: end))
        }
        isOpen = true
    }

    var json: [UInt8] {
        var object = JSONObject(capacity: 16_384)
        object.write(PeriodCalls.Page.keys.signatures, signatures) { object, signature in
            let keys = PeriodCalls.Signature.keys
            object.write(keys.identifier, signature.identifier)
            object.write(keys.entry, signature.line)
            object.write(keys.earlierActions, signature.earlierActions.map { $0.compact() })
        }
        object.write(PeriodCalls.Page.keys.hasGaps, hasGaps)
        object.write(PeriodCalls.Page.keys.next, next?.text)
        return object.finished()
    }
}

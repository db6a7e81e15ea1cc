// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import SignedOperations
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
        let earlierActions: [JSONValue]
    }

    /// The oldest first.
    private var signatures: [Signature] = []
    private var reader = SignatureReader()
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
        for line in lines { add(line, endingAt: start + line.endIndex + 1, within: cursor.period) }
        guard !isLastPage else { return }

        var unread = start + (cutLine?.endIndex ?? 0) + 1
        // If only actions precede the first signature, it may have more of them before the window.
        let firstOther = lines.first { EntryHead($0)?.part != .actions }
        if let first = signatures.first, let firstOther, first.end == start + firstOther.endIndex + 1 {
            // The next page begins with it, unless no page has room for all its actions.
            if first.end < end { unread = signatures.removeFirst().end } else { hasGaps = true }
        }
        if unread >= end {
            // No entry is as long as a window.
            unread = start
            hasGaps = true
        }
        next = cursor
        next?.bytes = cursor.bytes.lowerBound..<unread
    }

    private mutating func add(_ line: ArraySlice<UInt8>, endingAt end: Int, within period: Range<Int64>) {
        guard let head = EntryHead(line) else { return skipDamagedLine() }
        guard head.part == .actions || head.part == .signature && period.contains(head.time) else {
            return reader.skip()
        }
        let bytes = Array(line)
        guard let entry = LoggedEntry(line: bytes) else { return skipDamagedLine() }
        guard let signature = reader.add(entry) else { return }
        signatures.append(
            Signature(
                identifier: TransactionKey(of: entry)?.text, line: bytes, end: end,
                earlierActions: signature.earlierEntries.flatMap(\.actionsJSON)))
    }

    private mutating func skipDamagedLine() {
        hasGaps = true
        reader.skip()
    }

    var json: [UInt8] {
        var object = JSONObject(capacity: 16_384)
        object.write(PeriodCalls.Page.keys.signatures, Array(signatures.reversed())) { object, signature in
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

extension EntryHead {
    fileprivate var part: LoggedEntry.Part? { LoggedEntry.Part(rawValue: kind) }
}

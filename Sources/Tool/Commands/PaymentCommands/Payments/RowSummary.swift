// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import QuotedText
import Session
import Signer
import SignerAPI
import TextFormats

/// Words for many rows of a list at once.
enum RowSummary {
    /// What happened to one row.
    struct Line {
        let row: Int
        let text: String
        /// The same for rows that one line can stand for; nil if it's always shown.
        var kind: String?
    }

    /// More rows of one kind than this share a line.
    static let mostAlike = 10
    /// More rows in the inbox than this get one command for all.
    static let mostSingleRequests = 2

    /// Such as `1,000 payments`.
    static func count(_ number: Int, _ noun: String = "payment") -> String {
        "\(number) \(noun)\(number == 1 ? "" : "s")".withThousands
    }

    /// Such as `rows 2-40, 43`.
    static func ranges(_ rows: [Int]) -> String {
        var ranges: [ClosedRange<Int>] = []
        for row in rows.sorted() {
            if let last = ranges.last, row <= last.upperBound + 1 {
                ranges[ranges.count - 1] = last.lowerBound...row
            } else {
                ranges.append(row...row)
            }
        }
        let texts = ranges.map { $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)" }
        return "\(rows.count == 1 ? "row" : "rows") \(texts.joined(separator: ", "))"
    }

    /// Of many lines of one kind, only the first remains, with the numbers of the others.
    static func folding(_ lines: [Line]) -> [String] {
        let kinds = Dictionary(grouping: lines, by: \.kind)
        return lines.flatMap { line -> [String] in
            guard line.kind != nil, let alike = kinds[line.kind], alike.count > mostAlike else { return [line.text] }
            guard line.row == alike[0].row else { return [] }
            let others = alike.dropFirst().map(\.row)
            return [line.text, "  Likewise for \(count(others.count, "more payment")): \(ranges(others))."]
        }
    }

    /// One line for each list that these payments are in, by its name. An earlier run may have used another.
    static func approvals(of payments: [ReportedPayment]) -> [(list: String, line: String)] {
        Dictionary(grouping: payments) { $0.list ?? "" }.sorted { $0.key < $1.key }.map { name, waiting in
            let command = name.isEmpty ? "renclave inbox" : "renclave inbox approve \(option(forList: name))"
            let verb = waiting.count == 1 ? "is" : "are"
            return (name, "\(count(waiting.count)) \(verb) waiting for approval. Approvers run: \(command)")
        }
    }

    static func fullInbox(for rows: String) -> String {
        "The inbox is full, so approvers can't see \(rows) yet. The signer adds them as other requests are decided."
    }

    static func option(forList name: String) -> String { "--list\(name.hasPrefix("-") ? "=" : " ")\(name.shellWord)" }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
import Tables

/// A row that may have been commented out, copied or tagged. It is never skipped, because `#1001` is also a valid ID.
package enum MarkedRow: Equatable, Sendable {
    /// The mark begins its ID.
    case id(marks: String)
    /// The mark begins the line, in another column.
    case line(marks: String)
    /// Another row has the same recipient, and the same ID but for a mark or an export's `="…"`.
    case copy(ofRow: Int)
    /// A cell that needs no option, such as the note, says `paid` or the like.
    case tagged(heading: String, remark: String)

    /// By row number.
    static func find(in rows: [SavedTable.Row], under header: ListHeader) -> [Int: MarkedRow] {
        let inIDs = unusualMarks(in: rows.map { header.cell(.id, in: $0.cells) })
        let inLines = unusualMarks(in: rows.map { $0[0] })
        var found = tags(in: rows, under: header)
        // The signer compares new IDs only with those that aren't in the list.
        let groups = Dictionary(grouping: rows) {
            [SimilarIDs.bare(header.cell(.id, in: $0.cells)), header.cell(.to, in: $0.cells).lowercased()]
        }
        for group in groups.values {
            let first = group[0]
            for row in group where header.cell(.id, in: row.cells) != header.cell(.id, in: first.cells) {
                found[row.number] = .copy(ofRow: first.number)
                found[first.number] = .copy(ofRow: row.number)
            }
        }
        for (place, row) in rows.enumerated() {
            if let marks = inLines[place], row[0] != header.cell(.id, in: row.cells) {
                found[row.number] = .line(marks: marks)
            } else if let marks = inIDs[place] {
                found[row.number] = .id(marks: marks)
            }
        }
        return found
    }

    /// An option that ignores a column, or accepts its values, has already decided on it.
    private static func tags(in rows: [SavedTable.Row], under header: ListHeader) -> [Int: MarkedRow] {
        let (layout, terms) = (header.layout, header.termPlaces)
        let applied = layout.choices.applied(to: header.start.header)
        var found: [Int: MarkedRow] = [:]
        for column in layout.columns where !terms.contains(column.place) {
            guard applied[column.place] != .ignored, applied[column.place] != .accepted else { continue }
            let (isID, isNote) = (column.place == layout.places[.id], column.place == layout.places[.note])
            for row in rows {
                let remarks = Verdicts.remarks(in: row[column.place]).dropFirst(isID ? 1 : 0)
                guard let remark = remarks.first(where: { Verdicts.isVerdict($0, inNote: isNote) }) else { continue }
                found[row.number] = .tagged(heading: column.heading, remark: remark.trimmed)
            }
        }
        return found
    }

    /// Marks that every cell of a column has belong to its values. Only those in front of them are unusual.
    private static func unusualMarks(in cells: [String]) -> [String?] {
        let marks = cells.map(\.comment.marks)
        let usual = marks.min { $0.count < $1.count } ?? ""
        return marks.map { $0 != usual && $0.hasSuffix(usual) ? $0 : nil }
    }

    /// Why the row is refused; nil if the journal leaves no doubt.
    ///
    /// - Parameter isSettled: whether requesting the payment would change nothing.
    package func flaw(isJournaled: Bool, isSettled: Bool) -> String? {
        let advice = "so it may be commented out. Rows are never skipped: delete it if it must not be paid."
        switch self {
        case .id(let marks):
            guard !isJournaled else { return nil }
            return "Unlike others, this row's ID begins with \(marks.shown), \(advice) If the mark is part of the ID, "
                + "pay such rows in a separate list."
        case .copy(let other):
            guard !isJournaled else { return nil }
            return "Row \(other) has the same recipient and a similar ID. Delete this row if it is the same payment, "
                + "or give it a clearly different ID."
        case .tagged(let heading, let remark):
            guard !isSettled else { return nil }
            return "This row's \(heading.shown) says \(remark.shown), but the journal hasn't paid it. Rows are never "
                + "skipped: delete it if it must not be paid. Otherwise, reword that cell."
        case .line(let marks):
            guard !isSettled else { return nil }
            return "Unlike others, this row begins with \(marks.shown), \(advice) Otherwise, remove the mark."
        }
    }
}

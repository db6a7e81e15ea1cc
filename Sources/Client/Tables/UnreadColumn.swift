// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session

/// A column that no one has given a meaning. It keeps only a few samples of its cells.
package struct UnreadColumn {
    private static let mostSamples = 4

    package let place: Int
    package let heading: String
    /// Different values, each with the first row that has it.
    private var samples: [(row: Int, text: String)] = []
    private var hasMoreValues = false
    private let isHarmless: HarmlessHeadings.Test?
    /// The first cell that fails the test of a known heading.
    private var failure: (row: Int, text: String)?

    /// The columns of a header that are neither read nor named in an option.
    ///
    /// - Parameter test: gives the test for a heading that is harmless in this kind of table only.
    package static func all(
        in header: SavedTable.Row, read: some Sequence<Int>, choices: ColumnChoices,
        test: (_ heading: String, _ place: Int) -> HarmlessHeadings.Test? = { _, _ in nil }
    ) -> [UnreadColumn] {
        let settled = Set(read).union(choices.applied(to: header).keys)
        return ColumnChoices.names(in: header).enumerated().filter { !settled.contains($0.offset) }.map { place, name in
            let plain = name.lettersAndDigits
            return UnreadColumn(
                place: place, heading: name, isHarmless: test(plain, place) ?? HarmlessHeadings.test(for: plain))
        }
    }

    private init(place: Int, heading: String, isHarmless: HarmlessHeadings.Test?) {
        self.place = place
        self.heading = heading
        self.isHarmless = isHarmless
    }

    fileprivate mutating func record(_ row: SavedTable.Row) {
        let text = row[place].withoutTextFormula
        if failure == nil, let isHarmless, !isHarmless(text, row) { failure = (row.number, text) }
        guard !hasMoreValues, !samples.contains(where: { $0.text == text }) else { return }
        if samples.count < Self.mostSamples { samples.append((row.number, text)) } else { hasMoreValues = true }
    }

    /// The samples that aren't empty.
    package var values: [String] { samples.map(\.text).filter { !$0.isEmpty } }

    /// False if it is empty, or known to be harmless.
    package var needsDecision: Bool { !values.isEmpty && (isHarmless == nil || failure != nil) }

    /// The first row that shows why it needs a decision.
    package var row: Int { failure?.row ?? samples.first { !$0.text.isEmpty }?.row ?? 0 }

    /// Such as `"Bill" (row 2), "Credit Note" (row 3)`.
    package var shownSamples: String {
        let rare = [failure].compactMap(\.self).filter { cell in !samples.contains { $0.text == cell.text } }
        let shown = (samples + rare).map { "\($0.text.isEmpty ? "empty" : $0.text.shown) (row \($0.row))" }
        return shown.joined(separator: ", ") + (hasMoreValues ? ", and other values" : "")
    }

    /// The option that gives the column a meaning, ready to paste.
    package func option(meaning: String) -> String { ColumnChoices.option(.meaning(meaning), for: heading) }
}

extension [UnreadColumn] {
    /// Shows a row to each column.
    package mutating func record(_ row: SavedTable.Row) {
        for place in indices { self[place].record(row) }
    }

    /// One message for all columns that need a decision; nil if none does.
    ///
    /// - Parameters:
    ///   - outcome: the sentence that says that nothing was done.
    ///   - step: what to do before ignoring them, as a sentence.
    ///   - advice: another use for a column, as a sentence.
    package func failure(
        _ outcome: String, before step: String, choices: ColumnChoices, advice: (UnreadColumn) -> String? = { _ in nil }
    ) -> CommandFailure? {
        let open = filter(\.needsDecision)
        guard !open.isEmpty else { return nil }
        let details = open.map { column in
            let text = column.shownSamples + (advice(column).map { ". \($0)" } ?? "")
            return CommandFailure.Detail(label: column.heading.shown, text: text)
        }
        let options = choices.options + open.map { ColumnChoices.option(.ignored, for: $0.heading) }
        let (subject, pronoun) = open.count == 1 ? ("1 column", "it") : ("\(open.count) columns", "them")
        return .refused(
            "The file has \(subject) that could change the result. \(outcome)",
            details: details + [.hint("\(step) To ignore \(pronoun), use: \(options.joined(separator: " "))")])
    }
}

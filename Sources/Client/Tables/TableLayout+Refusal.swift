// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session
import TextFormats

extension TableLayout {
    /// What one kind of table adds to the review of its columns.
    package struct Review {
        /// The sentence that says that nothing was done.
        let outcome: String
        /// What to do before accepting values, as a sentence.
        let step: String
        /// By number: the rows whose other cells don't matter.
        package var isExempt: (Int) -> Bool = { _ in false }
        /// Gives the test for a column that is harmless in this kind of table only.
        package var test: (TableLayout, ColumnSample) -> HarmlessHeadings.Test? = { _, _ in nil }
        /// Gives the symbol to propose for `--asset`, and the column that lacks it.
        package var asset: (TableLayout, _ isRefused: Bool) -> (symbol: String, heading: String)? = { _, _ in nil }
        /// The hint for a required role that no column suggests.
        package var hint: (Role) -> String = {
            "Add the missing column, or name it with --column HEADING=\($0.rawValue)."
        }

        package init(outcome: String, step: String) {
            self.outcome = outcome
            self.step = step
        }
    }

    /// The options with which the table can be read, if the likeliest column gets each open role.
    private struct Proposal {
        var choices: ColumnChoices
        var questions: [ColumnQuestion] = []
        /// Each with one less likely column chosen.
        var others: [(words: String, layout: TableLayout)] = []
        var missing: [Role] = []
    }

    /// How many columns a refusal offers for one role.
    private static var mostOffered: Int { 3 }

    /// One message with all the options that the table needs, and a fault for each column; nil if it needs none.
    ///
    /// - Throws: if no column could have a required role.
    package func refusal(_ review: Review) throws(CommandFailure) -> (failure: CommandFailure, faults: [RowFault])? {
        let best = proposal(review)
        if let role = best.missing.first {
            let names = best.missing.map { $0.rawValue }.joined(separator: " and ")
            throw .failed(
                "The list has no column for \(names). Its headings are \(start.header.listed).", hint: review.hint(role)
            )
        }
        guard !best.questions.isEmpty else { return nil }
        let others = best.others.map { "With \($0.words): \($0.layout.proposal(review).choices.options)" }
        return (
            best.questions.failure(review.outcome, before: review.step, offering: best.choices, others: others),
            best.questions.map { RowFault(row: $0.row, "The column \($0.heading.shown) needs an option. \($0.text)") }
        )
    }

    private func proposal(_ review: Review) -> Proposal {
        let unread = unreadColumns(review)
        for role in Role.allCases {
            let offered = openChoice(for: role, beside: unread)
            guard let first = offered.first else { continue }
            var rest = choosing(first, as: role).proposal(review)
            let rivals = offered.dropFirst().map(\.heading.shown).joined(separator: " or ")
            let text = "This could be the \(role.rawValue) column\(rivals.isEmpty ? "" : ", and so could \(rivals)")."
            rest.questions.insert(
                ColumnQuestion(heading: first.heading, row: start.header.number, text: text + role.remark), at: 0)
            for column in offered.dropFirst().prefix(Self.mostOffered - 1).reversed() {
                let words = "\(column.heading.shown) as the \(role.rawValue) column"
                rest.others.insert((words, choosing(column, as: role)), at: 0)
            }
            return rest
        }
        var result = Proposal(choices: choices, missing: Role.required.filter { places[$0] == nil })
        for column in unread where column.needsDecision {
            column.offer(in: &result.choices)
            result.questions.append(column.question)
        }
        if let (symbol, heading) = review.asset(self, isProposed || !result.questions.isEmpty) {
            result.choices.asset = symbol
            let text = "The amounts don't name a coin or a token. Check the symbol after --asset."
            result.questions.append(ColumnQuestion(heading: heading, row: start.header.number, text: text))
        }
        return result
    }

    private func choosing(_ column: ColumnSample, as role: Role) -> TableLayout {
        var more = choices
        more.add(.meaning(role.rawValue.lettersAndDigits), for: column.heading)
        var layout = TableLayout(start, rows: rows, choices: more)
        layout.isProposed = true
        return layout
    }

    private func unreadColumns(_ review: Review) -> [UnreadColumn] {
        var unread = UnreadColumn.all(
            in: start.header, read: places.values, choices: choices, timesCanStop: true,
            test: { _, place in review.test(self, columns[place]) })
        for row in rows where start.flaw(of: row) == nil {
            guard review.isExempt(row.number) else {
                unread.record(row)
                continue
            }
            for index in unread.indices { unread[index].record(exempt: row) }
        }
        return unread
    }

    /// The columns between which a person must choose, the likeliest first; none if the role is clear.
    private func openChoice(for role: Role, beside unread: [UnreadColumn]) -> [ColumnSample] {
        guard !isChosen(role) else { return [] }
        let (named, isRequired) = (candidates[role] ?? [], Role.required.contains(role))
        let applied = choices.applied(to: start.header)
        func suggested(_ isEligible: (UnreadColumn) -> Bool) -> [ColumnSample] {
            unread.filter { applied[$0.place] == nil && isEligible($0) }.map { columns[$0.place] }
                .filter { column in !named.contains { $0.place == column.place } && role.rank(of: column) != nil }
        }
        var found = named
        if isRequired {
            // A harmless column, such as that of the suppliers' names, is proposed only for a role that has none.
            found += suggested { named.isEmpty || $0.needsDecision }
        } else if named.isEmpty {
            found = suggested { $0.needsDecision && !$0.hasObjections }
        }
        guard named.isEmpty || found.count > 1 else { return [] }
        let ranks = found.map { role.rank(of: $0) ?? Int.max }
        return found.indices.sorted { ranks[$0] < ranks[$1] }.map { found[$0] }
    }
}

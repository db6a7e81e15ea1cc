// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session

/// What a column can be for in one kind of table.
package protocol ColumnRole: CaseIterable, Hashable {
    /// The roles without which a table can't be read.
    static var required: [Self] { get }
    /// Its name in `--column`.
    var rawValue: String { get }
    /// In lower case, without spaces and punctuation.
    var headings: [String] { get }
    /// What to consider when choosing its column, as sentences that each begin with a space.
    var remark: String { get }
    /// Whether a column with this heading has the role without an option, if no other has.
    func isNamed(by heading: String) -> Bool
    /// The order in which a hint proposes columns, the lowest first; nil if nothing suggests the role.
    func rank(of column: ColumnSample) -> Int?
    /// Of several columns with its headings, those between which a person must choose.
    func rivals(among columns: [ColumnSample]) -> [ColumnSample]
}

/// A column with its cells.
package struct ColumnSample {
    package let place: Int
    package let heading: String
    fileprivate let rows: [SavedTable.Row]

    /// A long text is no heading, and would take long to compare.
    fileprivate var isHeaded: Bool { heading.utf8.count <= 200 }

    /// The cells that aren't empty.
    package var values: [String] { rows.map { $0[place].withoutTextFormula }.filter { !$0.isEmpty } }

    /// Whether each row has a value of its own.
    package var isUnique: Bool { !rows.isEmpty && Set(values).count == rows.count }

    /// False if it is empty.
    package func hasOnly(_ fits: (String) -> Bool) -> Bool {
        let values = values
        return !values.isEmpty && values.allSatisfy(fits)
    }
}

/// Which column of a table has which role. If two could have one, or none is headed so, ``refusal`` asks a person.
package struct TableLayout<Role: ColumnRole> {
    package let start: SavedTable.Start
    /// Below the header.
    package let rows: [SavedTable.Row]
    package let choices: ColumnChoices
    /// For each role, the first of its candidates.
    package let places: [Role: Int]
    /// By their places.
    package let columns: [ColumnSample]
    /// The columns that an option or else their headings give each role.
    let candidates: [Role: [ColumnSample]]
    /// Whether a refusal has added to the person's own choices.
    var isProposed = false

    init(_ start: SavedTable.Start, rows: [SavedTable.Row], choices: ColumnChoices) {
        let applied = choices.applied(to: start.header)
        // The cells of a flawed row may be in the wrong columns. It is refused anyway.
        let sound = rows.filter { start.flaw(of: $0) == nil }
        let columns = ColumnChoices.names(in: start.header).enumerated().map {
            ColumnSample(place: $0.offset, heading: $0.element, rows: sound)
        }
        var candidates: [Role: [ColumnSample]] = [:]
        for role in Role.allCases {
            let meanings: [ColumnChoices.Choice?] = role.headings.map { .meaning($0) }
            let chosen = columns.filter { meanings.contains(applied[$0.place]) }
            let named = columns.filter { applied[$0.place] == nil && $0.isHeaded && role.isNamed(by: $0.heading) }
            candidates[role] = chosen.isEmpty ? Self.rivals(for: role, among: named) : chosen
        }
        self.start = start
        self.rows = rows
        self.choices = choices
        self.columns = columns
        self.candidates = candidates
        places = candidates.compactMapValues { $0.first?.place }
    }

    /// An empty column is no rival. But an optional role may be empty, so it doesn't pass to the next column unasked.
    private static func rivals(for role: Role, among named: [ColumnSample]) -> [ColumnSample] {
        guard named.count > 1 else { return named }
        let order = named.map { role.headings.firstIndex(of: $0.heading.lettersAndDigits) ?? role.headings.count }
        let sorted = named.indices.sorted { order[$0] < order[$1] }.map { named[$0] }
        let filled = sorted.filter { !$0.values.isEmpty }
        guard Role.required.contains(role), !filled.isEmpty else {
            return [sorted[0]] + filled.filter { $0.place != sorted[0].place }
        }
        return role.rivals(among: filled)
    }

    /// Finds the header: the first row that names all required roles, or else the row that suggests the most.
    ///
    /// - Parameter mostRows: it reads one more, so that the caller can tell a table that is too long.
    /// - Returns: nil if no row looks like a header.
    package static func find(
        in text: [UInt8], choices: ColumnChoices, mostRows: Int
    ) throws(CommandFailure) -> TableLayout? {
        try choices.requireMeanings(
            among: Role.allCases.flatMap { $0.headings },
            listed: "one of \(Role.allCases.map { $0.rawValue }.joined(separator: ", "))")
        let starts = SavedTable.possibleStarts(of: text).filter { $0.header.cells.count > 1 }
        guard
            let start = starts.first(where: { TableLayout($0, rows: [], choices: choices).missing.isEmpty })
                ?? likeliest(of: starts, choices: choices)
        else { return nil }
        try choices.requireApplicable(to: start.header)
        let layout = TableLayout(start, rows: Array(start.table.prefix(mostRows + 1)), choices: choices)
        for role in Role.allCases { try layout.requireDistinctCandidates(for: role) }
        return layout
    }

    private static func likeliest(of starts: [SavedTable.Start], choices: ColumnChoices) -> SavedTable.Start? {
        var best: (start: SavedTable.Start, score: Int)?
        for start in starts {
            let layout = TableLayout(start, rows: Array(start.table.prefix(1)), choices: choices)
            let named = Role.required.count - layout.missing.count
            let suggested = layout.missing.count { role in
                layout.columns.contains { $0.isHeaded && role.rank(of: $0) != nil }
            }
            guard named > 0 || suggested == Role.required.count else { continue }
            if named + suggested > (best?.score ?? 0) { best = (start, named + suggested) }
        }
        return best?.start
    }

    private func requireDistinctCandidates(for role: Role) throws(CommandFailure) {
        guard let found = candidates[role], found.count > 1 else { return }
        guard Set(found.map { $0.heading.lowercased() }).count == found.count else {
            throw .failed(
                "The header in row \(start.header.number) has a duplicate column. Remove or rename one of the two.")
        }
        guard isChosen(role) else { return }
        throw .misuse(
            "The options make both \(found[0].heading.shown) and \(found[1].heading.shown) the \(role.rawValue) "
                + "column. Remove one of them.")
    }

    private var missing: [Role] { Role.required.filter { places[$0] == nil } }

    /// Whether `--column` has given it a column.
    package func isChosen(_ role: Role) -> Bool {
        places[role].map { choices.applied(to: start.header)[$0] != nil } ?? false
    }
}

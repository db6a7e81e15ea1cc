// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session
package import TextFormats

/// A column that no one has given a meaning. Unless its cells are harmless, a person must accept their values.
package struct UnreadColumn {
    private typealias Cell = (row: Int, text: String)

    private static let mostShown = 8
    /// More values couldn't be listed in options.
    private static let mostValues = 200
    /// Fewer different words may be all that a status has.
    private static let fewestFreeTexts = 8

    package let place: Int
    package let heading: String
    private let isHarmless: HarmlessHeadings.Test
    /// In lower case.
    private let accepted: Set<String>
    /// The values that are neither harmless nor accepted, each with the first row that has it.
    private var doubtful: [Cell] = []
    private var seen: Set<String> = []
    private var rowCount = 0
    private var isEmpty = true
    private var hasHarmlessCell = false

    /// The columns of a header that are neither read nor ignored.
    ///
    /// - Parameters:
    ///   - timesCanStop: whether a time in the past, such as under `Paid on`, may say that its row must be left out.
    ///   - test: gives the test for a heading that is harmless in this kind of table only.
    package static func all(
        in header: SavedTable.Row, read: some Sequence<Int>, choices: ColumnChoices, now: Moment = .now,
        timesCanStop: Bool = false,
        test: (_ heading: String, _ place: Int) -> HarmlessHeadings.Test? = { _, _ in nil }
    ) -> [UnreadColumn] {
        let accepted = choices.acceptedValues(under: header)
        let settled = Set(read).union(choices.applied(to: header).keys).subtracting(accepted.keys)
        return ColumnChoices.names(in: header).enumerated().filter { !settled.contains($0.offset) }.map { place, name in
            UnreadColumn(
                place: place, heading: name, accepted: accepted[place] ?? [],
                isHarmless: test(name.lettersAndDigits, place)
                    ?? HarmlessHeadings.test(for: name, at: now, timesCanStop: timesCanStop))
        }
    }

    private init(place: Int, heading: String, accepted: Set<String>, isHarmless: @escaping HarmlessHeadings.Test) {
        self.place = place
        self.heading = heading
        self.accepted = accepted
        // A person who names a value that needs no option, such as one department, means that no other may pass.
        let isNarrowed = accepted.contains { value in
            value != ColumnChoices.anyNumber && CellDate(exactly: value) == nil
                && isHarmless(value, SavedTable.Row(number: 0))
        }
        if isNarrowed { self.isHarmless = { _, _ in false } } else { self.isHarmless = isHarmless }
    }

    /// For a row that is paid. Its approval still shows that an empty cell in another row lacks one.
    mutating func record(exempt row: SavedTable.Row) {
        guard isEmpty, case let text = row[place].withoutTextFormula, !text.isEmpty else { return }
        isEmpty = Verdicts.speaksAgainst(text, underStop: Verdicts.isStop(heading: heading))
    }

    mutating func record(_ row: SavedTable.Row) {
        let text = row[place].withoutTextFormula
        rowCount += 1
        if !text.isEmpty { isEmpty = false }
        guard !hasTooManyValues else { return }
        guard !isHarmless(text, row) else {
            hasHarmlessCell = true
            return
        }
        if accepted.contains(ColumnChoices.anyNumber), text.isQuantity { return }
        let value = text.typable.lowercased()
        if !accepted.contains(value), seen.insert(value).inserted { doubtful.append((row.number, text)) }
    }

    private var hasTooManyValues: Bool { doubtful.count > Self.mostValues }

    /// An empty column needs none, unless a person expects values in it, such as an approver's name.
    package var needsDecision: Bool { !doubtful.isEmpty && (!isEmpty || !accepted.isEmpty) }

    /// The cells that seem to say that their rows must be left out.
    private var objections: [Cell] {
        let isStop = Verdicts.isStop(heading: heading)
        return doubtful.filter {
            Verdicts.speaksAgainst($0.text, underStop: isStop) || Verdicts.lacksApproval($0.text, under: heading)
        }
    }

    var hasObjections: Bool { !objections.isEmpty }

    // MARK: What a refusal offers

    private var hardlyRepeats: Bool {
        if hasTooManyValues { return true }
        guard doubtful.count * 2 > rowCount, !hasObjections else { return false }
        let areCodes = doubtful.allSatisfy {
            $0.text.count > 2 && $0.text.contains(where: \.isDigit) && CellDate(exactly: $0.text) == nil
        }
        return doubtful.count >= Self.fewestFreeTexts || areCodes && !Verdicts.isAsked(by: heading)
    }

    /// Such as days or fees, which change from file to file. Single digits may be flags.
    private var hasQuantities: Bool {
        !Verdicts.isAsked(by: heading) && doubtful.allSatisfy { $0.text.isEmpty || $0.text.isQuantity }
            && doubtful.contains { $0.text.count > 1 }
    }

    /// The values that could be verdicts in words that aren't known: a status, and any that sets its rows apart.
    private var unknowns: [Cell] {
        guard !hasQuantities, !hardlyRepeats || !accepted.isEmpty else { return [] }
        let against = Set(objections.map(\.row))
        let rest = doubtful.filter { !against.contains($0.row) }
        let setsApart = rest.count > 1 || hasHarmlessCell || !accepted.isEmpty
        guard setsApart || Verdicts.isStatus(heading: heading) else { return [] }
        return rest.filter { !Verdicts.speaksFor($0.text, under: heading) }
    }

    /// Adds the options that let its cells pass, except those that speak against their rows, or could.
    func offer(in choices: inout ColumnChoices) {
        if hasQuantities {
            choices.add(.accepted, for: heading, value: ColumnChoices.anyNumber)
            if seen.contains("") { choices.add(.accepted, for: heading) }
        } else if hardlyRepeats, accepted.isEmpty {
            choices.add(.ignored, for: heading)
        } else {
            let withheld = Set((objections + unknowns).map(\.row))
            for cell in doubtful where !withheld.contains(cell.row) {
                choices.add(.accepted, for: heading, value: cell.text)
            }
        }
    }

    /// Such as `"Bill" (row 2), "Credit Note" (row 3)`, and what to do about a value that speaks against its row.
    var question: ColumnQuestion {
        let against = objections
        let rare = against.filter { cell in !doubtful.prefix(Self.mostShown).contains { $0.row == cell.row } }
        let cells = Array(doubtful.prefix(Self.mostShown)) + rare.prefix(Self.mostShown)
        // An accepted value must have been shown.
        let shown = hasQuantities || hardlyRepeats ? cells : doubtful
        var text = shown.map { "\($0.text.isEmpty ? "empty" : $0.text.shown) (row \($0.row))" }.joined(separator: ", ")
        if shown.count < doubtful.count { text += ", and other values" }
        if let first = against.first {
            let option = ColumnChoices.option(.accepted, for: heading, value: first.text)
            text += ". Delete the rows with \(against.prefix(Self.mostShown).map(\.text.shown).joined(separator: ", "))"
            text += ", or accept each value yourself, as in \(option)"
        }
        let undecided = unknowns
        if !undecided.isEmpty {
            let options = undecided.map { ColumnChoices.option(.accepted, for: heading, value: $0.text) }
            text += ". Only if a value doesn't mean that its rows must be left out, add its option: "
            text += options.joined(separator: ", or ")
        }
        let first = against.first ?? undecided.first ?? doubtful.first
        return ColumnQuestion(heading: heading, row: first?.row ?? 0, text: text)
    }
}

/// What a person must decide about a column.
struct ColumnQuestion {
    let heading: String
    /// The first row that shows it.
    let row: Int
    let text: String
}

extension [ColumnQuestion] {
    /// - Parameter others: complete options for each other choice.
    func failure(
        _ outcome: String, before step: String, offering choices: ColumnChoices, others: [String] = []
    ) -> CommandFailure {
        let details = map { CommandFailure.Detail(label: $0.heading.shown, text: $0.text) }
        let hint = choices.options.isEmpty ? step : "\(step) Then use: \(choices.options)"
        return .refused(
            "The file has \(count == 1 ? "1 column" : "\(count) columns") that could change the result. \(outcome)",
            details: details + [.hint(hint)] + others.map { CommandFailure.Detail(label: "or", text: $0) })
    }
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
    ///   - step: what to do before accepting them, as a sentence.
    package func failure(_ outcome: String, before step: String, choices: ColumnChoices) -> CommandFailure? {
        let open = filter(\.needsDecision)
        guard !open.isEmpty else { return nil }
        var offered = choices
        for column in open { column.offer(in: &offered) }
        return open.map(\.question).failure(outcome, before: step, offering: offered)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import QuotedText
package import Session

/// What a person has said about the columns of a table, with `--column`, `--accept`, `--ignore` and `--asset`.
package struct ColumnChoices: Sendable {
    /// What to do with one column.
    package enum Choice: Equatable, Sendable {
        case ignored
        /// In lower case, without punctuation.
        case meaning(String)
        /// It may have certain values.
        case accepted
    }

    /// In `--accept`, it stands for every number.
    static let anyNumber = "<number>"

    private var choices: [(heading: String, choice: Choice, value: String)] = []
    /// The symbol for all amounts.
    package var asset: String?

    /// No choices.
    package init() {}

    /// - Parameters:
    ///   - meanings: each as `HEADING=MEANING`.
    ///   - values: each as `HEADING=VALUE`.
    package init(ignoring ignored: [String], meanings: [String], accepting values: [String] = []) throws(CommandFailure)
    {
        for text in meanings {
            guard let mark = text.lastIndex(of: "=") else { throw .misuse("--column must be HEADING=MEANING.") }
            add(.meaning(String(text[mark...]).lettersAndDigits), for: String(text[..<mark]).trimmed)
        }
        for text in values {
            guard let mark = text.firstIndex(of: "=") else { throw .misuse("--accept must be HEADING=VALUE.") }
            add(.accepted, for: String(text[..<mark]).trimmed, value: String(text[mark...].dropFirst()))
        }
        for heading in ignored { add(.ignored, for: heading.trimmed) }
    }

    mutating func add(_ choice: Choice, for heading: String, value: String = "") {
        choices.append((heading, choice, value))
    }

    package var isEmpty: Bool { choices.isEmpty }

    /// As they can be pasted into a command.
    var options: String {
        let ofAsset = asset.map { ["--asset \($0.shellWord)"] } ?? []
        return (choices.map { Self.option($0.choice, for: $0.heading, value: $0.value) } + ofAsset)
            .joined(separator: " ")
    }

    /// An option that takes only a heading, such as `--ignore`, ready to paste.
    package static func option(named name: String, for heading: String) -> String {
        "\(name) \(spelling(of: heading).shellWord)"
    }

    /// Punctuation is optional, so a heading with a line break can be typed without it.
    private static func spelling(of heading: String) -> String {
        let isPlain = heading.quoted == "\"\(heading)\"" && !heading.hasPrefix("-") && !heading.contains("=")
        return isPlain ? heading : heading.lettersAndDigits
    }

    /// An option, ready to paste.
    package static func option(_ choice: Choice, for heading: String, value: String = "") -> String {
        let typed = spelling(of: heading)
        return switch choice {
        case .ignored: option(named: "--ignore", for: heading)
        case .meaning(let meaning): "--column \("\(typed)=\(meaning)".shellWord)"
        case .accepted: "--accept \("\(typed)=\(value.typable)".shellWord)"
        }
    }

    /// How options and messages name each column. One without a heading is, for example, `column 4`.
    package static func names(in header: SavedTable.Row) -> [String] {
        header.cells.enumerated().map { $1.isEmpty || $1.allSatisfy { $0 == "-" } ? "column \($0 + 1)" : $1 }
    }

    /// By the place of the column.
    package func applied(to header: SavedTable.Row) -> [Int: Choice] {
        var applied: [Int: Choice] = [:]
        for (heading, choice, _) in choices {
            for place in Self.places(of: heading, in: header) { applied[place] = choice }
        }
        return applied
    }

    /// The values that `--accept` gives for each column, in lower case.
    func acceptedValues(under header: SavedTable.Row) -> [Int: Set<String>] {
        var values: [Int: Set<String>] = [:]
        for case (let heading, .accepted, let value) in choices {
            for place in Self.places(of: heading, in: header) {
                values[place, default: []].insert(value.typable.lowercased())
            }
        }
        return values
    }

    /// - Parameter listed: the meanings, for the error.
    package func requireMeanings(among known: [String], listed: String) throws(CommandFailure) {
        for case (let heading, .meaning(let meaning), _) in choices where !known.contains(meaning) {
            throw .misuse("In --column, the meaning of \(heading.shown) must be \(listed).")
        }
    }

    /// Refuses a header that can't be read, and a choice that would have no effect on it.
    package func requireApplicable(to header: SavedTable.Row) throws(CommandFailure) {
        if let flaw = header.flaw { throw .failed("The header in row \(header.number) cannot be read. \(flaw)") }
        let applied = applied(to: header)
        for (heading, choice, _) in choices {
            let places = Self.places(of: heading, in: header)
            guard !places.isEmpty else {
                throw .misuse("The list has no column \(heading.shown). Its headings are \(header.listed).")
            }
            guard places.allSatisfy({ applied[$0] == choice }) else {
                throw .misuse("The options give the column \(heading.shown) two meanings. Remove one of them.")
            }
        }
    }

    /// The exact spelling tells `Amount` from `Amount ($)`.
    private static func places(of heading: String, in header: SavedTable.Row) -> [Int] {
        let (names, plain) = (names(in: header), heading.lettersAndDigits)
        let exact = names.indices.filter { names[$0] == heading }
        guard exact.isEmpty, !plain.isEmpty else { return exact }
        return names.indices.filter { names[$0].lettersAndDigits == plain }
    }
}

extension SavedTable.Row {
    /// Its first cells, for a message.
    package var listed: String { cells.filter { !$0.isEmpty }.prefix(20).map(\.shown).joined(separator: ", ") }
}

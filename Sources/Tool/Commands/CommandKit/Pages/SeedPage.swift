// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Members
import Protocol
import QuotedText
import Session
import TextFormats

extension GeneratedSeed {
    /// The page for the terminal.
    ///
    /// - Parameter width: of the terminal, in columns.
    package func page(showingEntropy: Bool, width: Int? = nil) -> [String] {
        var facts = LabelledLines()
        facts.add(Self.firstFact, "\(strength.rawValue) bits")
        facts.add("Words", "\(wordCount)")
        facts.add("Language", (language ?? .english).rawValue)
        if let origin {
            facts.add("Type", origin.type.quoted)
            facts.add("Data", origin.data.quoted)
        }
        if seed != nil {
            facts.add("Passphrase", "required: the words alone do not restore this seed")
        }
        if showingEntropy {
            facts.add("Entropy", Hex.encode(entropy))
            if let seed { facts.add("Seed", Hex.encode(seed)) }
        }
        return WordColumns.lines(words, width: width) + [""] + facts.lines
    }
}

/// A phrase as numbered words in columns, easy to copy on paper.
enum WordColumns {
    /// The lines without line ends: columns of six words, each as wide as its longest word. Columns are longer if the
    /// terminal is too narrow, since it would break a word.
    static func lines(_ words: [Substring], width: Int? = nil) -> [String] {
        let layouts = [6, 8, 12, words.count].lazy.map { lines(words, rows: max($0, 1)) }
        return layouts.first { $0.allSatisfy { $0.displayWidth <= width ?? .max } } ?? lines(words, rows: words.count)
    }

    private static func lines(_ words: [Substring], rows: Int) -> [String] {
        let columns = stride(from: 0, to: words.count, by: rows).map { start in
            column(Array(words[start..<min(start + rows, words.count)]), from: start + 1)
        }
        return (0..<min(rows, words.count)).map { row in
            let cells = columns.compactMap { $0.indices.contains(row) ? $0[row] : nil }
            return cells.dropLast().joined() + (cells.last.map(Self.withoutPadding) ?? "")
        }
    }

    private static func column(_ words: [Substring], from first: Int) -> [String] {
        let cells = zip(first..., words).map { number, word in
            (number < 10 ? "   " : "  ") + "\(number). \(word)"
        }
        let width = cells.map(\.displayWidth).max() ?? 0
        return cells.map { $0.padded(to: width + 2) }
    }

    private static func withoutPadding(_ cell: String) -> String {
        var cell = cell
        while cell.hasSuffix(" ") { cell.removeLast() }
        return cell
    }
}

extension OpenedSeed {
    /// Prints the phrase, or the JSON.
    package func give(json isJSON: Bool, showingEntropy: Bool, to output: CommandOutput) throws {
        if isJSON {
            try output.json(json)
        } else {
            try output.lines(seed.page(showingEntropy: showingEntropy, width: output.width))
        }
        if let hint = seed.hint { output.remark("Note: \(hint)") }
        if output.isTerminal { output.remark(GeneratedSeed.warning) }
    }
}

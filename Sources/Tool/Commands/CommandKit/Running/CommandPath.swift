// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Contract
import Session

/// The first words of a command line, as far as they name commands.
struct CommandPath {
    /// Words that people use for one another.
    private static let synonyms = [
        ["list", "ls", "show"], ["new", "create", "generate", "add"], ["remove", "rm", "delete"], ["check", "verify"],
        ["recipient", "receiver"],
    ]
    private static let mostSuggestions = 5

    private let words: [String]
    private let command: any ParsableCommand.Type

    init(root: any ParsableCommand.Type) {
        self.init(words: [root.configuration.commandName ?? ""], command: root)
    }

    private init(words: [String], command: any ParsableCommand.Type) {
        self.words = words
        self.command = command
    }

    /// Refuses a word that stands in the place of a command and names none. The error does not repeat the word, which
    /// may be a misplaced secret.
    func requireKnownCommand(in arguments: [String]) throws(CommandFailure) {
        let (known, rest) = following(arguments.dropFirst(arguments.first == "help" ? 1 : 0))
        guard let word = rest.first, !word.hasPrefix("-"), !known.children.isEmpty else { return }
        let meant = known.resembling(word.lowercased()).prefix(Self.mostSuggestions).map {
            $0.following(rest.dropFirst()).path.text
        }
        let help = known.command is any ShortHelpCommand.Type ? "help all" : "--help"
        let hint =
            meant.isEmpty
            ? "To see the commands, run: \(known.text) \(help)" : "Did you mean: \(meant.joined(separator: ", or "))"
        throw .misuse("\(known.text) has no such command.", hint: hint)
    }

    private var text: String { words.joined(separator: " ") }
    private var name: String { words.last ?? "" }

    private var children: [CommandPath] {
        command.configuration.subcommands.map { Self(words: words + [$0.configuration.commandName ?? ""], command: $0) }
    }

    private var descendants: [CommandPath] { children.flatMap { [$0] + $0.descendants } }

    /// The longest path that the arguments spell from here, and the arguments after it.
    private func following(_ arguments: ArraySlice<String>) -> (path: CommandPath, rest: ArraySlice<String>) {
        guard let word = arguments.first, let child = children.first(where: { $0.name == word }) else {
            return (self, arguments)
        }
        return child.following(arguments.dropFirst())
    }

    /// The commands that a word may stand for: one whose noun is left out, one that resembles it, else the nearest.
    private func resembling(_ word: String) -> [CommandPath] {
        if let same = children.first(where: { $0.name == word }) { return [same] }
        let withoutNoun = children.flatMap(\.descendants).filter { $0.name == word }
        let similar = withoutNoun + children.filter { $0.resembles(word) }
        guard similar.isEmpty else { return similar }
        let nearest = FieldSuggestion.nearest(to: word, among: children.map(\.name))
        return children.filter { $0.name == nearest }
    }

    private func resembles(_ word: String) -> Bool {
        let isCutShort = word.count > 1 && name.hasPrefix(word)
        let hasSwappedLetters = name.sorted() == word.sorted()
        let isSynonym = Self.synonyms.contains { $0.contains(word) && $0.contains(name) }
        return isCutShort || hasSwappedLetters || isSynonym
    }
}

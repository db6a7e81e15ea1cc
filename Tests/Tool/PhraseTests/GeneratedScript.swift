// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// JavaScript constants with the words of Swift enums.
struct GeneratedScript {
    private static let columns = 120

    private(set) var text = """
        // SPDX-License-Identifier: MIT
        // Copyright (c) the renclave authors

        // Don't edit this file. `make snapshots` generates it from the Swift enums in ConsolePhrasesTests.swift.
        // biome-ignore-all lint/correctness/noUnusedVariables: the page's scripts share one scope

        """

    /// Adds an object with each case's words under the case's name.
    mutating func table<Phrase: CaseIterable & RawRepresentable<String>>(
        _ name: String, of type: Phrase.Type, text words: (Phrase) -> String = { $0.rawValue }
    ) {
        let entries = type.allCases.map { "\(String(describing: $0)): \(Self.literal(words($0)))" }
        text += "\n/** \(String(reflecting: type)) */\nconst \(name) = {\n\(Self.wrapped(entries))\n};\n"
    }

    /// Adds an array with the words of some cases.
    mutating func list<Phrase: CaseIterable & RawRepresentable<String>>(
        _ name: String, of type: Phrase.Type, where isIncluded: (Phrase) -> Bool
    ) {
        let entries = type.allCases.filter(isIncluded).map { Self.literal($0.rawValue) }
        text += "const \(name) = [\n\(Self.wrapped(entries))\n];\n"
    }

    private static func literal(_ words: String) -> String { words.debugDescription.replacing(#"\'"#, with: "'") }

    private static func wrapped(_ entries: [String]) -> String {
        var lines = [" "]
        for entry in entries.map({ " \($0)," }) {
            if lines[lines.count - 1].count + entry.count > columns { lines.append(" ") }
            lines[lines.count - 1] += entry
        }
        return lines.joined(separator: "\n")
    }
}

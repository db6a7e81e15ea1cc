// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Primitives
import SeedWords

extension [String] {
    /// The length of the shortest phrase.
    private static var phraseLength: Int { 12 }
    /// So many of those must be in one word list. The others may be mistyped.
    private static var fewestListed: Int { 10 }

    /// Whether a command line has a seed phrase's words in a row, with no option between them.
    var holdsPhrase: Bool {
        let words: [Substring] = flatMap { $0.split { $0.isWhitespace || $0 == "=" || $0 == "," } }
        // People number the words of a phrase.
        let runs = words.filter { $0.contains(where: \.isLetter) }.split { $0.hasPrefix("-") }
            .filter { $0.count >= Self.phraseLength }
        guard !runs.isEmpty else { return false }
        let lists = WordlistLibrary().lists
        return runs.contains { run in
            let spellings = run.map { Self.spelling(of: $0) }
            return lists.contains { Self.hasPhrase(among: spellings, from: $0) }
        }
    }

    private static func hasPhrase(among words: [[UInt8]], from list: Wordlist) -> Bool {
        var isListed: [Bool] = []
        for word in words {
            isListed.append(list.number(of: word.span) != nil)
            if isListed.suffix(phraseLength).count(where: { $0 }) >= fewestListed { return true }
        }
        return false
    }

    /// As the word lists have it: in lower case and NFKD.
    private static func spelling(of word: Substring) -> [UInt8] {
        let bytes = [UInt8](word.lowercased().utf8)
        var scratch = [UInt8](repeating: 0, count: UnicodeText.scratchBytes(for: bytes.count))
        var span = scratch.mutableSpan
        let count = UnicodeText.normalize(bytes.span, into: &span) ?? 0
        return [UInt8](scratch.prefix(count))
    }
}

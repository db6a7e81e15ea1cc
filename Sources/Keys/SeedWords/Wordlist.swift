// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol
import SecretMemory

/// An official BIP39 list: 2048 words in NFKD, found by number or by word.
///
/// The time of a look-up depends on the word. This is the only accepted exception from constant time; see
/// `docs/internals/weaknesses.md`.
package struct Wordlist: Sendable {
    /// The number of words in each list.
    package static let wordCount = 2048

    /// The language of the words.
    package let language: SeedLanguage

    /// The separator between words in an answer: U+3000 for Japanese, otherwise a space.
    package let separator: [UInt8]

    private let text: [UInt8]
    private let starts: [Int]
    private let buckets: [UInt16]

    private static let bucketCount = 8192
    private static let empty: UInt16 = 0xFFFF
    /// The first of the two bytes of each combining accent in the lists.
    private static let accentLead: UInt8 = 0xCC

    init(language: SeedLanguage, words text: [UInt8]) {
        self.language = language
        separator = language == .japanese ? Array("\u{3000}".utf8) : [0x20]
        var starts = [0]
        for (index, byte) in text.enumerated() where byte == 0x0A { starts.append(index + 1) }
        starts.append(text.count + 1)
        var buckets = [UInt16](repeating: Self.empty, count: Self.bucketCount)
        for word in 0..<(starts.count - 1) {
            var bucket = Self.bucket(text.span.extracting(starts[word]..<(starts[word + 1] - 1)))
            while buckets[bucket] != Self.empty { bucket = (bucket + 1) % Self.bucketCount }
            buckets[bucket] = UInt16(word)
        }
        self.text = text
        self.starts = starts
        self.buckets = buckets
    }

    /// The whole list as published, without the final line feed.
    package var published: [UInt8] { text }

    /// The position of a word in ``published``.
    package func range(of word: Int) -> Range<Int> {
        starts[word]..<(starts[word + 1] - 1)
    }

    /// Copies a word to `offset` of `target`.
    ///
    /// - Returns: the word's length in bytes.
    package func copy(_ word: Int, to target: inout MutableSpan<UInt8>, at offset: Int) -> Int {
        let range = range(of: word)
        target.copy(text.span.extracting(range), at: offset)
        return range.count
    }

    /// The number of a word in NFKD; `nil` if it is not in the list.
    package func number(of word: borrowing Span<UInt8>) -> Int? {
        var bucket = Self.bucket(word)
        while buckets[bucket] != Self.empty {
            let number = Int(buckets[bucket])
            if equals(word, range(of: number)) { return number }
            bucket = (bucket + 1) % Self.bucketCount
        }
        return nil
    }

    /// Whether a word in NFKD is in the list once accents are added to it.
    func hasWithAccents(_ word: borrowing Span<UInt8>) -> Bool {
        for number in 0..<Self.wordCount {
            let range = self.range(of: number)
            var (index, matched) = (range.lowerBound, 0)
            while index < range.upperBound {
                if matched < word.count, word[matched] == text[index] {
                    index += 1
                    matched += 1
                } else if text[index] == Self.accentLead {
                    index += 2
                } else {
                    break
                }
            }
            if index == range.upperBound, matched == word.count { return true }
        }
        return false
    }

    private func equals(_ word: borrowing Span<UInt8>, _ range: Range<Int>) -> Bool {
        guard word.count == range.count else { return false }
        for index in word.indices where word[index] != text[range.lowerBound + index] { return false }
        return true
    }

    /// FNV-1a, 32 bits.
    private static func bucket(_ word: borrowing Span<UInt8>) -> Int {
        var hash: UInt32 = 0x811C_9DC5
        for index in word.indices { hash = (hash ^ UInt32(word[index])) &* 0x0100_0193 }
        return Int(hash) % bucketCount
    }
}

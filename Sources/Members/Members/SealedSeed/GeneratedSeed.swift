// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol
import TextFormats

/// The answer to `POST /generate-seed`.
package struct GeneratedSeed: Sendable {
    let seedPhrase: String
    package let entropy: [UInt8]
    package let strength: SeedStrength
    package let wordCount: Int
    /// The BIP39 seed, if a passphrase was sent.
    package let seed: [UInt8]?
    /// The language, if one was requested.
    package let language: SeedLanguage?
    /// What a derived phrase is made from.
    package let origin: SeedRequest.Origin?
    /// A warning about the request.
    package let hint: String?

    /// What everyone must know who sees the words.
    package static let warning =
        "Anyone with these words can spend this wallet's funds. Write them down, then clear the screen."

    package init(_ body: JSONBody) throws(RequestError) {
        let keys = GenerateSeed.answer
        seedPhrase = String(decoding: try body[keys.phrase].bytes, as: UTF8.self)
        entropy = try body[keys.entropy]
        strength = try body[keys.strength]
        wordCount = try body[keys.wordCount]
        seed = try body[keys.seed]
        language = try body[keys.language]
        let (type, data) = (try body[keys.seedType], try body[keys.seedData])
        origin = type.flatMap { type in data.map { SeedRequest.Origin(type: type, data: $0) } }
        hint = try body[keys.hint]
    }

    /// The words without white space. U+3000 separates Japanese words.
    package var words: [Substring] { seedPhrase.split(whereSeparator: \.isWhitespace) }

    /// Whether the answer matches this request, and is complete and consistent.
    ///
    /// A missing `seed` means that the passphrase was not used. A missing `language` means that the requested word list
    /// was not used.
    package func answers(_ request: SeedRequest) -> Bool {
        strength == request.strength && wordCount == strength.wordCount && words.count == wordCount
            && words.allSatisfy { $0.unicodeScalars.allSatisfy { $0.properties.isAlphabetic || $0.isMark } }
            && entropy.count == strength.entropyBytes
            && (seed == nil) == (request.passphrase == nil) && language == request.language
            && origin?.type.utf8.map(\.self) == request.origin?.type.utf8.map(\.self)
            && origin?.data.utf8.map(\.self) == request.origin?.data.utf8.map(\.self)
    }

    /// The label of the first line after the phrase.
    package static let firstFact = "Strength"
}

extension Unicode.Scalar {
    /// In decomposed text (NFKD), accents and voicing marks are separate characters.
    fileprivate var isMark: Bool { properties.generalCategory == .nonspacingMark }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The five strengths of BIP39, in bits of entropy.
package enum SeedStrength: UInt16, Codable, CaseIterable, Sendable {
    case bits128 = 128
    case bits160 = 160
    case bits192 = 192
    case bits224 = 224
    case bits256 = 256

    /// Bytes of entropy: 16, 20, 24, 28 or 32.
    package var entropyBytes: Int { Int(rawValue) / 8 }

    /// Words of the phrase: 12, 15, 18, 21 or 24 (BIP39: one checksum bit for every 32 bits, eleven bits a word).
    package var wordCount: Int { Int(rawValue) * 33 / 32 / 11 }

    /// The strength of phrases with this number of words.
    package init?(wordCount: Int) {
        guard let match = Self.allCases.first(where: { $0.wordCount == wordCount }) else { return nil }
        self = match
    }
}

/// The ten languages of the official BIP39 word lists, in the order in which validation tries them.
package enum SeedLanguage: String, Codable, CaseIterable, Sendable {
    case english
    case japanese
    case korean
    case spanish
    case chineseSimplified = "chinese_simplified"
    case chineseTraditional = "chinese_traditional"
    case french
    case italian
    case czech
    case portuguese
}

/// Creates a phrase from fresh entropy.
package struct GenerateSeedRequest: Codable, Equatable, Sendable {
    package let strength: SeedStrength
    package let language: SeedLanguage
    /// At most ``Limits/passphraseBytes`` bytes of UTF-8.
    package let passphrase: SecretField?

    package init(strength: SeedStrength, language: SeedLanguage, passphrase: SecretField?) {
        self.strength = strength
        self.language = language
        self.passphrase = passphrase
    }
}

/// Derives a phrase from the quorum key, a type and data.
package struct DeriveSeedRequest: Codable, Equatable, Sendable {
    /// ``Limits/seedTypeBytes`` bytes of UTF-8, as received.
    package let seedType: String
    /// ``Limits/seedDataBytes`` bytes of UTF-8, as received.
    package let seedData: String
    package let strength: SeedStrength
    package let language: SeedLanguage
    /// At most ``Limits/passphraseBytes`` bytes of UTF-8.
    package let passphrase: SecretField?

    package init(
        seedType: String,
        seedData: String,
        strength: SeedStrength,
        language: SeedLanguage,
        passphrase: SecretField?
    ) {
        self.seedType = seedType
        self.seedData = seedData
        self.strength = strength
        self.language = language
        self.passphrase = passphrase
    }
}

/// The phrase that answers either request.
package struct SeedResult: Codable, Equatable, Sendable {
    package let strength: SeedStrength
    package let language: SeedLanguage
    /// UTF-8 words joined by a space, Japanese ones by U+3000.
    package let phrase: SecretField
    /// 16 to 32 bytes.
    package let entropy: SecretField
    /// The 64-byte BIP39 seed, if a passphrase was given.
    package let seed: SecretField?

    package init(
        strength: SeedStrength,
        language: SeedLanguage,
        phrase: SecretField,
        entropy: SecretField,
        seed: SecretField?
    ) {
        self.strength = strength
        self.language = language
        self.phrase = phrase
        self.entropy = entropy
        self.seed = seed
    }
}

/// Validates a phrase.
package struct ValidateSeedRequest: Codable, Equatable, Sendable {
    /// UTF-8 as the client sent it, not yet normalised.
    package let phrase: SecretField
    /// The only list to try; if absent, all of them.
    package let language: SeedLanguage?

    package init(phrase: SecretField, language: SeedLanguage?) {
        self.phrase = phrase
        self.language = language
    }
}

/// The result of validating a phrase.
package struct SeedVerdict: Codable, Equatable, Sendable {
    /// Why a phrase is invalid, with the names of the REST API.
    package enum Flaw: String, Codable, CaseIterable, Sendable {
        case unknownWord = "unknown_word"
        case badChecksum = "bad_checksum"
        case badWordCount = "bad_word_count"
    }

    package let wordCount: UInt32
    /// The list whose checksum matches; absent if the phrase is invalid.
    package let language: SeedLanguage?
    /// Absent if the phrase is valid.
    package let flaw: Flaw?
    /// The position of the first unknown word, from 0.
    package let position: UInt32?
    /// True if the unknown word is known in lower case.
    package let knownInLowerCase: Bool
    /// True if the unknown word is known with an accent, and otherwise absent.
    package let lacksAccent: Bool?

    package init(
        wordCount: UInt32,
        language: SeedLanguage?,
        flaw: Flaw?,
        position: UInt32? = nil,
        knownInLowerCase: Bool = false,
        lacksAccent: Bool? = nil
    ) {
        self.wordCount = wordCount
        self.language = language
        self.flaw = flaw
        self.position = position
        self.knownInLowerCase = knownInLowerCase
        self.lacksAccent = lacksAccent
    }
}

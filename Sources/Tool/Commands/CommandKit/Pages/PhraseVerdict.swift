// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAPI
import Protocol

/// The answer to `POST /validate-seed`.
package enum PhraseVerdict: Equatable {
    /// The strength is in bits.
    case valid(wordCount: Int, strength: Int, language: String)
    /// The position counts from 0.
    case invalid(wordCount: Int, reason: String, position: Int?, hint: String?)

    /// Electrum uses the same words, with another checksum.
    private static let otherKinds =
        "Only BIP39 phrases are read, and Electrum's own phrases aren't BIP39. Send their money to a new wallet "
        + "instead."

    package var isValid: Bool {
        switch self {
        case .valid: true
        case .invalid: false
        }
    }

    /// The lines for the terminal: the verdict, and a hint if there is one.
    ///
    /// - Parameter looksShortened: whether every word that was sent has at most four letters.
    package func lines(looksShortened: Bool) -> [String] {
        switch self {
        case .valid(let wordCount, let strength, let language):
            return ["valid: \(wordCount) words, \(strength) bits, \(language)"]
        case .invalid(_, "unknown_word", _, _) where looksShortened:
            return [
                "not valid: the words are abbreviated",
                "hint: Look up each full word in the BIP39 word list. The first four letters are enough to find it.",
            ]
        case .invalid(let wordCount, let reason, let position, let hint):
            let flaw = Self.flaw(reason, wordCount: wordCount, position: position)
            return ["not valid: \(flaw)"]
                + [hint, reason == "bad_checksum" ? Self.otherKinds : nil].compactMap { $0.map { "hint: \($0)" } }
        }
    }

    private static func flaw(_ reason: String, wordCount: Int, position: Int?) -> String {
        switch reason {
        case "unknown_word":
            (position.map { "word \($0 + 1)" } ?? "a word") + " is not in the word list"
        case "bad_checksum":
            "the checksum does not match; a word or the order of the words is wrong"
        case "bad_word_count":
            "\(wordCount) \(wordCount == 1 ? "word" : "words"); a phrase has 12, 15, 18, 21 or 24"
        default:
            reason
        }
    }
}

extension PhraseVerdict {
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = ValidateSeed.answer
        let wordCount = Int(try body[keys.wordCount])
        if try body[keys.isValid] {
            self = .valid(
                wordCount: wordCount,
                strength: Int(try body[keys.strength.required()].rawValue),
                language: try body[keys.language.reading(Text())]
            )
            return
        }
        let position = try body[keys.position].map { Int($0) }
        guard position.map({ $0 < wordCount }) ?? true else {
            throw .outOfRange(keys.position.name, expected: "the position of a word")
        }
        self = .invalid(
            wordCount: wordCount,
            reason: try body[keys.reason.reading(Text())],
            position: position,
            hint: try body[keys.hint]
        )
    }
}

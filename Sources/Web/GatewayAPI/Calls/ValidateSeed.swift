// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import Protocol

/// `POST /validate-seed`.
package enum ValidateSeed {
    /// The declaration.
    package static let call = Call(
        .post, "/validate-seed",
        "Checks whether a phrase is valid. An invalid phrase returns a normal response, not an error.",
        body: .required(Fields(request)), sample: #"'{"seed_phrase":"…"}'"#, answer: .object(Fields(answer)),
        roles: [.mnemonic, .seed], needsEntry: false)

    /// The request.
    static let request = Request()
    /// The answer.
    package static let answer = Answer()

    /// The request.
    package struct Request: FieldSet {
        let phrase = Field(
            "seed_phrase", Secret(1...Int.max),
            "The words. They are normalised to NFKD, and any run of white space counts as one space.")
        let language = Field(
            "language", Choice<SeedLanguage>().optional,
            "The word list to check against. If absent, all lists are tried in this order until one gives a "
                + "valid checksum. If none does, `reason` refers to the list that contains the most words from the "
                + "phrase.")
    }

    /// The answer.
    package struct Answer: FieldSet {
        package let isValid = Field("valid", Truth(), "Whether the phrase is valid.")
        package let wordCount = Field("word_count", Whole<UInt32>(), "The number of words in the request.")
        package let strength = Field(
            "strength", Choice<SeedStrength>().optional, "For a valid phrase: bits of entropy.")
        package let language = Field(
            "language", Choice<SeedLanguage>().optional, "For a valid phrase: its word list.")
        package let reason = Field(
            "reason", Choice<SeedVerdict.Flaw>().optional, "Why the phrase is not valid.")
        package let position = Field(
            "position", Whole<UInt32>().optional,
            "For `unknown_word`: the zero-based position of the first unknown word.")
        package let hint = Field(
            "hint", Text().optional, "A suggested fix, for example when a word is only valid in lowercase.")
    }
}

/// The request of `POST /validate-seed`.
package struct PhraseRequest: Sendable {
    package let phrase: RedactedText
    package let language: SeedLanguage?

    package init(phrase: RedactedText, language: SeedLanguage?) {
        self.phrase = phrase
        self.language = language
    }
}

extension PhraseRequest: BodyOfCall {
    private static var keys: ValidateSeed.Request { ValidateSeed.request }

    /// Reads the body.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        let body = try JSONBody(bytes, ValidateSeed.call.request)
        phrase = try body[Self.keys.phrase]
        language = try body[Self.keys.language]
    }

    package var capacity: Int { 512 + 6 * phrase.count }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(Self.keys.phrase, phrase)
        object.write(Self.keys.language, language)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Protocol

/// `POST /generate-seed`.
package enum GenerateSeed {
    /// The declaration.
    package static let call = Call(
        .post, "/generate-seed", "Creates a random phrase, or derives one from the quorum key.",
        body: .optional(Fields(request)), sample: #"'{"strength":256}'"#,
        answer: .either(Fields(answer), or: Fields(SealedSeed.answer)),
        reasons: [
            .wrongState, .entropyFailed, .sealedSeedRequired, .badPublicKey, .noManifest,
        ] + .anyCaller + .anyOperation,
        roles: [.mnemonic, .seed], needsEntry: false)

    /// The request.
    package static let request = Request()
    /// The answer.
    package static let answer = Answer()

    /// The request.
    package struct Request: FieldSet {
        package let strength = Field(
            "strength", Choice<SeedStrength>().optional,
            "Bits of entropy, for 12, 15, 18, 21 or 24 words. Defaults to 256.")
        package let passphrase = Field(
            "passphrase", Secret(0...Limits.passphraseBytes).optional,
            "The BIP39 passphrase for the seed.")
        package let language = Field(
            "language", Choice<SeedLanguage>().optional, "The word list. Defaults to `english`.")
        package let seedType = Field(
            "seed_type", Text(Limits.seedTypeBytes).optional,
            "Derives the phrase from the quorum key, together with `seed_data`.")
        package let seedData = Field(
            "seed_data", Text(Limits.seedDataBytes).optional, "Required with `seed_type`, and not allowed without it.")

        package let recipient = Field(
            "recipient", Bytes("a public key", Limits.publicKeyBytes).optional,
            "Your public key. The response is encrypted to it, so the gateway cannot read it. Required in production."
        )
        package let approvals = Field(
            "approvals", List(Object(SealedSeed.Approval.keys), 1...Limits.members).optional,
            "Approvals from members, or from other approvers listed in the rule. Send them after `approval_required`.")
        package let validUntil = Field(
            "valid_until_ms", Whole<Int64>().optional,
            "When the approvals expire, in milliseconds since 1970. Required with `approvals`.")

        package static let combinations: [Fields.Combination] = [
            .init(has: ["seed_type", "seed_data", "recipient", "approvals", "valid_until_ms"]),
            .init(has: ["seed_type", "seed_data", "recipient"], lacks: ["approvals"]),
            .init(has: ["seed_type", "seed_data"], lacks: ["recipient", "approvals", "valid_until_ms"]),
            .init(lacks: ["seed_type", "seed_data", "approvals", "valid_until_ms"]),
        ]
    }

    /// The answer.
    package struct Answer: FieldSet {
        package let phrase = Field(
            "seed_phrase", Secret(1...Int.max),
            "The words, separated by spaces (Japanese words by U+3000), in NFKD like the published word lists.")
        package let entropy = Field("entropy", Digits(16...32), "The entropy of the phrase.")
        package let strength = Field("strength", Choice<SeedStrength>(), "Bits of entropy.")
        package let wordCount = Field("word_count", Whole<Int>(12...24), "The number of words.")
        package let seed = Field(
            "seed", Digits(64).optional, "The BIP39 seed, if a passphrase was sent.")
        package let language = Field(
            "language", Choice<SeedLanguage>().optional, "The word list, if the request specified one.")
        package let seedType = Field(
            "seed_type", Text().optional, "For a derived phrase: the value from the request.")
        package let seedData = Field(
            "seed_data", Text().optional, "For a derived phrase: the value from the request.")
        package let isDeterministic = Field(
            "deterministic", Truth(),
            "`true` for a derived phrase, `false` for a random one.")
        package let hint = Field(
            "hint", Text().optional,
            "A warning about characters in the request that are easy to overlook.")
    }
}

/// The request of `POST /generate-seed`, for a random or a derived phrase.
package struct SeedRequest: Sendable {
    /// What a phrase is derived from, in addition to the quorum key.
    package struct Origin: Sendable {
        package let type: String
        package let data: String

        package init(type: String, data: String) {
            self.type = type
            self.data = data
        }
    }

    package let strength: SeedStrength?
    package let language: SeedLanguage?
    package let passphrase: RedactedText?
    /// Absent for a random phrase.
    package let origin: Origin?

    package init(
        strength: SeedStrength? = nil,
        language: SeedLanguage? = nil,
        passphrase: RedactedText? = nil,
        origin: Origin? = nil
    ) {
        self.strength = strength
        self.language = language
        self.passphrase = passphrase
        self.origin = origin
    }
}

extension SeedRequest {
    /// The answer in JSON. It is written in this module, where the compiler can specialise each field.
    ///
    /// - Parameter secret: gives the bytes of a secret field.
    package func answer(_ result: SeedResult, secret: (SecretField) -> [UInt8]) -> [UInt8] {
        var object = JSONObject()
        var keys: GenerateSeed.Answer { GenerateSeed.answer }
        object.write(keys.phrase, words: secret(result.phrase))
        object.write(keys.entropy, secret(result.entropy))
        object.write(keys.strength, result.strength)
        object.write(keys.wordCount, result.strength.wordCount)
        if let seed = result.seed { object.write(keys.seed, secret(seed)) }
        if language != nil { object.write(keys.language, result.language) }
        object.write(keys.seedType, origin?.type)
        object.write(keys.seedData, origin?.data)
        object.write(keys.isDeterministic, origin != nil)
        object.write(keys.hint, hint)
        return object.finished()
    }

    /// A warning about input that is easy to overlook and leads to another wallet.
    package var hint: String? {
        SeedHint.text(
            origin: origin.map { ($0.type, $0.data) }, passphrase: passphrase?.hasOuterSpace ?? false)
    }
}

extension SeedRequest: BodyOfCall {
    private static var keys: GenerateSeed.Request { GenerateSeed.request }

    /// Reads the body. `seed_type` or `seed_data` means that a derived phrase is requested.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package init(_ bytes: [UInt8]) throws(RequestError) {
        try self.init(JSONBody(bytes, GenerateSeed.call.request))
    }

    /// Reads the body, unless it names a recipient: only the enclave reads the values of such a body.
    ///
    /// - Throws: ``RequestError`` for the first invalid field.
    package static func unlessSealed(_ bytes: [UInt8]) throws(RequestError) -> SeedRequest? {
        let body = try JSONBody(bytes, GenerateSeed.call.request)
        return body.has(keys.recipient) ? nil : try SeedRequest(body)
    }

    /// Reads a checked body.
    package init(_ body: JSONBody) throws(RequestError) {
        strength = try body[Self.keys.strength]
        language = try body[Self.keys.language]
        passphrase = try body[Self.keys.passphrase]
        origin = try Origin(body)
    }

    package var capacity: Int { 512 + 6 * ((passphrase?.count ?? 0) + (origin?.data.utf8.count ?? 0)) }

    /// Writes the body.
    package func write(to object: inout JSONObject) {
        object.write(Self.keys.strength, strength)
        object.write(Self.keys.passphrase, passphrase)
        object.write(Self.keys.language, language)
        object.write(Self.keys.seedType, origin?.type)
        object.write(Self.keys.seedData, origin?.data)
    }
}

extension SeedRequest.Origin {
    /// Reads what a phrase is derived from; nil for a random phrase. Only a derived one can have approvals.
    package init?(_ body: JSONBody) throws(RequestError) {
        let keys = GenerateSeed.request
        let (type, data) = (try body[keys.seedType], try body[keys.seedData])
        let hasTime = body.has(keys.validUntil)
        if body.has(keys.approvals) || hasTime {
            guard body.has(keys.recipient) else { throw .missingField(body.path(keys.recipient)) }
            guard hasTime else { throw .missingField(body.path(keys.validUntil)) }
        }
        guard type != nil || data != nil || hasTime else { return nil }
        self.init(type: try body.require(type, keys.seedType), data: try body.require(data, keys.seedData))
    }
}

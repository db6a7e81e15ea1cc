// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import NIOCore
import Protocol

/// The calls that create, derive and validate phrases.
struct SeedRoutes: RouteGroup {
    let timeout: TimeAmount

    var routes: [Route] {
        [Route(GenerateSeed.call) { try generate($0) }, Route(ValidateSeed.call) { try validate($0) }]
    }

    // MARK: Generate

    private func generate(_ received: Received) throws -> Step {
        guard let request = try SeedRequest.unlessSealed(received.body) else {
            return seal(received.body, received.context)
        }
        // The enclave does not get this body, so it could not verify a signature.
        guard received.context?.needsCaller != true else { throw RequestError.tokenRequired }
        let secrets = request.passphrase.map { [$0] } ?? []
        let passphrase = request.passphrase.map { SecretField(count: $0.count) }
        let (strength, language) = (request.strength ?? .bits256, request.language ?? .english)
        let answer: @Sendable (EnclaveCall.Outcome) throws -> Answer = { outcome in
            let answer = try outcome.get()
            // Both operations have this result.
            let result = try answer.result(of: .generateSeed)
            let phrase = Answer(body: request.answer(result, secret: answer.bytes))
            return request.origin == nil ? phrase : phrase.madeWithKey
        }
        guard let origin = request.origin else {
            let fresh = GenerateSeedRequest(strength: strength, language: language, passphrase: passphrase)
            return .call(
                EnclaveCall(Payload(.generateSeed, request: fresh), secrets: secrets, timeout: timeout, answer: answer))
        }
        let derived = DeriveSeedRequest(
            seedType: origin.type, seedData: origin.data, strength: strength, language: language,
            passphrase: passphrase)
        return .call(
            EnclaveCall(Payload(.deriveSeed, request: derived), secrets: secrets, timeout: timeout, answer: answer))
    }

    // MARK: Validate

    private func validate(_ received: Received) throws -> Step {
        let body = try PhraseRequest(received.body)
        let request = ValidateSeedRequest(phrase: SecretField(count: body.phrase.count), language: body.language)
        return .ask(.validateSeed, request, secrets: [body.phrase], within: timeout) { verdict in
            .json { object in
                let keys = ValidateSeed.answer
                object.write(keys.isValid, verdict.flaw == nil)
                object.write(keys.wordCount, verdict.wordCount)
                object.write(
                    keys.strength, verdict.language.flatMap { _ in SeedStrength(wordCount: Int(verdict.wordCount)) })
                object.write(keys.language, verdict.language)
                object.write(keys.reason, verdict.flaw)
                object.write(keys.position, verdict.position)
                var hint: String?
                if verdict.knownInLowerCase { hint = "the words in a phrase must be lowercase" }
                if verdict.lacksAccent == true { hint = "the word lacks an accent; spell it as in the BIP39 word list" }
                object.write(keys.hint, hint)
            }
        }
    }
}

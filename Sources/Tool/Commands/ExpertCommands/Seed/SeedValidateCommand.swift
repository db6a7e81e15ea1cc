// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Protocol
import SecretMemory
import Session

/// `renclave seed validate`
struct SeedValidateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "validate",
        abstract: "Check the words and the checksum of a seed phrase.",
        discussion: """
            Type the phrase at a hidden prompt, or pass it in a file or on standard input. It's never accepted as an \
            argument. Line breaks, columns, commas and quotation marks are ignored. If the words are numbered, the \
            numbers determine their order.

            The exit status is 0 if the phrase is valid, and 1 otherwise.
            """
    )

    @Option(help: ArgumentHelp("Try only this word list. (default: all)", valueName: "language"))
    var language: SeedLanguage?

    @Flag(help: "Print the gateway's response as one line of JSON.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    @Argument(help: "The file that contains the phrase, or - for standard input.", completion: .file())
    var file: String?

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a word of a phrase.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError(
                "Specify one file, or - for standard input. A phrase is never accepted as an argument.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let address = try gateway.address(sending: "the phrase", in: session)
        let phrase = try WrittenPhrase(from: file, in: session)
        let looksShortened = phrase.looksShortened
        let request = PhraseRequest(phrase: RedactedText(phrase.text), language: language)
        let answer = try await GatewayClient.withClient(of: address, in: session) { client in
            try await client.call(ValidateSeed.call, request.json)
        }
        let verdict = try answer.read(ValidateSeed.call, from: address, PhraseVerdict.init)
        guard let line = answer.json else { throw answer.notUnderstood(from: address) }
        if json {
            try session.output.json(line)
        } else {
            try session.output.lines(verdict.lines(looksShortened: looksShortened))
        }
        return verdict.isValid ? .done : .failed
    }
}

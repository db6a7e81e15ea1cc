// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Protocol
import Session

/// `renclave seed generate`
struct SeedGenerateCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "generate",
        abstract: "Create a new seed phrase in the enclave.",
        discussion: """
            A passphrase changes the seed but not the words, so you need both to restore the seed. The passphrase is \
            read from a file (ignoring the trailing newline) or typed at a prompt. It's never accepted as an argument, \
            because other users could see it.

            With --manifest, the phrase is encrypted in transit and verified, as in renclave seed derive. Production \
            requires this.
            """
    )

    @Option(help: ArgumentHelp("Bits of entropy, for 12, 15, 18, 21 or 24 words.", valueName: "bits"))
    var strength = SeedStrength.bits256

    @Option(help: ArgumentHelp("The word list.", valueName: "language"))
    var language: SeedLanguage?

    @Option(
        help: ArgumentHelp("Read the passphrase from a file, or - for standard input.", valueName: "file"),
        completion: .file()
    )
    var passphraseFile: String?

    @Flag(help: "Prompt for the passphrase twice, without displaying it.")
    var passphrasePrompt = false

    @Flag(help: "Show the entropy and, with a passphrase, the seed.")
    var showEntropy = false

    @Flag(help: "Print the gateway's response as one line of JSON, including the entropy.")
    var json = false

    @OptionGroup var proof: EnclaveProofOptions

    @OptionGroup var gateway: GatewayOptions

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a passphrase.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError(
                "Unexpected argument. To set a passphrase, use --passphrase-file or --passphrase-prompt."
            )
        }
        guard passphraseFile == nil || !passphrasePrompt else {
            throw ValidationError("Use either --passphrase-file or --passphrase-prompt, not both.")
        }
        guard !proof.accepted.isGiven || proof.manifest != nil else {
            throw ValidationError(
                "--root and --policy require --manifest with your own copy of the enclave's manifest.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let address = try gateway.address(sending: "the words", in: session)
        let passphrase: RedactedText? =
            switch try NewPassphrase.read(file: passphraseFile, prompt: passphrasePrompt, in: session) {
            case .some(let passphrase): RedactedText(passphrase)
            case .none: nil
            }
        let request = SeedRequest(strength: strength, language: language, passphrase: passphrase)
        let seed = try await ask(request, at: address, in: session)
        try seed.give(json: json, showingEntropy: showEntropy, to: session.output)
        return .done
    }

    private func ask(
        _ request: SeedRequest, at address: GatewayAddress, in session: CommandSession
    ) async throws -> OpenedSeed {
        guard proof.isGiven else {
            let answer = try await GatewayClient.withClient(of: address, in: session) { client in
                try await client.call(GenerateSeed.call, request.json)
            }
            let seed = try answer.read(GenerateSeed.call, from: address, GeneratedSeed.init)
            guard seed.answers(request), let line = answer.json else { throw answer.notUnderstood(from: address) }
            return OpenedSeed(seed: seed, json: line)
        }
        let (manifest, trust) = try proof.read(in: session)
        let exchange = try SealedSeedExchange(request, manifest: manifest, trust: trust)

        return try await GatewayClient.withClient(of: address, in: session) { client in
            guard case .opened(let seed) = try await exchange.ask(client) else {
                throw CommandFailure.failed(
                    "The gateway unexpectedly asked for approvals. A random phrase doesn't need any.")
            }
            return seed
        }
    }
}

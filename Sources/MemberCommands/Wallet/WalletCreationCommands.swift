// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Primitives
import Protocol
import Quorum
import SecretMemory
import SeedWords
import TextFormats
import Wallets

/// `renclave wallet new`
struct WalletNewCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Create a wallet whose phrase no one sees.",
        discussion: "The file holds the wallet, sealed with the quorum key. The enclave keeps no copy, so back it up.")

    @OptionGroup var target: NewWalletOptions

    @Option(help: ArgumentHelp("Bits of entropy, for 12, 15, 18, 21 or 24 words.", valueName: "bits"))
    var strength = SeedStrength.bits256

    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let source = WalletSource(strength: strength, passphrase: try target.prepare(in: session))
        return try await access.withClient(in: session) { client in
            let nonce = Hex.encode(try AttestationNonce.fresh())
            let created = try await client.ask(.create, source) {
                target.write(to: &$0)
                $0.write(WalletCalls.request.nonce, nonce)
            }
            return try await target.save(created, source.passphrase, client, json: format.json, in: session)
        }
    }
}

/// `renclave wallet import`
struct WalletImportCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Seal an existing seed phrase as a wallet.",
        discussion: "The phrase is encrypted to the attested enclave, so the gateway cannot read it.")

    @OptionGroup var target: NewWalletOptions

    @Option(
        help: ArgumentHelp("Read the phrase from a file, or - for standard input. (default: ask)", valueName: "file"),
        completion: .file())
    var phraseFile: String?

    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard !access.insecureDevelopment else {
            throw ValidationError("A phrase is sent only to a verified enclave. Name your quorum file with --quorum.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([phraseFile, target.passphrase.passphraseFile])
        let source = WalletSource(passphrase: try target.prepare(in: session))
        return try await access.withClient(in: session) { client in
            let phrase = try CommandFailure.explaining {
                try ImportedPhrase(WrittenPhrase(from: phraseFile, in: session), target.language, source.passphrase)
            }
            var created = try await send(phrase, source, client)
            for _ in 1..<WalletClient.attempts where GatewayRefusal(created.answer)?.reason == Reason.badPhrase.rawValue
            {
                created = try await send(phrase, source, client)
            }
            return try await target.save(
                created, source.passphrase, client, expecting: phrase.names, json: format.json, in: session)
        }
    }

    private func send(
        _ phrase: ImportedPhrase, _ source: WalletSource, _ client: WalletClient
    ) async throws -> WalletClient.Exchange {
        guard let trust = client.trust else { throw CommandFailure.forged }
        let live = try await trust.liveKey(from: client.gateway)
        let envelope = try CommandFailure.explaining {
            try phrase.json.withBytes {
                try Envelope.seal($0, to: live.key, entropy: EntropySource(), memory: .guarded)
            }
        }
        return try await client.ask(.create, source) {
            target.write(to: &$0)
            $0.write(WalletCalls.request.sealedPhrase, Hex.encode(envelope))
        }
    }
}

/// A valid phrase as the enclave expects it, and the names that its wallet must have.
private final class ImportedPhrase: Sendable {
    let json: SecretBytes
    let names: WalletNames

    init(_ written: borrowing WrittenPhrase, _ language: SeedLanguage?, _ passphrase: RedactedText?) throws {
        let (arena, library) = (try SecretArena([.init(bytes: 4096, slots: 12)]), WordlistLibrary())
        var validation = try PhraseValidation(library: library, arena: arena)
        let verdict = try written.text.withBytes { try validation.verdict(on: $0, language: language) }
        guard let language = verdict.language, let strength = SeedStrength(wordCount: Int(verdict.wordCount)) else {
            let lines = PhraseVerdict.invalid(
                wordCount: Int(verdict.wordCount), reason: verdict.flaw?.rawValue ?? "",
                position: verdict.position.map(Int.init),
                hint: nil
            ).lines(looksShortened: written.looksShortened)
            throw CommandFailure.failed("The phrase is \(lines[0]). Nothing was sent.")
        }
        let words = try Mnemonic(strength: strength, arena: arena) { entropy in
            validation.withEntropy { known in entropy.withMutableBytes { $0.copy(known, at: 0) } }
        }.phrase(in: library[language], separator: [0x20], arena: arena)
        let (head, tail) = (Array(#"{"seed_phrase":""#.utf8), Array(#""}"#.utf8))
        names = try WalletNames(phrase: words, passphrase: passphrase?.bytes ?? [], arena: arena)
        // Spaces fill the rest, because the length would tell the gateway something about the words.
        var json = try arena.lend(count: Limits.walletPhraseBytes)
        json.withMutableBytes { json in
            json.update(repeating: 0x20)
            json.copy(head.span, at: 0)
            words.withBytes { json.copy($0, at: head.count) }
            json.copy(tail.span, at: head.count + words.count)
        }
        self.json = json
    }
}

/// What both commands that create a wallet have.
struct NewWalletOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp("Where to save the sealed wallet, such as hot.wallet.", valueName: "file"),
        completion: .file())
    var file: String

    @Option(help: ArgumentHelp("A note of up to 64 bytes, which is sealed with the wallet.", valueName: "text"))
    var label: String?

    @Option(help: ArgumentHelp("The word list of the phrase.", valueName: "language"))
    var language: SeedLanguage?

    @OptionGroup var passphrase: WalletPassphraseOptions

    /// Checks that the file can be written, and reads the passphrase.
    fileprivate func prepare(in session: CommandSession) throws(CommandFailure) -> RedactedText? {
        guard !MemberFiles.exists(file) else {
            throw .failed(
                "\(file) already exists. Nothing was written.", hint: "Choose another name for the new wallet.")
        }
        try NewSecretOptions.demandRoom(for: file, force: false)
        try BootAnswerFile.demandWritable(file)
        return try passphrase.read(in: session)
    }

    fileprivate func write(to object: inout JSONObject) {
        object.write(WalletCalls.request.label, label)
        object.write(WalletCalls.source.language, language)
    }

    fileprivate func save(
        _ created: WalletClient.Exchange, _ passphrase: RedactedText?, _ client: WalletClient,
        expecting expected: WalletNames? = nil, json: Bool, in session: CommandSession
    ) async throws -> CommandStatus {
        let sealed = try created[WalletCalls.answer.wallet]
        try await client.check(sealed, of: created)
        let names = try await client.names(of: WalletSource(sealed: sealed, passphrase: passphrase))
        guard try created[WalletCalls.answer.identifier] == names.identifier, expected ?? names == names else {
            throw CommandFailure.forged
        }
        let (identifier, fingerprint) = (Hex.encode(names.identifier), Hex.encode(names.fingerprint))
        let line = JSONValue.fields([
            "wallet": .string(sealed), "wallet_id": .string(identifier), "fingerprint": .string(fingerprint),
            "label": label.map(JSONValue.string),
        ]).line
        try FileBatch.write(
            Array("\(line)\n".utf8).span, to: file, mode: 0o600, force: false, remarkingOn: session.output)
        let rows = [("Wallet", file), ("Wallet id", identifier), ("Fingerprint", fingerprint)]
        try json ? session.output.json(line) : session.output.lines(LabelledLines(rows).lines)
        session.output.remark("Back up \(file). The enclave keeps no copy of the wallet.")
        return .done
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Intent
import KeyImport
import Members
import Networks
import Primitives
import Protocol
import Quorum
import QuotedText
import SecretMemory
import SeedWords
import Session
import TextFormats
import Wallets

/// `renclave wallet new`
struct WalletNewCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "new", abstract: "Create a wallet whose phrase no one sees.",
        discussion: """
            The file contains the wallet, sealed with the quorum key. The enclave doesn't keep a copy, so back up the \
            file.
            """,
        examples: ["renclave wallet new hot.wallet --label payouts"])

    @OptionGroup var target: NewWalletOptions

    @Option(help: ArgumentHelp("Bits of entropy, for 12, 15, 18, 21 or 24 words.", valueName: "bits"))
    var strength = SeedStrength.bits256

    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func run(in session: CommandSession) async throws -> CommandStatus {
        let source = WalletSource(strength: strength, passphrase: try target.prepare(in: session))
        return try await access.withClient(mayPrecedeRules: true, in: session) { client in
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
struct WalletImportCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Seal an existing seed phrase or private key as a wallet.",
        discussion: """
            The secret is encrypted to the attested enclave, so the gateway cannot read it. A phrase provides keys for \
            all chains. A single key, from --key-file, keeps its address and signs only for --chain.
            """,
        examples: [
            "renclave wallet import old.wallet --chain solana",
            "renclave wallet import old.wallet --key-file keystore.json --chain ethereum",
        ])

    @OptionGroup var target: NewWalletOptions

    @Option(
        help: ArgumentHelp("Read the phrase from a file, or - for standard input. (default: ask)", valueName: "file"),
        completion: .file())
    var phraseFile: String?

    @OptionGroup var single: KeyFileOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard !access.insecureDevelopment else {
            let secret = single.keyFile == nil ? "phrase" : "key"
            throw ValidationError(
                """
                A \(secret) can only be sent to a verified enclave. Omit --insecure-development, and pass your \
                quorum file with --quorum.
                """)
        }
        guard single.keyFile != nil else { return }
        guard phraseFile == nil, target.language == nil else {
            throw ValidationError(
                "--phrase-file and --language apply only to a seed phrase, and can't be combined with --key-file.")
        }
        guard target.passphrase.passphraseFile == nil, !target.passphrase.passphrasePrompt else {
            throw ValidationError("A single key has no passphrase. For a keystore's password, use --password-file.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([
            phraseFile, target.passphrase.passphraseFile, single.keyFile, single.passwordFile,
        ])
        return try await access.withClient(mayPrecedeRules: true, in: session) { client in
            // No one should type a secret for a call that cannot pass.
            try await client.requireCallerUnderRules()
            let source = WalletSource(passphrase: try target.prepare(in: session))
            if let key = try single.read(in: session) {
                let created = try await create(source, client, field: WalletCalls.request.sealedKey) { live in
                    try Self.envelope(of: key.textForEnclave(), to: live)
                }
                return try await target.save(created, of: key, client, json: format.json, in: session)
            }
            let phrase = try readPhrase(with: source.passphrase, in: session)
            let created = try await create(source, client, field: WalletCalls.request.sealedPhrase) { live in
                try Self.envelope(of: phrase.json, to: live)
            }
            let status = try await target.save(
                created, source.passphrase, client, expecting: phrase.names, json: format.json, in: session)
            let sealed = WalletSource(sealed: try created[WalletCalls.answer.wallet], passphrase: source.passphrase)
            await showFirstAddress(of: sealed, client, on: session.output)
            return status
        }
    }

    /// Any phrase gives a wallet, so only its address shows that it's the one with the money.
    private func showFirstAddress(of wallet: WalletSource, _ client: WalletClient, on output: CommandOutput) async {
        guard let network = single.namedNetwork else {
            return output.remark(
                "To compare its first address with your wallet app, run: renclave wallet address "
                    + "\(target.file.shellWord) --chain CHAIN")
        }
        do {
            let address = try await client.firstAddress(of: wallet, on: network)
            output.remark("The first address on \(network.name) is \(address), at \(network.defaultPath).")
            output.remark("If your wallet app shows another address, it uses another path or passphrase.")
        } catch {
            output.remark("Warning: The first address couldn't be read. \((error as? CommandFailure)?.sentence ?? "")")
        }
    }

    private func readPhrase(
        with passphrase: RedactedText?, in session: CommandSession
    ) throws(CommandFailure) -> ImportedPhrase {
        let text = try WrittenPhrase.text(from: phraseFile, in: session) {
            WrittenPhrase.isWhole($0) || WrittenKey.isKey($0)
        }
        return try CommandFailure.explaining {
            try text.withBytes { text in
                do {
                    return try ImportedPhrase(WrittenPhrase(text), target.language, passphrase)
                } catch  where WrittenKey.isKey(text) {
                    throw CommandFailure.failed(
                        "This is a private key, not a seed phrase. Nothing was sent.",
                        hint: "Import it with --key-file FILE --chain CHAIN.")
                }
            }
        }
    }

    /// Behind a load balancer, an envelope can reach another enclave than the one that it is for.
    private func create(
        _ source: WalletSource, _ client: WalletClient, field: Field<Maybe<Text>>,
        envelope: (_ live: QuorumPublicKey) throws -> [UInt8]
    ) async throws -> WalletClient.Exchange {
        guard let trust = client.trust else { throw CommandFailure.forged }
        func send() async throws -> WalletClient.Exchange {
            let live = try await trust.liveKey(from: client.gateway)
            let sealed = try CommandFailure.explaining { try envelope(live.key) }
            return try await client.ask(.create, source) {
                target.write(to: &$0)
                $0.write(field, Hex.encode(sealed))
            }
        }
        var created = try await send()
        for _ in 1..<WalletClient.attempts where GatewayRefusal(created.answer)?.reason == Reason.badPhrase.rawValue {
            created = try await send()
        }
        return created
    }

    private static func envelope(of text: borrowing SecretBytes, to live: QuorumPublicKey) throws -> [UInt8] {
        try text.withBytes { try Envelope.seal($0, to: live, entropy: EntropySource(), memory: .guarded) }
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
            throw CommandFailure.failed(
                "The phrase is \(lines[0]). Nothing was sent.",
                hint: lines.dropFirst().first.map { String($0.trimmingPrefix("hint: ")) })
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

    @Option(help: ArgumentHelp("The language of the phrase's word list.", valueName: "language"))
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
        try write(sealed, names, of: nil, json: json, in: session)
        // The rules can't name a wallet with a passphrase.
        if passphrase == nil { await upload(to: client.gateway.address, in: session) }
        return .done
    }

    /// Saves an imported key, once the enclave has proven that the sealed text has the key's address.
    fileprivate func save(
        _ created: WalletClient.Exchange, of key: PlainKey, _ client: WalletClient, json: Bool,
        in session: CommandSession
    ) async throws -> CommandStatus {
        let sealed = try created[WalletCalls.answer.wallet]
        try await client.check(sealed, of: created)
        guard try created[WalletCalls.answer.identifier] == key.names.identifier else { throw CommandFailure.forged }
        let opened = try await client.ask(.address, WalletSource(sealed: sealed, expected: key.names.identifier)) {
            $0.write(WalletCalls.request.chain, key.network)
        }
        let address = try opened[WalletCalls.answer.address]
        try await client.check(address, of: opened)
        guard address == key.address.description else { throw CommandFailure.forged }
        try write(sealed, key.names, of: key, json: json, in: session)
        await upload(to: client.gateway.address, in: session)
        session.output.remark(
            "Anyone with the original key can bypass your limits. Once the wallet has made a payment, delete "
                + "all old copies of the key, including backups. If a copy may have leaked, move the money to a new "
                + "wallet.")
        return .done
    }

    /// For a user with an invitation. The wallet is saved, so a failure is only a warning.
    private func upload(to address: GatewayAddress, in session: CommandSession) async {
        guard (try? Profiles(in: session).invitation(for: address)) != nil else { return }
        do {
            try await WalletUploadCommand.upload(file, to: address, in: session)
        } catch {
            session.output.remark(
                "Warning: The wallet wasn't uploaded to the gateway. \((error as? CommandFailure)?.sentence ?? "")")
            session.output.remark("To try again, run: renclave wallet upload \(file.shellWord)")
        }
    }

    private func write(
        _ sealed: String, _ names: WalletNames, of key: PlainKey?, json: Bool, in session: CommandSession
    ) throws {
        let (identifier, fingerprint) = (Hex.encode(names.identifier), Hex.encode(names.fingerprint))
        let line = JSONValue.fields([
            "wallet": .string(sealed), "wallet_id": .string(identifier), "fingerprint": .string(fingerprint),
            "label": label.map(JSONValue.string), "chain": key.map { .string($0.network.name) },
            "address": key.map { .string($0.address.description) }, "public_key": key.map { .hex($0.point) },
        ]).line
        try FileBatch.write(
            Array("\(line)\n".utf8).span, to: file, mode: 0o600, force: false, remarkingOn: session.output)
        var rows = LabelledLines([("Wallet", file), ("Wallet id", identifier)])
        if let key {
            rows.add("Chain", key.network.name)
            rows.add("Address", key.address.description)
        } else {
            rows.add("Fingerprint", fingerprint)
        }
        try json ? session.output.json(line) : session.output.lines(rows.lines)
        session.output.remark("Back up \(file). The enclave doesn't keep a copy of the wallet.")
    }
}

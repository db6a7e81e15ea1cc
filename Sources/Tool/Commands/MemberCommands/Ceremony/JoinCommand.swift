// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave join`
struct JoinCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "join",
        abstract: "Create your key as a member of a quorum, or as a paying program.",
        discussion: """
            A member's secret key stays on this machine, protected by a passphrase. With --invitation, your public key \
            is uploaded to the gateway, and later commands use that gateway. Otherwise, send NAME.pub to the person \
            who adds you. Either way, read the eight words to that person. Running the command again shows the same \
            key.

            With a paying program's invitation, the command creates the caller's key, and downloads the quorum file \
            after you have compared its words with a member. Later commands use both.

            With --pkcs11, the key stays on a hardware token. Commands ask for its PIN, or read it from the file in \
            RENCLAVE_PIN_FILE. Existing keys on the token are never overwritten.
            """,
        examples: ["renclave join treasury --invitation alice.invitation"]
    )

    @Argument(help: "The name to save the quorum under on this machine, such as treasury.")
    var quorum: String

    @Option(
        help: ArgumentHelp(
            "Your name in the quorum. (default: the invitation's, else your user name)", valueName: "name"))
    var name: String?

    @Option(
        help: ArgumentHelp("Save this gateway invitation in your profile.", valueName: "file"), completion: .file()
    )
    var invitation: String?

    @Option(
        help: ArgumentHelp("Read the new passphrase from a file, or - for standard input.", valueName: "file"),
        completion: .file())
    var passphraseFile: String?

    @Flag(help: "Save the secret key without a passphrase.")
    var noPassphrase = false

    @OptionGroup var hardware: TokenOptions

    @Flag(help: "Create a new key to replace yours in a change of members. The old one is kept until you retire it.")
    var renew = false

    @Flag(help: "Print one JSON object: secret_file, public_key_file, public_key, fingerprint, words.")
    var json = false

    @OptionGroup var comparison: ComparisonOptions

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Secrets are never accepted as arguments.")
        }
        for name in [quorum, name].compactMap(\.self) {
            guard KeyName(name) != nil else { throw ValidationError("A name \(KeyName.rule).") }
        }
        guard passphraseFile == nil || !noPassphrase else {
            throw ValidationError("Use either --passphrase-file or --no-passphrase, not both.")
        }
        guard hardware.module == nil || (passphraseFile == nil && !noPassphrase) else {
            throw ValidationError("A key on a token has no passphrase. Type its PIN, or set RENCLAVE_PIN_FILE.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([invitation, passphraseFile])
        let invitation = try invitation.map { try Invitation.read($0, in: session) }
        let invited = invitation ?? (try? Profiles(in: session).read(quorum))?.gateways.first
        if let invited, invited.role == Role.seed.rawValue, name == nil, hardware.module == nil {
            let profile = try keep(invitation, in: session) ?? Profiles(in: session).read(quorum)
            try await CallerJoining(profile: profile, invitation: invited, comparison: comparison, session: session)
                .run(json: json)
        } else {
            try await joinAsMember(with: invitation, at: invited?.address, in: session)
        }
        return .done
    }

    private func keep(_ invitation: Invitation?, in session: CommandSession) throws(CommandFailure) -> Profile? {
        guard let invitation else { return nil }
        let profile = try Profiles(in: session).change(quorum) { $0.add(invitation) }
        session.remarkOnKept(invitation, in: profile)
        return profile
    }

    private func joinAsMember(
        with invitation: Invitation?, at address: GatewayAddress?, in session: CommandSession
    ) async throws {
        let name = try ownName(invitation, in: session)
        let folder = try MemberKeyring(in: session).folder(of: quorum)
        let (place, isKnown) = place(for: name, in: folder)
        let (secretPath, keptPath) = ("\(place).secret", "\(place).pub")
        if !isKnown {
            try createKey(secretPath, keptPath, folder, in: session)
        } else if !MemberFiles.exists(secretPath) {
            throw CommandFailure.failed(
                "You have already joined \(quorum.quoted), but your secret key \(secretPath) is missing.",
                hint: """
                    Restore it from your backup. If you have none, the other members must replace you with renclave \
                    ceremony members.
                    """)
        }
        let onToken = KeyFile.onToken(secretPath, in: session)
        guard hardware.module == nil || onToken != nil else {
            throw CommandFailure.failed(
                "You have already joined \(quorum.quoted) with a key stored in a file.",
                hint: "To move to the token, add --renew.")
        }
        if isKnown, passphraseFile != nil, onToken == nil, KeyFile.lacksPassphrase(secretPath, in: session) {
            throw CommandFailure.failed(
                "You have already joined \(quorum.quoted) with a key that has no passphrase. It wasn't changed.",
                hint: "To set one, run: renclave key passphrase \(secretPath.shellWord) --new-passphrase-file FILE")
        }
        let key = try PublicKeyFile.read(keptPath, "public key", in: session)
        let publicPath = "\(name).pub"
        if renew || !MemberFiles.exists(publicPath) {
            try FileBatch.write(
                PublicKeyFile.text(of: key).span, to: publicPath, mode: 0o644, force: renew, remarkingOn: session.output
            )
        } else if try PublicKeyFile.read(publicPath, "public key", in: session) != key {
            throw CommandFailure.failed(
                "\(publicPath) in this directory contains a different key.",
                hint: "Run the command in another directory.")
        }
        if isKnown { session.output.remark("You have already joined \(quorum.quoted). This is your key.") }
        _ = try keep(invitation, in: session)
        let isUploaded = await upload(JoinedMember(name: name, quorum: quorum, key: key), to: address, in: session)
        try say(key, onToken, secretPath, publicPath, isUploaded: isUploaded, to: session.output)
    }

    /// The key exists in any case, and can travel as a file.
    private func upload(_ member: JoinedMember, to address: GatewayAddress?, in session: CommandSession) async -> Bool {
        guard let address else { return false }
        do {
            try await GatewayClient.withClient(of: address, in: session) {
                try await $0.upload(.memberKey, named: member.name, member.content)
            }
            return true
        } catch {
            let cause = (error as? CommandFailure)?.sentence ?? ""
            session.output.remark("Warning: Your public key wasn't uploaded to the gateway. \(cause)")
            session.output.remark("To try again, run: renclave join \(quorum.shellWord)")
            return false
        }
    }

    /// The path of the member's newest key without its ending, and whether the key exists. Renewed keys are numbered.
    private func place(for name: String, in folder: String) -> (String, Bool) {
        let places = (1...999).map { Directory.path(of: $0 == 1 ? name : "\(name).\($0)", in: folder) }
        // The first ones may be retired.
        guard let last = places.lastIndex(where: { MemberFiles.exists("\($0).pub") }) else { return (places[0], false) }
        return renew ? (places[min(last + 1, places.count - 1)], false) : (places[last], true)
    }

    private func ownName(_ invitation: Invitation?, in session: CommandSession) throws(CommandFailure) -> String {
        let invited = invitation ?? (try? Profiles(in: session).read(quorum))?.gateways.first
        let names = [invited?.name, session.environment("USER") ?? session.environment("LOGNAME")]
            .compactMap(\.self)
        let folder = try MemberKeyring(in: session).folder(of: quorum)
        let files = Directory.files(in: folder).filter { $0.hasSuffix(".pub") }
        // A member who joined before the invitation came must not get a second key.
        let joined = names.first { name in files.contains { $0.hasPrefix("\(name).") } }
        guard let name = [name, joined, names.first].compactMap(\.self).first, KeyName(name) != nil
        else { throw .misuse("Can't determine your name.", hint: "Add --name with your name in the quorum.") }
        return name
    }

    private func createKey(
        _ secretPath: String, _ publicPath: String, _ folder: String, in session: CommandSession
    ) throws(CommandFailure) {
        if let file = try hardware.enroll(label: "renclave \(quorum)", in: session) {
            return try keep(file, secretPath, publicPath, folder, in: session)
        }
        if try MemberKeyring(in: session).keysOnTokens(in: session).contains(where: { $0.path.hasPrefix("\(folder)/") })
        {
            session.output.remark(
                "Note: You have a key on a hardware token. Without --pkcs11, the new key is stored in a file.")
        }
        let passphrase = try NewSecretOptions.memberPassphrase(
            file: passphraseFile, isRefused: noPassphrase, in: session)
        let batch = FileBatch(force: false, remarkingOn: session.output)
        try batch.makeDirectory(folder)
        _ = try batch.publishNewKey(secretPath: secretPath, publicPath: publicPath, passphrase: passphrase)
    }

    private func keep(
        _ file: TokenKeyFile, _ secretPath: String, _ publicPath: String, _ folder: String, in session: CommandSession
    ) throws(CommandFailure) {
        // Also those of other quorums: retiring a key in one must not take a share in another.
        let earlier = try MemberKeyring(in: session).publicKeyFiles().compactMap {
            try? PublicKeyFile.read($0, "public key", in: session)
        }
        let points = [file.publicKey.encryptionPoint, file.publicKey.signingPoint]
        guard !earlier.contains(where: { points.contains($0.encryptionPoint) || points.contains($0.signingPoint) })
        else {
            throw .failed(
                "You have already joined with one of the keys on this token.",
                hint: """
                    Create two new keys in empty slots. Do not overwrite the existing keys: you need them to decrypt \
                    your share.
                    """)
        }
        let batch = FileBatch(force: false, remarkingOn: session.output)
        try batch.makeDirectory(folder)
        try batch.stage(file.text.span, for: secretPath, mode: 0o600)
        // Last, because it says that there is a key.
        try batch.stage(PublicKeyFile.text(of: file.publicKey).span, for: publicPath, mode: 0o644)
        try batch.publish()
    }

    private func say(
        _ key: QuorumPublicKey, _ onToken: TokenKeyFile?, _ secretPath: String, _ publicPath: String,
        isUploaded: Bool, to output: CommandOutput
    ) throws {
        let words = try SpokenWords(of: key)
        guard !json else {
            return try output.json(
                JSONValue.fields([
                    "secret_file": .string(secretPath), "public_key_file": .string(publicPath),
                    "public_key": .hex(key.bytes), "fingerprint": .hex(key.fingerprint),
                    "words": .string(words.text),
                ]).line)
        }
        var rows = LabelledLines()
        rows.add("Secret key", secretPath)
        if let onToken { rows.add("On the token", onToken.token.description) }
        rows.add("Public key", publicPath)
        rows.add("Words", words.text)
        try output.lines(rows.lines)
        output.remark(
            isUploaded
                ? "Your public key is uploaded. In a call, read the words to the person who adds you."
                : "Send \(publicPath) to the person who starts the ceremony, and read the words to them.")
        output.remark(
            onToken == nil
                ? "Back up the secret key and its passphrase. If you lose either, you lose your share."
                : "Back up the file, which points to the token. If you lose the token, you lose your share.")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Members
import Quorum
import SecretMemory
import Session
import TextFormats

/// `renclave share combine`
struct ShareCombineCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "combine",
        abstract: "Rebuild the quorum key from decrypted shares, without an enclave.",
        discussion: """
            Use this for disaster recovery, on an offline machine. Anyone who has the output file has the quorum key. \
            The file is written only if the shares produce exactly the expected key. With --genesis, an error also \
            identifies which share is wrong. The command asks for a passphrase for the file, so a script needs \
            --passphrase-file or --no-passphrase.
            """
    )

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "The decrypted shares: 33 bytes each, raw, in hexadecimal or as a JSON array.", valueName: "file"),
        completion: .file()
    )
    var share: [String]

    @Option(help: ArgumentHelp("The public quorum key.", valueName: "file"), completion: .file())
    var publicKey: String?

    @Option(
        help: ArgumentHelp("The genesis result: the gateway's response, or genesis_output.", valueName: "file"),
        completion: .file()
    )
    var genesis: String?

    @Option(help: ArgumentHelp("Where to write the secret quorum key.", valueName: "file"), completion: .file())
    var output: String

    @OptionGroup var writing: NewSecretOptions

    @Flag(help: "Save the quorum key without a passphrase, in a format that QuorumOS can read.")
    var noPassphrase = false

    @Flag(help: "Print one JSON object: secret_file, public_key, fingerprint.")
    var json = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. List the share files after --share.")
        }
        guard (publicKey == nil) != (genesis == nil) else {
            throw ValidationError("Use either --public-key or --genesis.")
        }
        guard (2...ShareCollection.maximumCount).contains(share.count) else {
            throw ValidationError("Specify between 2 and \(ShareCollection.maximumCount) shares.")
        }
        try writing.validate(refusingPassphrase: noPassphrase)
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput(share + [publicKey, genesis, writing.passphraseFile], writing: [output])
        try writing.demandTerminal(in: session)
        try writing.demandRoom(for: output)
        let target = try target(in: session)
        let shares = try GivenShares(reading: share, in: session)
        if let record = target.record { try shares.check(against: record) }
        let pair = try shares.key(expecting: target.key)
        let passphrase = try NewSecretOptions.memberPassphrase(
            file: writing.passphraseFile, isRefused: noPassphrase, in: session)
        try KeyFile.text(of: pair, passphrase: passphrase).withBytes { text throws(CommandFailure) in
            try FileBatch.write(text, to: output, mode: 0o600, force: writing.force, remarkingOn: session.output)
        }
        try say(pair.publicKey, to: session.output)
        return .done
    }

    /// The key that the shares must produce.
    private func target(
        in session: CommandSession
    ) throws(CommandFailure) -> (key: QuorumPublicKey, record: GenesisRecord?) {
        guard let genesis else {
            return (try PublicKeyFile.read(publicKey ?? "", "public key", in: session), nil)
        }
        let record = try GenesisRecord(reading: MemberFiles.read(genesis, "genesis", in: session))
        return (record.quorumKey, record)
    }

    private func say(_ key: QuorumPublicKey, to screen: CommandOutput) throws(OutputError) {
        let fingerprint = Hex.encode(key.fingerprint)
        guard !json else {
            return try screen.json(
                JSONValue.fields([
                    "secret_file": .string(output),
                    "public_key": .hex(key.bytes),
                    "fingerprint": .string(fingerprint),
                ]).line
            )
        }
        var rows = LabelledLines()
        rows.add("Quorum key", output)
        rows.add("Fingerprint", fingerprint)
        try screen.lines(rows.lines)
        screen.remark(
            "This file contains the whole quorum key. Move it to where it's needed, and destroy every other copy.")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Primitives
import Protocol
import Quorum
import SecretMemory
import Session

/// `renclave share decrypt`
struct ShareDecryptCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "decrypt",
        abstract: "Decrypt your share of a quorum key.",
        discussion: """
            Reads the share from a QuorumOS share file (--share) or from a genesis result (--genesis), which is the \
            gateway's response or QuorumOS's genesis_output. A genesis is used only if all its parts are consistent. \
            With --request, it must also match your own copy of the request; the gateway can't check this for you. \
            With --root or --policy, its attestation document must prove that an enclave created exactly this genesis.

            With --output, the share is written to a file as 33 bytes. Otherwise, it's printed in hexadecimal or, with \
            --json, as an array for the decrypted_share field.
            """
    )

    @Option(help: ArgumentHelp("Your secret key.", valueName: "file"), completion: .file())
    var key: String

    @Option(
        help: ArgumentHelp("The encrypted share: an envelope of 130 bytes.", valueName: "file"), completion: .file())
    var share: String?

    @Option(help: ArgumentHelp("The genesis result.", valueName: "file"), completion: .file())
    var genesis: String?

    @Option(help: ArgumentHelp("Your name in the share set.", valueName: "name"))
    var alias: String?

    @Option(
        help: ArgumentHelp("Your own copy of the genesis request, to compare with --genesis.", valueName: "file"),
        completion: .file()
    )
    var request: String?

    @OptionGroup var accepted: AttestationOptions

    @Option(help: ArgumentHelp("Where to write the share.", valueName: "file"), completion: .file())
    var output: String?

    @Flag(help: "Write even if the file exists, keeping the existing file under another name.")
    var force = false

    @Option(
        help: ArgumentHelp("Read the secret key's passphrase from a file.", valueName: "file"),
        completion: .file()
    )
    var passphraseFile: String?

    @Flag(help: "Print only the share, as a JSON array of 33 integers.")
    var json = false

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Keys and shares must be passed as files.")
        }
        guard (share == nil) != (genesis == nil) else { throw ValidationError("Use either --share or --genesis.") }
        guard (genesis == nil) == (alias == nil) else {
            throw ValidationError("Use --genesis and --alias together.")
        }
        guard request == nil || genesis != nil else { throw ValidationError("--request requires --genesis.") }
        guard !accepted.isGiven || genesis != nil else {
            throw ValidationError("--root and --policy require --genesis.")
        }
        guard output == nil || !json else { throw ValidationError("Use either --json or --output, not both.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput(
            [key, share, genesis, request, passphraseFile] + accepted.files, writing: [output])
        if let output { try NewSecretOptions.demandRoom(for: output, force: force) }
        let asked = try request.map { (name) throws(CommandFailure) in
            try GenesisBootRequest(reading: MemberFiles.read(name, "request", in: session))
        }
        let record = try record(asked: asked, in: session)
        let evidence = try await evidence(for: record, asked: asked, in: session)
        let pair = try KeyFile.read(key, passphraseFile: passphraseFile, in: session)
        let sealed = try sealedShare(of: pair.publicKey, in: record, session)
        let plain = try sealed.open(with: pair)
        let page = record.map { GenesisPage($0, evidence) }
        try give(plain, (json ? page?.recoveryLines : page?.lines) ?? [], session.output)
        return .done
    }

    /// Reads the genesis, if one is named, and compares it with the request.
    private func record(
        asked: GenesisBootRequest?,
        in session: CommandSession
    ) throws(CommandFailure) -> GenesisRecord? {
        guard let genesis else { return nil }
        let record = try GenesisRecord(reading: MemberFiles.read(genesis, "genesis", in: session))
        guard let asked else {
            session.output.remark(
                "Warning: Without --request, this genesis isn't checked against what the members agreed on."
            )
            return record
        }
        try record.compare(with: asked)
        if record.manifest == nil {
            session.output.remark(
                "Warning: A genesis_output has no namespace, manifest set or pivot. Only the share set was compared."
            )
        }
        return record
    }

    /// Verifies the genesis and reports the result, including what could not be checked.
    private func evidence(
        for record: GenesisRecord?,
        asked: GenesisBootRequest?,
        in session: CommandSession
    ) async throws(CommandFailure) -> GenesisEvidence {
        guard let record else { return .nothing }
        let evidence = try await GenesisEvidence.of(record, by: accepted.vouching(in: session), asked: asked)
        if let asked, record.manifest != nil { session.output.remarkGaps(after: asked, evidence) }
        session.output.remark(evidence)
        return evidence
    }

    private func sealedShare(
        of key: QuorumPublicKey,
        in record: GenesisRecord?,
        _ session: CommandSession
    ) throws(CommandFailure) -> SealedShare {
        if let record { return try record.share(ofAlias: alias ?? "", key: key) }
        let envelope = try MemberFiles.read(share ?? "", "encrypted share", isNamed: false, in: session)
        session.output.remark(
            "Warning: Without --genesis, this share's owner and quorum key can't be checked.")
        return SealedShare(envelope: envelope, expectation: nil)
    }

    private func give(
        _ share: borrowing SecretBytes,
        _ facts: [String],
        _ screen: CommandOutput
    ) throws {
        if let output {
            try share.withBytes { share throws(CommandFailure) in
                try FileBatch.write(share, to: output, mode: 0o600, force: force, remarkingOn: screen)
            }
            return try screen.lines(facts + ["The share was written to \(output)."])
        }
        facts.forEach { screen.remark($0) }
        if screen.isTerminal { screen.remark("This share is secret. Save it, then clear the screen.") }
        let text = try share.withBytes { share throws(CommandFailure) in
            json ? PlainShare.json(share) : try PlainShare.hex(share)
        }
        try screen.json(text)
    }
}

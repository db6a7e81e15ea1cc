// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Protocol
import Quorum
import QuotedText
import Session
import TextFormats

/// `renclave boot genesis`
struct BootGenesisCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "genesis",
        abstract: "Create a quorum key and save the result.",
        discussion: """
            Sends the request, checks the response against it, and saves the response to the --output file. Every \
            member needs a copy of the response, and a copy of the request from a source other than the gateway. With \
            --root or --policy, the response's attestation document must show that an enclave created exactly this \
            genesis and, if the request has a nonce, that it did so for this request.

            With --keys, the command continues until the enclave has the key. --output is then a directory for \
            genesis.json, manifest.json, commitments.json and key.json, which renclave boot standard uses to load the \
            key into the next enclave.
            """
    )

    @Option(help: ArgumentHelp("The genesis request, or - for standard input.", valueName: "file"))
    var request: String

    @OptionGroup var target: OutputOptions

    @OptionGroup var trial: TrialKeyOptions

    @OptionGroup var nonces: NonceOptions

    @Flag(
        help: """
            Print one JSON object at the end: quorum_key_fingerprint, manifest_hash, ephemeral_key_fingerprint, \
            threshold, output; with --keys also attested_by, shares, state, key_check.
            """
    )
    var json = false

    @OptionGroup var gateway: GatewayOptions

    /// Catches unexpected arguments: the parser would repeat them in its error, and they may be secrets.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Keys, manifests and responses must be passed as files.")
        }
        guard trial.keys == nil || target.output != nil else {
            throw ValidationError("--keys requires --output with a directory to save the genesis in.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput([request] + trial.files, writing: [target.output])
        let address = try gateway.address(in: session)
        let body = try MemberFiles.read(request, "request", in: session)
        let asked = try GenesisBootRequest(reading: body)
        try checkRoom()
        let vouching = try trial.accepted.vouching(in: session)
        let keys = try trial.read(for: Self.shareSet(of: asked), in: session)
        // The genesis creates a new key, so a known namespace has a different one.
        if keys != nil {
            try nonces.trialMemory(in: session)?.checkBirth(inNamespace: asked.namespaceName, in: session)
        }
        let steps = CeremonySteps(in: session, json: json)
        try await GatewayClient.withClient(of: address, in: session) { client in
            try await hold(asked, body, keys, vouching, client, steps)
        }
        return .done
    }

    private static func shareSet(of request: GenesisBootRequest) throws(CommandFailure) -> CheckedMembers {
        do {
            return try CheckedMembers(request.shareSet, as: .shareSet, areNew: true)
        } catch {
            throw .failed("The request's share set is invalid: \(error.error.words).")
        }
    }

    private func hold(
        _ asked: GenesisBootRequest,
        _ body: [UInt8],
        _ keys: [OwnKey]?,
        _ vouching: EnclaveVouching?,
        _ client: GatewayClient,
        _ before: CeremonySteps
    ) async throws {
        var steps = before
        let answer = try await client.createKey(body)
        // A genesis runs only once, so its answer is saved even if it is wrong.
        let path = try BootAnswerFile.keeping(answer, on: steps.output) { try save(answer.body, steps.output) }
        let genesis = try await BootAnswerFile.judging(answer, savedAs: path, on: steps.output) {
            try await NewGenesis(answer, to: asked, by: vouching)
        }
        let (manifest, evidence) = (genesis.stored.manifest, genesis.evidence)
        try steps.tell("Genesis: quorum key \(Hex.encode(manifest.quorumKey.fingerprint))", genesis.facts)
        try steps.tell("Compared: the genesis matches the request and is consistent")
        steps.output.remarkGaps(after: asked, evidence)
        if vouching != nil, asked.nonce == nil {
            steps.output.remark(
                "Not compared: the nonce. The request doesn't have one, so this could be an old genesis from "
                    + "an enclave that no longer exists.")
        }
        steps.output.remark(evidence)
        if savesDirectory, let output = target.output {
            try CeremonyDirectory(path: output).save(
                genesis.envelope, commitments: genesis.stored.answer.text, force: target.force,
                remarkingOn: steps.output)
        }
        try tellSaved(&steps)
        if let keys, let output = target.output {
            try await steps.verify(genesis.ephemeralKey, under: manifest, by: vouching, with: client)
            let report = try await steps.giveShares(
                of: keys, from: genesis.stored.record, under: manifest, to: genesis.ephemeralKey, with: client)
            try CeremonyDirectory(path: output).save(report, remarkingOn: steps.output)
        }
        try steps.finish()
    }
}

// MARK: - Saving

extension BootGenesisCommand {
    /// Whether the result is saved in a directory, not in one file.
    private var savesDirectory: Bool {
        trial.keys != nil || target.output.map { MemberFiles.isDirectory($0) || $0.hasSuffix("/") } ?? false
    }

    /// Checks the output before the genesis, which runs only once.
    private func checkRoom() throws(CommandFailure) {
        guard let output = target.output else { return }
        guard savesDirectory else {
            try NewSecretOptions.demandRoom(for: output, force: target.force)
            return try BootAnswerFile.demandWritable(output)
        }
        if let path = CeremonyDirectory(path: output).present.first, !target.force {
            throw .failed(
                "\(path) already exists. Nothing was written.",
                hint:
                    "To load its key again: renclave unlock \(output.shellWord), or renclave boot standard "
                    + "--directory \(output.shellWord)\(trial.words). To create another key, choose another directory.")
        }
        try Directory.make(output)
        try BootAnswerFile.demandWritable(CeremonyDirectory(path: output).genesisPath)
    }

    /// - Returns: the path of the saved answer; nil without --output.
    private func save(_ answer: [UInt8], _ screen: CommandOutput) throws(CommandFailure) -> String? {
        guard let output = target.output else { return nil }
        let path = savesDirectory ? CeremonyDirectory(path: output).genesisPath : output
        try FileBatch.write(answer.span, to: path, mode: 0o644, force: target.force, remarkingOn: screen)
        return path
    }

    private func tellSaved(_ steps: inout CeremonySteps) throws {
        guard let output = target.output else {
            return try steps.tell(
                "Not saved: you can fetch the response from GET /enclave/genesis until the key is provisioned",
                ["output": .null])
        }
        try steps.tell("Saved: \(output)", ["output": .string(output)])
    }
}

extension NewGenesis {
    fileprivate var facts: KeyValuePairs<String, JSONValue> {
        [
            "quorum_key_fingerprint": JSONValue.hex(stored.manifest.quorumKey.fingerprint),
            "manifest_hash": JSONValue.hex(stored.manifest.hash),
            "ephemeral_key_fingerprint": JSONValue.hex(ephemeralKey.fingerprint),
            "threshold": .number(stored.manifest.shareSet.threshold),
        ]
    }
}

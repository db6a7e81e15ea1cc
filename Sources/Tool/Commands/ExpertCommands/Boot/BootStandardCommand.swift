// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Protocol
import Quorum
import Session
import TextFormats

/// `renclave boot standard`
struct BootStandardCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "standard",
        abstract: "Prepare an enclave to receive the shares of an existing quorum key.",
        discussion: """
            Sends a manifest with its approvals, plus the share commitments from its genesis, which let the enclave \
            check each share individually. --output saves the response, which contains the ephemeral key that members \
            need. With --root or --policy, an attestation document must show that the ephemeral key belongs to an \
            enclave with this manifest.

            With --directory, the command reads everything that renclave boot genesis saved there. If you also pass \
            --keys, it continues until the enclave has the key, and checks that it matches the saved key.
            """
    )

    @Option(help: ArgumentHelp("The manifest or its envelope.", valueName: "file"), completion: .file())
    var manifest: String?

    @Option(help: ArgumentHelp("The share commitments.", valueName: "file"), completion: .file())
    var commitments: String?

    @Option(
        help: ArgumentHelp("The genesis response to read the share commitments from.", valueName: "file"),
        completion: .file()
    )
    var answer: String?

    @Option(
        help: ArgumentHelp("The directory that renclave boot genesis saved.", valueName: "directory"),
        completion: .directory)
    var directory: String?

    @OptionGroup var target: OutputOptions

    @OptionGroup var trial: TrialKeyOptions

    @OptionGroup var nonces: NonceOptions

    @Flag(
        help: """
            Print one JSON object at the end: state_after_boot, manifest_hash, ephemeral_key_fingerprint, threshold, \
            approvals_counted, output, attested_by; with --keys also shares, state, key_check, same_key.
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
        guard (manifest == nil) != (directory == nil) else {
            throw ValidationError("Specify either --manifest or --directory.")
        }
        guard [commitments, answer, directory].count(where: { $0 != nil }) <= 1 else {
            throw ValidationError("Use only one of --commitments, --answer and --directory.")
        }
        guard trial.keys == nil || directory != nil else {
            throw ValidationError("--keys requires --directory, which contains the encrypted shares.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput(
            [manifest, commitments, answer] + trial.files, writing: [target.output])
        let address = try gateway.address(in: session)
        try target.checkFree()
        if let output = target.output { try BootAnswerFile.demandWritable(output) }
        let contents = try directory.map { (path) throws(CommandFailure) in
            try CeremonyDirectory(path: path).read(in: session)
        }
        let boot = try boot(from: contents, in: session)
        if boot.commitments == nil {
            session.output.remark(
                "Note: Without the share commitments, a single wrong share means that all members must send "
                    + "their shares again. Add the commitments with --answer or --commitments.")
        }
        let vouching = try trial.accepted.vouching(in: session)
        let keys = try contents.flatMap { (contents) throws(CommandFailure) in
            try trial.read(for: contents.record.shareSet, in: session)
        }
        if keys != nil { try nonces.trialMemory(in: session)?.check(boot.manifest, in: session) }
        let saved = try directory.flatMap { (path) throws(CommandFailure) in
            try CeremonyDirectory(path: path).key(in: session)
        }

        try await GatewayClient.withClient(of: address, in: session) { client in
            var steps = CeremonySteps(in: session, json: json)
            let key = try await send(boot, with: client, telling: &steps)
            try await steps.verify(key, under: boot.manifest, by: vouching, with: client)
            if let keys, let contents {
                let report = try await steps.giveShares(
                    of: keys, from: contents.record, under: boot.manifest, to: key, with: client)
                try steps.compare(report, with: saved)
            }
            try steps.finish()
        }
        return .done
    }

    /// - Returns: the ephemeral key, as the gateway gives it.
    private func send(
        _ boot: ManifestBoot, with client: GatewayClient, telling steps: inout CeremonySteps
    ) async throws -> QuorumPublicKey {
        let answer = try await boot.send(with: client)
        guard answer.status == 200 else { throw answer.refusal(from: client.address) }
        let output = steps.output
        let path = try BootAnswerFile.keeping(answer, on: output) { try target.write(answer.body, telling: output) }
        let booted = try await BootAnswerFile.judging(answer, savedAs: path, on: output) {
            try BootAnswer(answer, from: client.address, to: boot.manifest)
        }
        try steps.tell(booted.line, booted.facts)
        let needed = boot.manifest.manifest.manifestSet.threshold
        if trial.keys == nil, booted.approvals < needed {
            output.remark(
                "Note: The manifest has \(booted.approvals) of \(needed) approvals. In production, the enclave "
                    + "rejects shares until the manifest has all required approvals.")
        }
        if let path { try steps.tell("Saved: \(path)", ["output": .string(path)]) }
        return booted.ephemeralKey
    }

    private func boot(
        from contents: CeremonyDirectory.Contents?, in session: CommandSession
    ) throws(CommandFailure) -> ManifestBoot {
        if let contents { return try ManifestBoot(contents.manifest, commitments: contents.commitments) }
        guard let manifest else { throw .misuse("Specify either --manifest or --directory.") }
        let offered = try OfferedManifest.read(manifest, in: session)
        return try ManifestBoot(offered, commitments: givenCommitments(in: session) ?? offered.answer?.commitmentsText)
    }

    private func givenCommitments(in session: CommandSession) throws(CommandFailure) -> [UInt8]? {
        guard let name = commitments ?? answer else { return nil }
        let bytes = try MemberFiles.read(name, "share commitments", in: session)
        guard answer != nil else { return bytes }
        guard let commitments = try CeremonyAnswer(bytes).commitmentsText else {
            throw .failed("The --answer file doesn't contain share_commitments.")
        }
        return commitments
    }
}

extension BootAnswer {
    fileprivate var line: String {
        "Booted: \(state), \(approvals) \(approvals == 1 ? "approval" : "approvals") counted, "
            + "\(threshold) shares needed, ephemeral key \(Hex.encode(ephemeralKey.fingerprint))"
    }

    fileprivate var facts: KeyValuePairs<String, JSONValue> {
        [
            "state_after_boot": .string(state),
            "manifest_hash": JSONValue.hex(manifestHash),
            "ephemeral_key_fingerprint": JSONValue.hex(ephemeralKey.fingerprint),
            "threshold": .number(threshold),
            "approvals_counted": .number(approvals),
        ]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import Client
import Contract
import Protocol
import Quorum
import TextFormats

/// `renclave boot standard`
struct BootStandardCommand: MemberCommand {
    static let configuration = CommandConfiguration(
        commandName: "standard",
        abstract: "Prepare an enclave to receive the shares of an existing quorum key.",
        discussion: """
            Sends a manifest with its approvals, and the share commitments of its genesis, which let the enclave check \
            each share on its own. --output saves the answer, which tells members the ephemeral key. With --root or \
            --policy, an attestation document must show that the ephemeral key belongs to an enclave with this \
            manifest.

            With --directory, the command reads everything that renclave boot genesis saved there. With --keys as \
            well, it continues until the enclave has the key, and checks that this is the saved key.
            """
    )

    @Option(help: ArgumentHelp("The manifest or its envelope.", valueName: "file"), completion: .file())
    var manifest: String?

    @Option(help: ArgumentHelp("The share commitments.", valueName: "file"), completion: .file())
    var commitments: String?

    @Option(
        help: ArgumentHelp("The answer to the genesis, for its share commitments.", valueName: "file"),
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
            throw ValidationError("There is an unexpected argument. Keys, manifests and answers are read from files.")
        }
        guard (manifest == nil) != (directory == nil) else {
            throw ValidationError("Name either --manifest or --directory.")
        }
        guard [commitments, answer, directory].count(where: { $0 != nil }) <= 1 else {
            throw ValidationError("Use only one of --commitments, --answer and --directory.")
        }
        guard trial.keys == nil || directory != nil else {
            throw ValidationError("--keys needs --directory, which contains the encrypted shares.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput(
            [manifest, commitments, answer] + trial.files, writing: [target.output])
        let address = try gateway.address(in: session)
        try target.checkFree()
        if let output = target.output { try BootAnswerFile.demandWritable(output) }
        let plan = try plan(in: session)
        if plan.commitments == nil {
            session.output.remark(
                "Note: Without the share commitments, one wrong share forces all members to send theirs "
                    + "again. Add them with --answer or --commitments.")
        }
        let vouching = try trial.accepted.vouching(in: session)
        let keys = try plan.record.flatMap { (record) throws(CommandFailure) in
            try trial.read(for: record.shareSet, in: session)
        }
        if keys != nil { try nonces.trialMemory(in: session)?.check(plan.manifest, in: session) }
        let saved = try directory.flatMap { (path) throws(CommandFailure) in
            try CeremonyDirectory(path: path).key(in: session)
        }
        let steps = CeremonySteps(in: session, json: json)
        try await GatewayClient.withClient(of: address, in: session) { client in
            try await hold(plan, Holding(keys: keys, saved: saved, vouching: vouching), client, steps)
        }
        return .done
    }

    private func hold(
        _ plan: Plan,
        _ holding: Holding,
        _ client: GatewayClient,
        _ before: CeremonySteps
    ) async throws {
        var steps = before
        let answer = try await client.boot(plan.envelope, commitments: plan.commitments?.json.compact())
        guard answer.status == 200 else { throw answer.refusal(from: client.address) }
        let path = try BootAnswerFile.keeping(answer, on: steps.output) {
            try target.write(answer.body, telling: steps.output)
        }
        let booted = try await BootAnswerFile.judging(answer, savedAs: path, on: steps.output) {
            try BootAnswer(answer, from: client.address, to: plan.manifest)
        }
        try steps.tell(booted.line, booted.facts)
        let needed = plan.manifest.manifest.manifestSet.threshold
        if holding.keys == nil, booted.approvals < needed {
            steps.output.remark(
                "Note: The manifest has \(booted.approvals) of \(needed) approvals. In production, the enclave refuses "
                    + "shares until it has all.")
        }
        if let path { try steps.tell("Saved: \(path)", ["output": .string(path)]) }
        try await steps.verify(booted.ephemeralKey, under: plan.manifest, by: holding.vouching, with: client)
        if let keys = holding.keys, let record = plan.record {
            let trial = TrialCeremony(
                record: record, manifest: plan.manifest, ephemeralKey: booted.ephemeralKey, keys: keys,
                session: steps.session
            )
            let report = try await trial.hold(with: client, telling: &steps)
            try Self.compare(report, with: holding.saved, telling: &steps)
        }
        try steps.finish()
    }

    private static func compare(
        _ report: EnclaveKeyReport,
        with saved: JSONValue?,
        telling steps: inout CeremonySteps
    ) throws {
        guard let saved else {
            return try steps.tell("Not compared: no key check was saved after the genesis", ["same_key": .null])
        }
        guard report.isAbout(saved) else {
            throw CommandFailure.failed("The key check differs from the saved one: this is a different key.")
        }
        try steps.tell("Compared: the key check matches the saved one", ["same_key": .bool(true)])
    }
}

// MARK: - What is sent

extension BootStandardCommand {
    private struct Plan {
        let envelope: ManifestEnvelope
        let manifest: CheckedManifest
        let commitments: ShareCommitments?
        /// Present with --directory.
        let record: GenesisRecord?
    }

    /// What the boot needs besides the request.
    private struct Holding {
        /// Present if this process acts for the members.
        let keys: [OwnKey]?
        /// The key check that was saved after the genesis.
        let saved: JSONValue?
        let vouching: EnclaveVouching?
    }

    private func plan(in session: CommandSession) throws(CommandFailure) -> Plan {
        if let directory {
            let contents = try CeremonyDirectory(path: directory).read(in: session)
            return try Self.plan(contents.manifest, contents.commitments, contents.record)
        }
        guard let manifest else { throw .misuse("Name either --manifest or --directory.") }
        let offered = try OfferedManifest.read(manifest, in: session)
        return try Self.plan(offered, try givenCommitments(in: session) ?? offered.answer?.commitmentsText, nil)
    }

    private func givenCommitments(in session: CommandSession) throws(CommandFailure) -> [UInt8]? {
        guard let name = commitments ?? answer else { return nil }
        let bytes = try MemberFiles.read(name, "share commitments", in: session)
        guard answer != nil else { return bytes }
        guard let commitments = try CeremonyAnswer(bytes).commitmentsText else {
            throw .failed("The answer contains no share_commitments.")
        }
        return commitments
    }

    /// Finds all errors that can be found before the enclave is asked.
    private static func plan(
        _ offered: OfferedManifest,
        _ commitments: [UInt8]?,
        _ record: GenesisRecord?
    ) throws(CommandFailure) -> Plan {
        let manifest = try offered.checked()
        let commitments = try commitments.map { (text) throws(CommandFailure) in try read(text, for: manifest) }
        return Plan(envelope: offered.envelope, manifest: manifest, commitments: commitments, record: record)
    }

    private static func read(
        _ text: [UInt8], for manifest: CheckedManifest
    ) throws(CommandFailure) -> ShareCommitments {
        do {
            let commitments = try ShareCommitments.decode(text)
            try commitments.check(against: manifest)
            return commitments
        } catch let flaw as CommitmentsFlaw {
            throw .failed("The share commitments cannot be read: \(flaw.words).")
        } catch {
            throw .failed("The share commitments do not belong to this manifest's quorum key.")
        }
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

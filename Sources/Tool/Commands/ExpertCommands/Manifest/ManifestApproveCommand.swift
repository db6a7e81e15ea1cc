// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import GatewayAccess
import Members
import Protocol
import Quorum
import Session
import TextFormats

/// `renclave manifest approve`
struct ManifestApproveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "approve",
        abstract: "Show a complete manifest, then sign it.",
        discussion: """
            Prints the approval (a QuorumOS Approval, as JSON). You can approve a manifest only if it's valid and \
            lists you as a member. Unless you pass --rollback, its nonce can't be lower than one you accepted before. \
            It must also match --request, --manifest-hash, --pcrs and --pivot-hash, if you pass them. If you pass none \
            of them, nothing is compared. If --output is a directory, the approval is saved there as \
            ALIAS-NAMESPACE-NONCE.approval.

            With --root or --policy, FILE must be a gateway's genesis response, and its attestation document must show \
            that an enclave created exactly this genesis.
            """
    )

    @OptionGroup var manifest: ManifestArgument

    @OptionGroup var member: MemberKeyOptions

    @OptionGroup var ownCopy: OwnCopyOptions

    @OptionGroup var accepted: AttestationOptions

    @OptionGroup var nonces: NonceOptions

    @OptionGroup var target: OutputOptions

    @Flag(help: "Approve without asking. Requires --request or --manifest-hash.")
    var yes = false

    @Flag(help: "Print one JSON object: manifest_hash, namespace, approval, output.")
    var json = false

    func validate() throws {
        guard !yes || ownCopy.identifiesManifest else {
            throw ValidationError(
                "--yes requires --request or --manifest-hash. Otherwise, the manifest would be approved unchecked.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput(
            [manifest.file, member.key, member.passphraseFile] + ownCopy.files + accepted.files,
            writing: [target.output])
        try Confirmation.demandPossible(isGiven: yes, in: session)
        try nonces.demandDirectory(in: session)
        let offered = try OfferedManifest.read(manifest.file, toApprove: true, in: session)
        let asked = try ownCopy.readRequest(in: session)
        let evidence = try await evidence(for: offered, asked: asked, in: session)
        for line in ManifestPage(offered, evidence).lines { session.output.remark(line) }
        let checked = try offered.checked()
        try offered.answer?.checkCommitments(of: checked)
        try ownCopy.check(offered, asked: asked, evidence, in: session)
        ownCopy.warnIfNothing(in: session)
        var memory = try nonces.check(checked, in: session)
        if !memory.knowsKey(of: checked) { try offered.file?.requireApprovedFirstMachine(beside: checked) }
        var creators = LabelledLines()
        try creators.addCreators(offered.file?.doubtfulFirstMachines(beside: checked, reader: member.alias) ?? [])
        for line in creators.lines { session.output.remark(line) }
        try target.checkFree(name: fileName(for: checked))
        let pair = try member.read(for: checked.manifestSet, "manifest set", in: session)
        try Confirmation.ask("Approve this manifest?", isGiven: yes, in: session)
        let approval = try OwnKey(alias: member.alias, pair: pair).approval(of: checked)
        // First the record, then the output: an approval that cannot be recorded is not given.
        try memory.remember(checked, proposedAfter: offered.proposedAfter, in: session)
        try memory.levels(of: checked, in: session).rememberApproval(of: checked, in: session)
        try write(approval, of: checked, to: session.output)
        return .done
    }

    private func evidence(
        for offered: OfferedManifest,
        asked: GenesisBootRequest?,
        in session: CommandSession
    ) async throws(CommandFailure) -> GenesisEvidence {
        let vouching = try accepted.vouching(in: session)
        guard let genesis = offered.genesis else {
            guard vouching == nil else {
                throw .failed(
                    "This file isn't a genesis response, so there is no attestation document to verify.",
                    hint: "To compare a later manifest with the agreed build, use --pcrs and --pivot-hash.")
            }
            return .nothing
        }
        return try await GenesisEvidence.of(genesis, by: vouching, asked: asked)
    }

    private func write(_ approval: Approval, of manifest: CheckedManifest, to output: CommandOutput) throws {
        let path = try target.write(approval.encoded(), name: fileName(for: manifest), telling: output)
        if json {
            let namespace = manifest.manifest.namespace
            let answer = JSONValue.fields([
                "manifest_hash": JSONValue.hex(manifest.hash),
                "namespace": .fields(["name": .string(namespace.name), "nonce": .number(namespace.nonce)]),
                "approval": approval.json,
                "output": path.map { .string($0) } ?? .null,
            ])
            try output.json(answer.line)
        } else if let path {
            try output.lines(["Approved: \(path)"])
        } else {
            try output.json(String(decoding: approval.encoded(), as: UTF8.self))
        }
    }

    /// QuorumOS's name for the file, without characters that could lead to another directory.
    private func fileName(for manifest: CheckedManifest) -> String {
        let namespace = manifest.manifest.namespace
        let name = "\(member.alias)-\(namespace.name)-\(namespace.nonce).approval"
        var result = String.UnicodeScalarView()
        for scalar in name.unicodeScalars {
            let isPlain = scalar != "/" && scalar.properties.generalCategory != .control
            result.append(isPlain ? scalar : "-")
        }
        return String(result)
    }
}

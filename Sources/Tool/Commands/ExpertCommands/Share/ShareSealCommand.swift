// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAPI
import GatewayAccess
import Members
import Protocol
import Quorum
import QuotedText
import SecretMemory
import Session
import TextFormats

/// `renclave share seal`
struct ShareSealCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "seal",
        abstract: "Seal your share for an enclave.",
        discussion: """
            Encrypts your share to the enclave's ephemeral key. The key comes from a verified attestation document: \
            the command reads --document, or requests one from the gateway with a fresh nonce. The document must prove \
            that the key belongs to an enclave whose manifest exactly matches --manifest, your own copy. Without \
            --root or --policy, the command trusts the AWS Nitro Enclaves root. If --answer or --ephemeral-key also \
            provides the key, the two must match.

            The share comes from --share (decrypted in any format, or still sealed for you), from --genesis, from \
            --answer (if it's a genesis response), or otherwise from the gateway.

            Prints an element of "shares" to pass to renclave share inject. With --output FILE, the sealed share is \
            written to FILE, and its approval to FILE.approval.
            """
    )

    @OptionGroup var member: MemberKeyOptions

    @Option(help: ArgumentHelp("Your own copy of the manifest.", valueName: "file"), completion: .file())
    var manifest: String

    @Option(help: ArgumentHelp("Your share, or - for standard input.", valueName: "file"), completion: .file())
    var share: String?

    @Option(
        help: ArgumentHelp("The result of the genesis that created the key.", valueName: "file"), completion: .file())
    var genesis: String?

    @Option(
        help: ArgumentHelp("The enclave's attestation document, in any format.", valueName: "file"), completion: .file()
    )
    var document: String?

    @Option(help: ArgumentHelp("The nonce that --document must contain.", valueName: "hex"))
    var nonce: String?

    @OptionGroup var accepted: AttestationOptions

    @Option(help: ArgumentHelp("The enclave's ephemeral key in hexadecimal.", valueName: "file"), completion: .file())
    var ephemeralKey: String?

    @Option(
        help: ArgumentHelp("The gateway's response to boot genesis or boot standard.", valueName: "file"),
        completion: .file())
    var answer: String?

    @OptionGroup var nonces: NonceOptions

    @OptionGroup var proposals: OpenProposalOptions

    @OptionGroup var restore: RestoreOptions

    @OptionGroup var target: OutputOptions

    @Flag(help: "Skip attestation and seal to a key that could belong to anyone. For experiments only.")
    var insecureDevelopment = false

    @Flag(help: "Print the element of \"shares\" even with --output.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Keys and shares must be passed as files.")
        }
        guard share == nil || genesis == nil else { throw ValidationError("Use either --share or --genesis.") }
        guard ephemeralKey == nil || answer == nil else {
            throw ValidationError("Use either --ephemeral-key or --answer.")
        }
        guard ephemeralKey == nil || share != nil || genesis != nil else {
            throw ValidationError("--ephemeral-key requires --share or --genesis.")
        }
        guard document == nil || [share, genesis, answer].contains(where: { $0 != nil }) else {
            throw ValidationError("--document requires --share, --genesis or --answer.")
        }
        guard nonce.map({ document != nil && AttestationNonce.read($0) != nil }) ?? true else {
            throw ValidationError("--nonce requires --document, and must be 1 to 512 bytes in hexadecimal.")
        }
        guard !insecureDevelopment || document == nil && !accepted.isGiven else {
            throw ValidationError(
                "--insecure-development skips verification, so it can't be used with --document, --root or --policy.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput(
            [manifest, member.key, member.passphraseFile, share, genesis, ephemeralKey, answer, document]
                + accepted.files,
            writing: [target.output, approvalPath])
        try nonces.demandDirectory(in: session)
        if asksGateway { _ = try gateway.address(in: session) }
        try checkRoom()
        var vouching =
            insecureDevelopment
            ? nil : EnclaveVouching(policy: try accepted.read(in: session), clock: session.clock)
        let checked = try OfferedManifest.read(manifest, in: session).checked()
        var memory = try nonces.check(checked, in: session)
        let levels = try memory.levels(of: checked, in: session)
        if checked.level.isServer {
            guard levels.accepts(checked) else {
                throw CommandFailure.failed(
                    "You haven't approved this manifest's level and all of its machines.",
                    hint: "Run renclave approve or renclave manifest approve first.")
            }
            if !insecureDevelopment { vouching = try ReleaseTrust(of: checked, accepted, in: session).vouching }
        }
        let enclave = try await enclave(under: checked, by: vouching, in: session)
        let pair = try member.read(for: checked.shareSet, "share set", in: session)
        let address = try asksGateway ? gateway.address(in: session) : nil
        let comparison = insecureDevelopment ? nil : try Restore(under: [checked], at: address, accepted, in: session)
        try await proposals.settle(at: address, under: checked, asking: comparison, in: session)
        if let comparison { try await restore.settle(comparison, in: session) }
        let sealing = try seal(with: pair, checked, enclave, in: session)
        try memory.remember(checked, in: session)
        try levels.rememberShare(under: checked, in: session)
        try give(sealing, to: session.output)
        say(checked, enclave, to: session.output)
        return .done
    }

    private func seal(
        with pair: MemberKey,
        _ manifest: CheckedManifest,
        _ enclave: EnclaveKey,
        in session: CommandSession
    ) throws(CommandFailure) -> ShareSealing {
        let source = ShareSealSource(alias: member.alias, pair: pair, manifest: manifest)
        let plain: SecretBytes
        if let share {
            plain = try source.read(share, expecting: enclave.answer, in: session)
        } else if let genesis {
            plain = try source.open(from: MemberFiles.read(genesis, "genesis", in: session))
        } else {
            plain = try source.open(from: enclave.bytes)
        }
        return try ShareSealing(
            plain, alias: member.alias, pair: pair, ephemeralKey: enclave.key, manifest: manifest, in: session)
    }

    private var approvalPath: String? { target.output.map { "\($0).approval" } }

    private func checkRoom() throws(CommandFailure) {
        guard let output = target.output, let approvalPath else { return }
        try NewSecretOptions.demandRoom(for: output, force: target.force)
        try NewSecretOptions.demandRoom(for: approvalPath, force: target.force)
    }

    private func give(_ sealing: ShareSealing, to screen: CommandOutput) throws {
        if let output = target.output, let approvalPath {
            let approval = ApprovalOfShare(packed: sealing.signature).json
            let batch = FileBatch(force: target.force, remarkingOn: screen)
            try batch.stage(sealing.envelope.span, for: output, mode: 0o644)
            try batch.stage(approval.span, for: approvalPath, mode: 0o644)
            try batch.publish()
            if !json { try screen.lines(["Sealed share: \(output)", "Approval: \(approvalPath)"]) }
        }
        guard json || target.output == nil else { return }
        var object = JSONObject(capacity: 1024)
        sealing.element.write(to: &object)
        try screen.json(String(decoding: object.finished(), as: UTF8.self))
    }

    private func say(_ manifest: CheckedManifest, _ enclave: EnclaveKey, to screen: CommandOutput) {
        let namespace = manifest.manifest.namespace
        screen.remark("Namespace \(namespace.name.quoted), nonce \(namespace.nonce)")
        screen.remark("Manifest  \(Hex.encode(manifest.hash))")
        screen.remark("Sealed for \(Hex.encode(enclave.key.fingerprint)), \(enclave.voucher)")
    }
}

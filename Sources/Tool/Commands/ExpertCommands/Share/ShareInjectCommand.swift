// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Quorum
import Session
import TextFormats

/// `renclave share inject`
struct ShareInjectCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "inject",
        abstract: "Send members' shares to an enclave that's waiting for them.",
        discussion: """
            --share-json accepts the output of renclave share seal: one share, or an array of shares, per file. It \
            also accepts decrypted shares, {"member_alias":"…","decrypted_share":[…]}, but the gateway and others on \
            the network can read those. For a share that share seal wrote with --output FILE, use --sealed-share FILE \
            and --member-alias; its approval is read from FILE.approval. The exit status is 0 if at least one share \
            was accepted, or if the enclave already had the key.
            """
    )

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("Files with shares, or - for standard input.", valueName: "file"),
        completion: .file()
    )
    var shareJson: [String] = []

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Files with sealed shares. Each needs FILE.approval in the same directory.", valueName: "file"),
        completion: .file()
    )
    var sealedShare: [String] = []

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp("The members who own the sealed shares, in the same order as the files.", valueName: "name")
    )
    var memberAlias: [String] = []

    @Option(help: ArgumentHelp("Read the namespace from your copy of the manifest.", valueName: "file"))
    var manifest: String?

    @Option(help: ArgumentHelp("The namespace name.", valueName: "name"))
    var namespaceName: String?

    @Option(help: ArgumentHelp("The namespace nonce.", valueName: "number"))
    var namespaceNonce: UInt32?

    @Flag(help: "Print the gateway's response as one line of JSON.")
    var json = false

    @OptionGroup var gateway: GatewayOptions

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. Keys and shares must be passed as files.")
        }
        guard !shareJson.isEmpty || !sealedShare.isEmpty else {
            throw ValidationError("Use --share-json, or --sealed-share with --member-alias.")
        }
        guard sealedShare.count == memberAlias.count else {
            throw ValidationError(
                "--sealed-share and --member-alias must have the same number of values, in the same order.")
        }
        guard (namespaceName == nil) == (namespaceNonce == nil), (manifest == nil) != (namespaceName == nil) else {
            throw ValidationError("Use either --manifest, or --namespace-name with --namespace-nonce.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try MemberFiles.demandOneStandardInput(shareJson + sealedShare + [manifest])
        _ = try gateway.address(in: session)
        let checked = try manifest.map { (name) throws(CommandFailure) in
            try OfferedManifest.read(name, in: session).checked()
        }
        let shares = try ShareInjectFiles(
            reading: shareJson, sealed: zip(sealedShare, memberAlias).map { ($0, alias: $1) }, in: session)
        let address =
            shares.arePlain
            ? try gateway.address(sending: "the shares", in: session) : try gateway.address(in: session)
        let name = checked?.manifest.namespace.name ?? namespaceName ?? ""
        let nonce = checked?.manifest.namespace.nonce ?? namespaceNonce ?? 0
        let offered = shares.shares
        let answer = try await GatewayClient.withClient(of: address, in: session) { client in
            try await client.inject(offered, namespace: name, nonce: nonce)
        }
        try show(answer, from: address, in: session)
        return try judge(answer, from: address, expecting: checked?.quorumKey, in: session)
    }

    private func show(_ answer: GatewayAnswer, from address: GatewayAddress, in session: CommandSession) throws {
        guard answer.status == 200 || answer.status == 422 else { throw answer.refusal(from: address) }
        if json {
            guard let line = answer.json else { throw answer.notUnderstood(from: address) }
            try session.output.json(line)
        } else {
            try session.output.lines(ShareInjection.verdicts(in: answer).map(\.line))
        }
    }

    private func judge(
        _ answer: GatewayAnswer,
        from address: GatewayAddress,
        expecting key: QuorumPublicKey?,
        in session: CommandSession
    ) throws -> CommandStatus {
        let injection = try ShareInjection(answer, from: address, expecting: key)
        if !json { try session.output.lines(Self.page(injection)) }
        return injection.isLate || injection.verdicts.contains { $0.reason == nil } ? .done : .failed
    }

    private static func page(_ injection: ShareInjection) -> [String] {
        var rows = LabelledLines()
        rows.add("Shares", "\(injection.received) of \(injection.threshold)")
        rows.add("State", injection.state)
        if let key = injection.quorumKey { rows.add("Quorum key", Hex.encode(key.fingerprint)) }
        if let hint = injection.hint { rows.add("Hint", hint) }
        return rows.lines
    }
}

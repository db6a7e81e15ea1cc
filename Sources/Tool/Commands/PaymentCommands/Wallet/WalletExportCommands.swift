// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import KeyImport
import Members
import Primitives
import Protocol
import Quorum
import SecretMemory
import Session
import TextFormats
import Wallets

/// `renclave wallet export`
struct WalletExportCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Export a wallet's seed phrase or key, encrypted in transit.",
        discussion: """
            Without --recipient, the command shows the phrase or imported key. With --recipient, it prints the \
            encrypted response, which only that key's owner can read, using renclave wallet open.
            """)

    @OptionGroup var wallet: WalletSourceOptions

    @Option(help: ArgumentHelp("The public key to encrypt the phrase to.", valueName: "file"), completion: .file())
    var recipient: String?

    @Option(
        help: ArgumentHelp(
            "Save the request, for use with wallet open. It contains any passphrase in plain text.", valueName: "file"),
        completion: .file())
    var saveRequest: String?

    @OptionGroup var approval: OperationApprovalOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard approval.approvals == nil || recipient != nil else {
            throw ValidationError("--approvals requires --recipient, because members approve a specific recipient.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        if let saveRequest { try NewSecretOptions.demandRoom(for: saveRequest, force: true) }
        let source = try await wallet.read(through: access, in: session)
        let own = try CommandFailure.explaining { try QuorumKeyPair.generate(from: EntropySource()) }
        let key = try recipient.map { try PublicKeyFile.read($0, "recipient's key", in: session) } ?? own.publicKey
        let exchange = try await access.withClient(in: session) { client in
            let exchange = try await approval.ask(.export, source, client, advice: advice(for: key), in: session) {
                $0.write(WalletCalls.request.recipient, key.bytes)
            }
            try await client.check(exchange[SealedSeed.answer.phrase], of: exchange)
            return exchange
        }
        if let saveRequest {
            try FileBatch.write(
                exchange.request.span, to: saveRequest, mode: 0o600, force: true, remarkingOn: session.output)
        }
        if recipient == nil {
            try SealedAnswer(exchange.answer.body)
                .give(openedWith: .file(own), json: format.json, showingEntropy: false, to: session.output)
        } else {
            try session.output.json(exchange.answer.json ?? "")
        }
        return .done
    }

    private func advice(for key: QuorumPublicKey) -> String {
        "Tell the approvers the recipient's fingerprint, in person or by phone: \(Hex.encode(key.fingerprint))"
    }
}

/// `renclave wallet open`
struct WalletOpenCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "open", abstract: "Decrypt an exported phrase or key, and verify that it came from the enclave.",
        discussion: "FILE is the output of renclave wallet export --recipient, or the response to POST /wallets/export."
    )

    @OptionGroup var opening: SeedOpenCommand

    func run(in session: CommandSession) async throws -> CommandStatus { try await opening.run(in: session) }
}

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
        commandName: "export", abstract: "Get the seed phrase or the key of a wallet, encrypted on its way.",
        discussion: """
            Without --recipient, the command shows the phrase, or an imported key. With it, the command prints the \
            encrypted answer, which only that key's owner can read, with renclave wallet open.
            """)

    @OptionGroup var wallet: WalletSourceOptions

    @Option(help: ArgumentHelp("The public key to encrypt the phrase to.", valueName: "file"), completion: .file())
    var recipient: String?

    @Option(
        help: ArgumentHelp(
            "Save the request, for wallet open. It holds any passphrase in the clear.", valueName: "file"),
        completion: .file())
    var saveRequest: String?

    @OptionGroup var approval: OperationApprovalOptions
    @OptionGroup var format: AnswerFormatOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard approval.approvals == nil || recipient != nil else {
            throw ValidationError("--approvals needs --recipient, whom members approve.")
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
        commandName: "open", abstract: "Decrypt an exported phrase or key, and check that it is from the enclave.",
        discussion: "FILE is the answer of renclave wallet export --recipient, or of POST /wallets/export.")

    @OptionGroup var opening: SeedOpenCommand

    func run(in session: CommandSession) async throws -> CommandStatus { try await opening.run(in: session) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Contract
import GatewayAccess
import Members
import Primitives
import Protocol
import Quorum
import QuotedText
import Rules
import Session
import TextFormats

/// `renclave seed derive`
struct SeedDeriveCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "derive",
        abstract: "Get the seed phrase of a wallet derived from the quorum key.",
        discussion: """
            The phrase is encrypted in transit so the gateway can't read it, and is verified as in renclave seed open. \
            In production, members of the manifest set must approve first. The command then saves the request in a \
            folder and tells you what to send to whom. Put the approvals in that folder and run the same command \
            again. The folder is removed once you have the phrase.

            Members whose keys are on this machine can approve immediately with --member-key.

            The type, data and strength determine the wallet. Any difference, even a capital letter or a space, \
            produces a different wallet.
            """
    )

    @OptionGroup var wallet: WalletOptions

    @Option(help: ArgumentHelp("The word list.", valueName: "language"))
    var language: SeedLanguage?

    @OptionGroup var proof: EnclaveProofOptions

    @Option(
        parsing: .upToNextOption, help: ArgumentHelp("Approvals that are not in the folder.", valueName: "file"),
        completion: .file())
    var approval: [String] = []

    @Option(
        parsing: .upToNextOption,
        help: ArgumentHelp(
            "Approve with these members' secret keys, after asking for confirmation.", valueName: "file"),
        completion: .file())
    var memberKey: [String] = []

    @Option(
        help: ArgumentHelp(
            "The folder for a request that's waiting for approvals. (default: a separate folder for each wallet)",
            valueName: "dir"),
        completion: .directory)
    var folder: String?

    @Flag(help: "Approve with --member-key without asking.")
    var yes = false

    @Flag(help: "Show the entropy.")
    var showEntropy = false

    @Flag(help: "Print the decrypted response as one line of JSON, including the entropy.")
    var json = false

    @OptionGroup var caller: CallerOptions
    @OptionGroup var gateway: GatewayOptions

    /// Catches unexpected arguments. The parser would repeat them in its error, and one may be a secret.
    @Argument(help: .hidden) var misplaced: [String] = []

    func validate() throws {
        guard misplaced.isEmpty else {
            throw ValidationError("Unexpected argument. If a value contains spaces, put it in quotes.")
        }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        try proof.demand(in: session)
        try MemberFiles.demandOneStandardInput(proof.files + approval + memberKey)
        if !memberKey.isEmpty { try Confirmation.demandPossible(isGiven: yes, in: session) }
        let address = try gateway.address(in: session)
        let folder = OperationFolder(path: folder ?? folderName)
        let saved = try folder.read(in: session)
        let exchange = try await exchange(with: saved?.recipient, from: address, in: session)
        var collection = ApprovalCollection(manifest: exchange.manifest)
        if let saved, saved.operation.isCurrent(at: session.clock()) {
            guard exchange.matches(saved.operation) else {
                throw CommandFailure.failed(
                    "The folder \(folder.path.quoted) contains a request for a different wallet or quorum key.",
                    hint: "Choose another folder with --folder, or remove this one.")
            }
            collection.begin(saved.operation)
            for path in folder.approvalPaths + approval { try collection.add(path, in: session) }
            try approve(&collection, in: session)
        }
        var outcome = try await ask(exchange, collection, from: address, in: session)
        if case .wanted(let operation) = outcome, operation != collection.operation, !memberKey.isEmpty {
            collection.begin(operation)
            try approve(&collection, in: session)
            outcome = try await ask(exchange, collection, from: address, in: session)
        }
        switch outcome {
        case .opened(let seed):
            try seed.give(json: json, showingEntropy: showEntropy, to: session.output)
            folder.remove()
            return .done
        case .wanted(let operation):
            if saved?.operation != operation {
                try folder.save(.init(recipient: exchange.recipient, operation: operation), in: session)
            }
            let approvals = operation == collection.operation ? collection.approvals : []
            try folder.save(approvals)
            explain(operation, approvals.count, folder, to: session.output)
            return .failed
        }
    }

    // MARK: Steps

    private func exchange(
        with recipient: QuorumKeyPair?, from address: GatewayAddress, in session: CommandSession
    ) async throws -> SealedSeedExchange {
        let (own, trust) = try proof.read(in: session)
        let manifest: CheckedManifest
        if let own {
            manifest = own
        } else {
            manifest = try await GatewayClient.withClient(of: address, in: session) { client in
                try await OfferedManifest.held(by: client).checked()
            }
        }
        let seed = SeedRequest(
            strength: wallet.strength, language: language, origin: .init(type: wallet.seedType, data: wallet.seedData))
        var exchange = try SealedSeedExchange(seed, to: recipient, manifest: manifest, trust: trust)
        exchange.signer = try CommandFailure.explaining { try caller.signer(under: manifest, in: session) }
        return exchange
    }

    /// Asks the enclave, unless it is clear that approvals are missing.
    private func ask(
        _ exchange: SealedSeedExchange, _ collection: ApprovalCollection, from address: GatewayAddress,
        in session: CommandSession
    ) async throws -> SealedSeedExchange.Outcome {
        if let operation = collection.operation, !collection.isComplete { return .wanted(operation) }
        let approved = collection.operation.map { (operation: $0, approvals: collection.approvals) }
        return try await GatewayClient.withClient(of: address, in: session) { client in
            try await exchange.ask(client, approved: approved)
        }
    }

    /// Approves with the keys of --member-key, after a question.
    private func approve(_ collection: inout ApprovalCollection, in session: CommandSession) throws(CommandFailure) {
        guard let operation = collection.operation, !memberKey.isEmpty, !collection.isComplete else { return }
        // A key that cannot approve is an error before the question. Nothing is sent before the answer.
        var approved = collection
        for file in memberKey {
            try approved.sign(with: KeyFile.read(file, passphraseFile: nil, in: session))
        }
        for line in operation.lines() { session.output.remark(line) }
        let count = memberKey.count == 1 ? "one member key" : "\(memberKey.count) member keys"
        try Confirmation.ask("Approve this with \(count)?", isGiven: yes, in: session)
        collection = approved
    }

    private func explain(
        _ operation: OfferedOperation, _ count: Int, _ folder: OperationFolder, to output: CommandOutput
    ) {
        output.remark("This needs approval from \(operation.needed) members of the manifest set (\(count) so far).")
        output.remark("1. Send them \(folder.operationPath). Each of them runs:")
        output.remark(
            "     renclave approve-operation operation.json --key KEYFILE --alias NAME --manifest MANIFEST "
                + "--recipient FINGERPRINT --output NAME.approval")
        output.remark("2. Tell them the FINGERPRINT in person or by phone, so that no one can replace the recipient:")
        output.remark("     \(Hex.encode(operation.recipientFingerprint ?? []))")
        output.remark("3. Put their .approval files into \(folder.path), and run the same command again.")
        output.remark("The approvals are valid until \(operation.end.text). Keep the folder private until then.")
    }

    /// A name for each wallet, so that the same command finds its folder again.
    private var folderName: String {
        let parts = [wallet.seedType, wallet.seedData, "\(wallet.strength.rawValue)"].flatMap {
            SHA256.digest(Array($0.utf8))
        }
        return "seed-request-" + Hex.encode(Array(SHA256.digest(parts).prefix(4)))
    }
}

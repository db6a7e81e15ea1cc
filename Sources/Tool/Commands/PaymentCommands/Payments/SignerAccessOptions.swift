// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import CommandKit
import Logging
import NodeAccess
import PaymentJournal
import Protocol
import QuotedText
import Session
import Signer
import SignerAPI
import SignerClient
import TextFormats
import Timing
import Wallets

/// Which signer a command pays through: a running one, or one that runs inside the command.
struct SignerAccessOptions: ParsableArguments {
    /// What a person vouches for with `payments confirm`.
    static let doubt =
        "The signer reads the audit log first. A transaction that the log doesn't explain may have paid one of your "
        + "IDs, which would be paid twice if you sent it again. Look up each such transaction before you confirm."
    /// What follows ``doubt``.
    static let question = "Are you sure that you won't send an ID that such a transaction has paid?"

    @OptionGroup var running: SignerURLOptions

    @Option(
        help: ArgumentHelp("With --node, the file or name of the wallet to pay from.", valueName: "wallet"),
        completion: .file())
    var wallet: String?

    @OptionGroup var derived: DerivedWalletsOptions

    @Option(
        help: ArgumentHelp(
            "The derivation path of the address to pay from. (default: m/44h/60h/0h/0/0)", valueName: "path"))
    var path: String?

    @OptionGroup var node: NodeOptions
    @OptionGroup var journal: JournalOptions
    @OptionGroup var access: WalletClientOptions

    private var namesWallet: Bool { wallet != nil || !derived.seedData.isEmpty }

    /// Whether an option is given that only a signer inside the command could obey.
    private var isForOwnSigner: Bool {
        let texts = [node.node.first, node.nodeRate.first, path, journal.state, journal.maxFee, access.caller.caller]
        return namesWallet || node.chainId != nil || texts.contains { $0 != nil }
    }

    func validate() throws {
        guard running.signer == nil || !isForOwnSigner else {
            throw ValidationError(
                """
                --signer can't be combined with node, wallet, caller, journal or fee options. A running signer has its \
                own.
                """)
        }
        guard (wallet == nil ? 0 : 1) + derived.seedData.count <= 1 else {
            throw ValidationError("Specify only one wallet, either with --wallet or with --type and --data.")
        }
    }

    /// Provides a client, and puts the signer's refusals into words.
    ///
    /// - Parameter onlyCancels: then the client also works while the enclave is locked or out of reach.
    func withClient<Value>(
        waiting limit: NodePatience.Limit = .standstill, onlyCancels: Bool = false, in session: CommandSession,
        _ body: (SignerClient) async throws -> Value
    ) async throws -> Value {
        let patience = session.patience(limit)
        do {
            if !isForOwnSigner, let client = try running.client(patience: patience, in: session) {
                return try await body(client)
            }
            if session.environment(SignerURLOptions.variable)?.isEmpty == false {
                session.output.remark(
                    "Note: With these options, this command has its own signer, and doesn't use "
                        + "\(SignerURLOptions.variable).")
            }
            var options = try self.options(waiting: patience.waiting, in: session)
            let logger = try Self.logger(in: session)
            var hasStarted = false
            do {
                options.wallets = try await derived.read(after: wallet.map { [$0] } ?? [], through: access, in: session)
                return try await access.withClient(in: session) { client in
                    try await Signer.withRunning(options, client: client, logger: logger, patience: patience) {
                        hasStarted = true
                        return try await body($0)
                    }
                }
            } catch let failure as CommandFailure where onlyCancels && !hasStarted && failure.status != .misuse {
                guard options.mayHavePayments, let cause = await access.outage(in: session) else { throw failure }
                session.output.remark("Note: \(cause) This command uses only the journal.")
                return try await Signer.withoutEnclave(options, logger: logger, patience: patience, body)
            }
        } catch let refusal as SignerRefusal {
            throw failure(refusal)
        }
    }

    /// For a signer inside a command, which tells what matters in its own words.
    static func logger(in session: CommandSession) throws(CommandFailure) -> Logger {
        guard session.environment("LOG_LEVEL") == nil else { return try SignerCommand.logger(in: session) }
        return Logger(label: "") { _ in SwiftLogNoOpLogHandler() }
    }

    func failure(_ refusal: SignerRefusal) -> CommandFailure {
        guard refusal.needsConfirmation, !refusal.isOfMissingLog else { return refusal.failure(at: .now) }
        let condition =
            refusal.isOfOutsideAccess
            ? "To pay from this address anyway" : "If none of them has paid an ID that you might send again"
        return .failed(refusal.sentence, hint: "\(condition), run: renclave payments confirm\(repeated)")
    }

    /// The options with which another command reaches the same signer. URLs hold secrets, so `URL` stands for them.
    var repeated: String {
        let given: [(name: String, value: String?)] = [
            ("signer", running.signer.map { _ in "URL" }),
            ("wallet", wallet), ("type", derived.seedTypes.first), ("data", derived.typedData.first),
            ("data-base64", derived.encodedData.first.map { Base64.encode(Array($0.text.utf8)) }),
            ("strength", derived.strength.map { "\($0.rawValue)" }), ("passphrase-file", derived.passphraseFile),
            ("node-header-file", node.nodeHeaderFile.first), ("path", path),
            ("state", journal.state.map { $0.contains("://") ? "URL" : $0 }), ("max-fee", journal.maxFee),
            ("caller", access.caller.caller), ("quorum", access.own.quorum), ("url", access.gateway.url),
        ]
        return node.repeated + given.compactMap { name, value in value.map { " --\(name) \($0.shellWord)" } }.joined()
    }

    /// All but the wallet, whose name needs the enclave.
    private func options(waiting: NodeWaiting, in session: CommandSession) throws -> SignerOptions {
        let missing = CommandFailure.misuse(
            "Specify a running signer, or a node and a wallet.",
            hint: "Set \(SignerURLOptions.variable), and omit all node, wallet, caller and journal options. Or add "
                + "--node URL and --wallet FILE. To start a signer: sudo renclave service --node CHAIN")
        guard namesWallet else { throw missing }
        var options = SignerOptions(wallets: [], clock: SystemClock())
        options.path = try CommandFailure.explaining { try path.map { try DerivationPath($0) } }
        options.caller = access.caller.name(in: session)
        try node.apply(to: &options, waiting: waiting, in: session)
        guard !options.chains.isEmpty else { throw missing }
        try journal.apply(to: &options, through: access, in: session)
        return options
    }
}

extension SignerClient {
    /// Names the waiting payments that a signer inside this command leaves alone.
    func nameWaitingPayments(on output: CommandOutput, where isOther: (ReportedPayment) -> Bool) async throws {
        let others = try await paymentsAtRest().filter(isOther)
        guard !others.isEmpty else { return }
        output.remark(
            "These earlier payments are still waiting, and this command won't send them. To continue one, repeat its "
                + "command, or start a signer. To stop one, use renclave payments cancel.")
        for line in ([ReportedPayment.headings] + others.map(\.cells)).inColumns { output.remark("  \(line)") }
    }
}

/// The URL of a running signer.
struct SignerURLOptions: ParsableArguments {
    static let variable = "RENCLAVE_SIGNER"

    @Option(
        help: ArgumentHelp(
            "The URL of a running signer, with its token. (default: \(variable), or your service)", valueName: "url"))
    var signer: String?

    /// nil if no signer is named.
    func client(patience: NodePatience? = nil, in session: CommandSession) throws(CommandFailure) -> SignerClient? {
        try remote(in: session).map { SignerClient($0, patience: patience ?? session.patience(.standstill)) }
    }

    /// nil if no signer is named.
    func remote(in session: CommandSession) throws(CommandFailure) -> RemoteSigner? {
        guard let signer else { return try Self.usual(in: session) }
        return try RemoteSigner(url: signer, from: "--signer", in: session)
    }

    /// The signer in the variable, or else the caller's service; nil without either.
    static func usual(in session: CommandSession) throws(CommandFailure) -> RemoteSigner? {
        if let url = session.environment(variable), !url.isEmpty {
            return try RemoteSigner(url: url, from: variable, in: session)
        }
        guard let link = try ServiceLink(in: session) else { return nil }
        return try RemoteSigner(url: link.url(in: session), from: link.path, in: session.withoutEnvironment)
    }
}

/// Where a command reads payments: at a running signer, or in a journal.
struct JournalSourceOptions: ParsableArguments {
    @OptionGroup var running: SignerURLOptions

    @Option(
        help: ArgumentHelp(
            "Read the journal in this directory or database. (default: the signer's default location, unless "
                + "\(SignerURLOptions.variable) is set)", valueName: "place"),
        completion: .directory)
    var state: String?

    func validate() throws {
        guard running.signer == nil || state == nil else { throw ValidationError("Use either --signer or --state.") }
    }

    /// The options with which `payments cancel` reaches the same payments. A journal has no node and no wallet's file.
    func optionsToCancel(in session: CommandSession) -> String {
        if running.signer != nil { return " --signer URL" }
        if state == nil, (try? SignerURLOptions.usual(in: session)) != nil { return "" }
        let journal = state.map { " --state \($0.contains("://") ? "URL" : $0.shellWord)" } ?? ""
        return " --node URL --wallet WALLET" + journal
    }

    func read<Value>(
        in session: CommandSession, fromSigner: (SignerClient) async throws -> Value,
        orJournal: (JournalReader) async throws -> Value
    ) async throws -> Value {
        if state == nil, let client = try running.client(in: session) {
            do {
                return try await fromSigner(client)
            } catch let refusal as SignerRefusal {
                throw refusal.failure(at: .now)
            }
        }
        guard let location = try JournalOptions.location(named: state, in: session) else {
            throw CommandFailure.misuse("Specify a signer with --signer, or its journal with --state.")
        }
        let journal: JournalReader
        do throws(CommandFailure) {
            journal = try JournalReader(at: location)
        } catch {
            guard state == nil else { throw error }
            throw CommandFailure.failed(
                error.sentence,
                hint: "Specify the signer's directory with --state, or a running signer with --signer. Members see "
                    + "the signers' reports in renclave console, and renclave unfreeze shows what will resume before "
                    + "it asks.")
        }
        return try await orJournal(journal)
    }
}

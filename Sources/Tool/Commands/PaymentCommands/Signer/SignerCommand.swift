// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ArgumentParser
import ChainNaming
import CommandKit
import GatewayAccess
import Logging
import Members
import Networks
import NodeAccess
import Operations
import PaymentJournal
import PaymentLists
import Protocol
import QuotedText
import Session
import Settings
import Signer
import StructuredLog
import TextFormats
import Timing
import Wallets

/// `renclave signer`
struct SignerCommand: ToolCommand {
    static let configuration = CommandConfiguration(
        commandName: "signer", abstract: "Serve wallets to programs over JSON-RPC or the Web3Signer REST API.",
        discussion: """
            Run the signer alongside your program, and point the program at the URL that it prints. Anyone with that \
            URL can sign whatever the rules permit for the caller. Configure logging with LOG_LEVEL and LOG_FORMAT. \
            SIGHUP reloads the certificate, the tokens, the webhook secret and the gateway token.

            To run it under systemd, use sudo renclave service.
            """,
        examples: [
            "renclave signer hot.wallet --caller payouts.pem --node http://127.0.0.1:8545",
            "renclave signer hot.wallet --node solana=http://127.0.0.1:8899",
            #"renclave signer hot.wallet --wait 600 --max-fee "0.02 ETH""#,
        ])

    private static let webhookVariable = ServiceRequest.webhookVariable

    @OptionGroup var wallets: SignerWalletOptions

    @Option(help: ArgumentHelp("The address to listen on. Port 0 picks a free port.", valueName: "address:port"))
    var listen = "127.0.0.1:8550"

    @OptionGroup var node: NodeOptions

    @Option(help: ArgumentHelp("Serve this many addresses of each wallet, up to 100.", valueName: "number"))
    var count = 1

    @Option(help: ArgumentHelp("The path of the first address. (default: m/44h/60h/0h/0/0)", valueName: "path"))
    var path: String?

    @Option(help: "The result format of eth_signTransaction. web3.py requires object.")
    var result = SignerOptions.ResultForm.string

    @OptionGroup var credentials: SignerCredentialOptions

    @Option(help: ArgumentHelp("How long a call waits if it needs approval.", valueName: "seconds"))
    var wait: UInt32 = 0

    @Flag(help: "Refuse eth_sendTransaction without a payment_id, which ethers and viem drop silently.")
    var requireId = false

    @Flag(
        help: ArgumentHelp(
            "Send a transfer without a payment_id or a nonce even if it equals one from the last 24 hours. A retry "
                + "then pays twice."))
    var allowEqualTransfers = false

    @Option(
        help: ArgumentHelp(
            "Post each payment update to this URL. (default: \(Self.webhookVariable))", valueName: "url"))
    var webhook: String?

    @Option(
        help: ArgumentHelp(
            "Ask the program at this URL before each payment, and refuse all other calls that sign.", valueName: "url"))
    var screeningUrl: String?

    @Option(
        help: ArgumentHelp(
            "The file with the secret that signs events and screening requests. It is created if missing.",
            valueName: "file"),
        completion: .file())
    var webhookSecretFile: String?

    @Option(
        help: ArgumentHelp(
            """
            Report in a metric each address whose balance is below this amount, such as "500 USDC". Repeat it for \
            more assets.
            """,
            valueName: "amount"))
    var lowBalance: [String] = []

    @OptionGroup var deposits: DepositWatchOptions
    @OptionGroup var journal: JournalOptions
    @OptionGroup var access: WalletClientOptions

    func validate() throws {
        guard Limits.addresses.contains(count) else { throw ValidationError("--count must be from 1 to 100.") }
    }

    func run(in session: CommandSession) async throws -> CommandStatus {
        let tolerant = access.gateway.toleratingPlainHTTP(in: session)
        try await session.withSignerClock { try await serve(on: $0, in: tolerant) }
        return .done
    }

    private func serve(on clock: any SignerClock, in session: CommandSession) async throws {
        let reloader = await Reloader(in: session)
        guard let address = ListenAddress(listen) else {
            throw CommandFailure.misuse("--listen \(ListenAddress.rule).")
        }
        try credentials.check(address, in: session)
        let (token, logger) = (try credentials.temporaryToken(), try Self.logger(in: session))
        let announce: @Sendable (String) throws -> Void = { [tokenFile = credentials.tokenFile] url in
            let shown = tokenFile == nil ? token.map { "\($0)/" } : "TOKEN/"
            try session.output.lines(["\(url)/\(shown ?? "")"])
            if let tokenFile { session.output.remark("Replace TOKEN with the contents of \(tokenFile.quoted).") }
        }
        @Sendable func start(
            on address: ListenAddress, announce: @escaping @Sendable (String) throws -> Void
        )
            async throws
        {
            var reloader = reloader
            let sources = try await wallets.derived.read(after: wallets.words, through: access, in: session)
            let options = try self.options(for: sources, token: token, on: clock, with: &reloader, in: session)
            try await access.withClient(in: session) { [reloader] client in
                try await Signer.run(
                    options, on: address, client: client, reloader: reloader, logger: logger, announce: announce)
            }
        }
        do {
            try await start(on: address, announce: announce)
        } catch let failure as CommandFailure where failure.status != .misuse {
            // Otherwise a waiting payment would be signed after the unlock, before anyone could cancel it.
            var ownReloader = await Reloader(in: session)
            let options = try self.options(for: [], token: token, on: clock, with: &ownReloader, in: session)
            guard options.mayHavePayments, await access.outage(in: session) != nil else { throw failure }
            logger.warning("cannot start yet", metadata: ["error": "\(failure.sentence)"])
            try await Signer.awaitEnclave(
                options, on: address, reloader: ownReloader, logger: logger,
                outage: { await access.outage(in: session) }, announce: announce,
                then: { try await start(on: $0) { _ in } })
        }
    }

    private func options(
        for wallets: [WalletSource], token: String?, on clock: any SignerClock, with reloader: inout Reloader,
        in session: CommandSession
    ) throws -> SignerOptions {
        let firstPath = try CommandFailure.explaining { try path.map { try DerivationPath($0) } }
        var options = SignerOptions(wallets: wallets, token: token, clock: clock)
        try credentials.load(into: &options.credentials, with: &reloader, in: session)
        options.path = firstPath
        options.count = count
        options.caller = access.caller.name(in: session)
        try node.apply(to: &options, in: session)
        try journal.apply(to: &options, through: access, in: session)
        if wait > 0, options.chains.contains(where: { $0.chain?.network ?? .ethereum == .ethereum }),
            options.maxFee == nil
        {
            session.output.remark(
                """
                Warning: Without --max-fee, a payment that is waiting for approval loses its approvals if another \
                payment uses its nonce.
                """)
        }
        options.sending.requiresID = requireId
        options.sending.allowsEqualTransfers = allowEqualTransfers
        try addWebhookAndScreening(to: &options, with: &reloader, in: session)
        options.lowBalances = try lowBalance.map { try TypedAmount($0, in: "--low-balance") }
        guard lowBalance.isEmpty || !options.chains.isEmpty else {
            throw CommandFailure.misuse("--low-balance requires --node.")
        }
        try deposits.apply(to: &options, in: session)
        options.result = result
        options.wait = .seconds(wait)
        return options
    }

    private func addWebhookAndScreening(
        to options: inout SignerOptions, with reloader: inout Reloader, in session: CommandSession
    ) throws {
        if let url = webhook ?? session.environment(Self.webhookVariable).flatMap({ $0.isEmpty ? nil : $0 }) {
            options.webhook = try target(url, of: "--webhook", for: &options, with: &reloader, in: session)
        }
        if let screeningUrl {
            let target = try target(screeningUrl, of: "--screening-url", for: &options, with: &reloader, in: session)
            options.sending.screening = ScreeningProgram(at: target)
        }
        guard webhookSecretFile == nil || options.webhook != nil || screeningUrl != nil else {
            throw CommandFailure.misuse("--webhook-secret-file requires --webhook or --screening-url.")
        }
    }

    private func target(
        _ url: String, of option: String, for options: inout SignerOptions, with reloader: inout Reloader,
        in session: CommandSession
    ) throws -> WebhookTarget {
        guard let file = webhookSecretFile, !options.chains.isEmpty else {
            throw CommandFailure.misuse("\(option) requires --node and --webhook-secret-file.")
        }
        let invalid = CommandFailure.misuse("The URL in \(option) \(NodeAddress.rule).")
        guard NodeAddress(url) != nil else { throw invalid }
        if !MemberFiles.exists(file) {
            let line = Array("whsec_\(Base64.encode(try AttestationNonce.fresh()))\n".utf8)
            try FileBatch.write(line.span, to: file, mode: 0o600, force: false, remarkingOn: session.output)
        }
        try options.credentials.loadWebhookSecret(from: file, with: &reloader)
        guard let target = WebhookTarget(url: url, credentials: options.credentials) else { throw invalid }
        return target
    }

    static func newToken() throws(CommandFailure) -> String {
        Hex.encode(Array(try AttestationNonce.fresh().prefix(16)))
    }

    static func logger(in session: CommandSession) throws(CommandFailure) -> Logger {
        let names = [LogLevelSetting.logLevel.name, LogFormat.setting.name]
        let values = names.compactMap { name in session.environment(name).map { (name, $0) } }
        do {
            let reader = try SettingsReader(
                flags: [:], environment: Dictionary(uniqueKeysWithValues: values), knownNames: Set(names))
            return makeLogger(
                label: "renclave-signer",
                level: Logger.Level(rawValue: try LogLevelSetting.read(from: reader).level.rawValue) ?? .info,
                format: LineFormat(rawValue: try reader.value(LogFormat.setting, default: .text).rawValue) ?? .text)
        } catch {
            throw .misuse("\(error)")
        }
    }
}

extension TypedAmount {
    init(_ written: String, in option: String) throws(CommandFailure) {
        do {
            self = try TypedAmount(written)
        } catch {
            throw .misuse("\(option) \(error.words).")
        }
    }
}

extension SignerOptions.ResultForm: ExpressibleByArgument {}

/// The wallets that the signer serves.
struct SignerWalletOptions: ParsableArguments {
    @Argument(
        help: ArgumentHelp("Sealed wallet files, or wallet names in the rules.", valueName: "wallet"),
        completion: .file())
    var words: [String] = []

    @OptionGroup var derived: DerivedWalletsOptions

    func validate() throws {
        guard words.count + derived.seedData.count > 0 else {
            throw ValidationError("Specify a wallet file or name, or a derived wallet with --type and --data.")
        }
    }
}

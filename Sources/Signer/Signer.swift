// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Client
import Contract
import LocalServer
package import Logging
import NIOCore
import Protocol
import ServiceLifecycle
import UnixSignals

/// Runs beside a program with its caller's key, and speaks the protocols that the program already knows
/// (`docs/tools.md`). It decides nothing: the enclave's rules do.
package struct Signer: Sendable {
    /// nil if none is needed.
    let token: String?
    private let gateway: GatewayClient
    private let monitor: Monitor
    private let rpc: RPCEndpoint
    private let web3Signer: Web3SignerCalls
    private let wallets: WalletProxy
    private let waiter: ApprovalWaiter

    private init(_ options: SignerOptions, accounts: Accounts, client: WalletClient, logger: Logger) {
        let node = options.node.map { Node($0, timeLimit: options.nodeTimeLimit) }
        let chain = ChainIdentity(named: options.chainID, node: node)
        let waiter = ApprovalWaiter(limit: options.wait, logger: logger)
        let sender = node.map {
            TransactionSender(accounts: accounts, chain: chain, node: $0, waiter: waiter, maxFee: options.maxFee)
        }
        self.waiter = waiter
        token = options.token
        gateway = client.gateway
        monitor = Monitor(logger: logger)
        rpc = RPCEndpoint(
            methods: EthereumMethods(
                accounts: accounts, chain: chain, sender: sender, waiter: waiter, result: options.result),
            monitor: monitor)
        web3Signer = Web3SignerCalls(accounts: accounts, chain: chain)
        wallets = WalletProxy(client: client, wallet: options.wallets[0], accounts: accounts, chain: chain)
    }

    /// Serves until SIGTERM or SIGINT.
    ///
    /// - Parameter announce: gets the URL without its path, once requests are accepted.
    package static func run(
        _ options: SignerOptions, client: WalletClient, logger: Logger,
        announce: @escaping @Sendable (String) throws -> Void
    ) async throws {
        let accounts = try await Accounts(options, client: client, logger: logger)
        let signer = Signer(options, accounts: accounts, client: client, logger: logger)
        try await signer.checkNode()
        let listener: Listener<SignerResponder>
        do {
            listener = try await Listener(SignerResponder(signer: signer), on: options.address.socket)
        } catch let error as IOError {
            let address = "\(options.address.host):\(options.address.socket.port ?? 0)"
            throw CommandFailure.system("The signer cannot listen on \(address) (--listen)", error.errnoCode)
        }
        for account in accounts.all {
            logger.info("account", metadata: ["address": "\(account.address)", "path": "\(account.path)"])
        }
        let url = "http://\(options.address.host):\(listener.port)"
        // The group handles signals before it starts a service.
        let service = ClosureService {
            logger.info("listening", metadata: ["url": "\(url)"])
            try announce(url)
            try await listener.run()
        }
        try await ServiceGroup(services: [service], gracefulShutdownSignals: [.sigterm, .sigint], logger: logger).run()
        logger.info("stopped")
    }

    /// A node on another chain is a mistake. One that is down may come back.
    private func checkNode() async throws(CommandFailure) {
        do {
            _ = try await rpc.methods.chain.number()
        } catch {
            guard error.reason != Reason.badChainID.rawValue else { throw .failed(error.sentence) }
            monitor.logger.warning("the node does not tell its chain", metadata: ["error": "\(error.sentence)"])
        }
    }

    func answer(_ request: SignerRequest) async -> SignerResponse {
        switch request.route {
        case .rpc: await rpc.answer(request)
        case .wallet(let call):
            await rest(call.declaration.path) {
                guard WalletProxy.canWait(call, request.body) else {
                    return try await wallets.answer(call, request.body)
                }
                return try await waiter.outcome(for: request.client) { try await wallets.answer(call, request.body) }
            }
        case .signBatch: await rest(SignBatch.call.path) { try await wallets.answerBatch(request.body) }
        case .publicKeys: await rest("/api/v1/eth1/publicKeys") { try await web3Signer.publicKeys() }
        case .signBytes(let key):
            await rest("/api/v1/eth1/sign") {
                try await waiter.outcome(for: request.client) { try await web3Signer.sign(request.body, key: key) }
            }
        case .upcheck: SignerResponse(text: "OK")
        case .healthcheck: await web3Signer.health(of: gateway)
        case .metrics: SignerResponse(text: monitor.exposition)
        }
    }

    /// The answer to a request that was not read to its end.
    ///
    /// - Parameter route: nil if its head was refused.
    func refusal(_ cause: RequestError, on route: SignerRoute?) -> SignerResponse {
        let error = SignerError(cause, as: .badRequest)
        monitor.count("invalid", error)
        guard case .rpc = route else { return SignerResponse(error) }
        return SignerResponse(RPCCall.answer(.null, .failure(error)), status: error.status)
    }

    private func rest(_ call: String, _ work: () async throws -> SignerResponse) async -> SignerResponse {
        switch await monitor.watch(call, work) {
        case .success(let response): response
        case .failure(let error): SignerResponse(error)
        }
    }
}

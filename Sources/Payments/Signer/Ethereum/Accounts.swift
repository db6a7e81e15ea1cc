// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import Logging
import Networks
import PaymentEngine
import Primitives
import Protocol
import Session
import SignerAPI
import TextFormats
import Wallets

/// The signer's addresses on Ethereum, which the enclave has proven, and their signatures.
struct Accounts: Sendable {
    struct Account: Sendable {
        let address: EthereumAddress
        let payer: Payer
        /// The place of its wallet among the signer's.
        let walletPlace: Int
    }

    static let network = Network.ethereum

    /// In the order of the command line. Empty if the signer has only keys of other chains.
    let all: [Account]
    let client: WalletClient
    private let logger: Logger

    /// Asks the enclave for the addresses.
    init(_ options: SignerOptions, client: WalletClient, logger: Logger) async throws {
        if let other = Network.importable.first(where: { $0 != Self.network && $0.coinType == options.path?.coinType })
        {
            throw CommandFailure.failed(
                "--path applies only to EVM chains. On \(other.name), only a wallet's first address pays, which is "
                    + "at \(other.defaultPath).",
                hint: "Export the private key of any other address from your wallet app, and import it: renclave "
                    + "wallet import NAME.wallet --key-file FILE --chain \(other.name)")
        }
        let paths = try CommandFailure.explaining {
            let first = options.path ?? Self.network.defaultPath
            try Self.network.requireOwn(first)
            return try first.following(options.count, on: Self.network.family.curve)
        }
        guard options.path == nil && options.count == 1 || !options.wallets.allSatisfy(\.isImportedKey) else {
            throw CommandFailure.failed(
                "An imported key has only one address and no derivation paths.", hint: "Leave out --path and --count.")
        }
        var all: [Account] = []
        for (place, wallet) in options.wallets.enumerated() where wallet.hasKeys(for: Self.network) {
            let paths = wallet.isImportedKey ? [Self.network.defaultPath] : paths
            for (text, path) in zip(try await client.addresses(of: wallet, on: Self.network, at: paths), paths) {
                guard let address = try? EthereumAddress(Hex.decode(text) ?? []) else { throw CommandFailure.forged }
                guard !all.contains(where: { $0.address == address }) else { continue }
                let path = wallet.isImportedKey ? nil : path
                let neutral = Address(bytes: address.bytes, text: address.description)
                let payer = Payer(address: neutral, network: Self.network, wallet: wallet, path: path)
                all.append(Account(address: address, payer: payer, walletPlace: place))
            }
        }
        self.all = all
        self.client = client
        self.logger = logger
    }

    func account(_ node: JSONNode) throws -> Account {
        guard (try? node.hex(count: 20)) != nil else {
            throw node.refusal(.badEncoding, "must be an address: 0x and 40 hexadecimal digits")
        }
        return try account(EthereumAddress(node))
    }

    func account(_ address: EthereumAddress) throws(SignerError) -> Account {
        guard let account = all.first(where: { $0.address == address }) else {
            throw SignerError(
                .unknownAccount, "The signer has no key for \(address).",
                hint: """
                    eth_accounts lists the signer's addresses; start it with --count to use more addresses from each \
                    wallet
                    """)
        }
        return account
    }

    // MARK: Signing

    func sign(_ transaction: EthereumTransaction, as account: Account) async throws -> SignedTransaction {
        try await send(request(transaction, as: account))
    }

    func send<Value>(_ request: SignatureRequest<Value>) async throws -> Value {
        try request.result(await client.granted(.sign, request.body))
    }

    func request(_ transaction: EthereumTransaction, as account: Account) throws -> SignatureRequest<SignedTransaction>
    {
        let (content, payload) = (try transaction.content, transaction.encoded())
        return signature(.transaction, content, payload, as: account).map { [logger] signature in
            let signed = SignedTransaction(transaction, signature: signature)
            logger.info(
                "signed a transaction",
                metadata: [
                    "from": "\(account.address)", "nonce": "\(transaction.nonce)",
                    "transaction_id": "0x\(Hex.encode(signed.hash))",
                ])
            return signed
        }
    }

    /// For a message or typed data. The result is r ‖ s ‖ v, with v as 27 or 28.
    func request(_ kind: SigningKind, _ content: JSONNode, as account: Account) throws -> SignatureRequest<WrittenJSON>
    {
        let payload = try SigningRequest(kind, content, on: Self.network, path: account.payer.path).read().payload
        return signature(kind, content, payload, as: account).map { [logger] signature in
            logger.info("signed", metadata: ["from": "\(account.address)", "kind": "\(kind.rawValue)"])
            return .data(signature)
        }
    }

    /// Only the signature is taken from the answer, and only if the account's key made it for this payload.
    private func signature(
        _ kind: SigningKind, _ content: JSONNode, _ payload: [UInt8], as account: Account
    ) -> SignatureRequest<[UInt8]> {
        let request = account.payer.body { $0.write(WalletCalls.request.content(kind), content) }
        return SignatureRequest(body: request) { exchange in
            guard let signature = try exchange[WalletCalls.answer.signature].flatMap(Hex.decode),
                EthereumKey(signing: kind, payload, with: signature)?.address == account.address
            else { throw SignerError.forged }
            return signature
        }
    }
}

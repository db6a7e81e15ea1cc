// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import Logging
import Networks
import Primitives
import Protocol
import Session
import TextFormats
import Wallets

/// The signer's addresses on Ethereum, which the enclave has proven, and their signatures.
struct Accounts: Sendable {
    struct Account: Sendable {
        let address: EthereumAddress
        let wallet: WalletSource
        /// nil for an imported key.
        let path: DerivationPath?
        /// The place of its wallet among the signer's.
        let walletPlace: Int
        /// The name under which the signer asks for its signatures; empty without a caller.
        let caller: String
    }

    /// What the enclave is told beside a transaction.
    struct Labels: Sendable {
        var identifier: String?
        var note: String?
        var flexible: FlexibleTerms?

        fileprivate func write(to object: inout JSONObject) {
            object.write(WalletCalls.request.paymentID, identifier)
            object.write(WalletCalls.request.note, note)
            flexible?.write(to: &object)
        }
    }

    static let network = Network.ethereum

    /// In the order of the command line. Empty if the signer has only keys of other chains.
    let all: [Account]
    let client: WalletClient
    /// As each account has it.
    let caller: String
    private let logger: Logger

    /// Asks the enclave for the addresses.
    init(_ options: SignerOptions, client: WalletClient, logger: Logger) async throws {
        let paths = try CommandFailure.explaining {
            let first = options.path ?? Self.network.defaultPath
            try Self.network.requireOwn(first)
            return try first.following(options.count, on: Self.network.family.curve)
        }
        guard options.path == nil && options.count == 1 || !options.wallets.allSatisfy(\.isImportedKey) else {
            throw CommandFailure.failed(
                "An imported key has one address, and no paths.", hint: "Leave out --path and --count.")
        }
        let caller = options.caller ?? ""
        var all: [Account] = []
        for (place, wallet) in options.wallets.enumerated() where wallet.hasKeys(for: Self.network) {
            let paths = wallet.isImportedKey ? [Self.network.defaultPath] : paths
            for (text, path) in zip(try await client.addresses(of: wallet, on: Self.network, at: paths), paths) {
                guard let address = try? EthereumAddress(Hex.decode(text) ?? []) else { throw CommandFailure.forged }
                guard !all.contains(where: { $0.address == address }) else { continue }
                let path = wallet.isImportedKey ? nil : path
                all.append(
                    Account(address: address, wallet: wallet, path: path, walletPlace: place, caller: caller))
            }
        }
        self.all = all
        self.caller = caller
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
                hint: "eth_accounts lists its addresses, and --count gives it more of each wallet")
        }
        return account
    }

    /// The address that pays if a payment names none.
    func first() throws(SignerError) -> Account {
        guard let account = all.first else {
            throw SignerError(.unknownAccount, "The signer has no wallet for Ethereum.")
        }
        return account
    }

    /// The id of an account's sealed wallet. If its file has none, the id follows from a proven key.
    func walletID(of account: Account) async throws -> [UInt8]? {
        let wallet = account.wallet
        guard wallet.sealed != nil, wallet.expected == nil else { return wallet.expected }
        guard wallet.isImportedKey else { return try await client.names(of: wallet).identifier }
        return WalletNames(publicKey: try await publicKey(of: account).compressed, on: Self.network).identifier
    }

    /// The key of an account. No proof covers it, so it is compared with the address.
    func publicKey(of account: Account) async throws -> EthereumKey {
        let exchange = try await client.granted(.address, body(for: account) { _ in })
        guard let key = EthereumKey(try exchange[WalletCalls.answer.publicKey]), key.address == account.address else {
            throw SignerError.forged
        }
        return key
    }

    // MARK: Signing

    func sign(
        _ transaction: EthereumTransaction, as account: Account, labels: Labels = Labels()
    ) async throws -> SignedTransaction {
        try await send(request(transaction, as: account, labels: labels))
    }

    /// Its result is only the gateway's word.
    ///
    /// - Throws: the refusal that the real request would get, unless that is for lack of approvals.
    func dryRun(_ transaction: EthereumTransaction, as account: Account, labels: Labels) async throws -> DryRun {
        let content = try transaction.content
        let request = body(for: account) {
            $0.write(WalletCalls.request.content(.transaction), content)
            $0.write(WalletCalls.request.dryRun, true)
            labels.write(to: &$0)
        }
        let (answer, keys) = (try await client.granted(.sign, request), WalletCalls.answer)
        let (decision, explanation) = (
            try answer[keys.decision], try answer[keys.explanation] ?? "It would be refused."
        )
        if decision == "sign" { return .wouldSign }
        // A later release can have other reasons, and the real request then tells them.
        guard let reason = decision.flatMap(Reason.init(rawValue:)) else { return .needsApprovals(entry: nil) }
        guard reason == .approvalRequired else { throw SignerError(.failed, reason, explanation) }
        guard let entry = try answer[keys.inboxRequest].map({ Hex.encode($0) }) else {
            return .needsApprovals(entry: nil)
        }
        let cause = try answer[WaitingCause.field].map { try WaitingCause($0).text }
        let sentences = [try answer[keys.progress] ?? explanation, "It waits in the inbox as \(entry).", cause]
        return .needsApprovals(
            entry: Refusal(
                reason: reason.rawValue, explanation: sentences.compactMap(\.self).joined(separator: " "),
                request: entry))
    }

    func send<Value>(_ request: SignatureRequest<Value>) async throws -> Value {
        try request.result(await client.granted(.sign, request.body))
    }

    func request(
        _ transaction: EthereumTransaction, as account: Account, labels: Labels = Labels()
    ) throws -> SignatureRequest<SignedTransaction> {
        let (content, payload) = (try transaction.content, transaction.encoded())
        return signature(.transaction, content, payload, as: account, labels: labels).map { [logger] signature in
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
        let payload = try SigningRequest(kind, content, on: Self.network, path: account.path).read().payload
        return signature(kind, content, payload, as: account).map { [logger] signature in
            logger.info("signed", metadata: ["from": "\(account.address)", "kind": "\(kind.rawValue)"])
            return .data(signature)
        }
    }

    /// Only the signature is taken from the answer, and only if the account's key made it for this payload.
    private func signature(
        _ kind: SigningKind, _ content: JSONNode, _ payload: [UInt8], as account: Account, labels: Labels = Labels()
    ) -> SignatureRequest<[UInt8]> {
        let request = body(for: account) {
            $0.write(WalletCalls.request.content(kind), content)
            labels.write(to: &$0)
        }
        return SignatureRequest(body: request) { exchange in
            guard let signature = try exchange[WalletCalls.answer.signature].flatMap(Hex.decode),
                EthereumKey(signing: kind, payload, with: signature)?.address == account.address
            else { throw SignerError.forged }
            return signature
        }
    }

    private func body(for account: Account, _ fields: (inout JSONObject) -> Void) -> [UInt8] {
        var object = JSONObject(capacity: 2048)
        account.wallet.write(to: &object)
        object.write(WalletCalls.request.chain, Self.network)
        object.write(WalletCalls.request.path, account.path?.description)
        fields(&object)
        return object.finished()
    }
}

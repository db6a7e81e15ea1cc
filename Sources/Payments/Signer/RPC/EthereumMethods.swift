// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import LocalServer
import Networks
import NodeAccess
import PaymentEngine
import Protocol
import QuotedText
import Session
import SignerAPI
import TextFormats

/// The methods of JSON-RPC that the signer answers itself.
struct EthereumMethods: Sendable {
    /// Those that return a signature, and do nothing else.
    enum SigningMethod: String {
        case signTransaction = "eth_signTransaction"
        case sign = "eth_sign"
        case personalSign = "personal_sign"
        case signTypedData = "eth_signTypedData"
        case signTypedData4 = "eth_signTypedData_v4"
        // geth's external signer.
        case signForGeth = "account_signTransaction"
        case signData = "account_signData"
        case signTypedDataForGeth = "account_signTypedData"
    }

    /// The others.
    enum Method: String {
        case accounts = "eth_accounts"
        case requestAccounts = "eth_requestAccounts"
        case chainID = "eth_chainId"
        case switchChain = "wallet_switchEthereumChain"
        case sendTransaction = "eth_sendTransaction"
        // geth's external signer.
        case version = "account_version"
        case list = "account_list"
        // The OP Stack.
        case health = "health_status"
    }

    /// The last version of geth's protocol.
    private static let gethVersion = "6.1.0"
    /// The methods that find the bump of a payment by its first hash.
    private static let lookUps = ["eth_getTransactionReceipt", "eth_getTransactionByHash"]
    /// The methods that try a transaction.
    private static let trials = ["eth_estimateGas", "eth_call", "eth_createAccessList", "eth_fillTransaction"]

    let accounts: Accounts
    let chain: ChainIdentity
    /// nil without a node.
    let payments: TransactionSender?
    let waiter: ApprovalWaiter
    let result: SignerOptions.ResultForm
    /// Whether the signer has a screening program.
    let screens: Bool
    let watchedType: WatchedType

    func answer(_ method: Method, _ call: RPCCall, for client: SignerRequest.Client) async throws -> WrittenJSON {
        switch method {
        case .accounts, .requestAccounts, .list:
            return .list(accounts.all.map { .text($0.address.description) })
        case .version: return .text(Self.gethVersion)
        case .health: return .text(Version.product)
        case .chainID:
            guard let number = try await chain.number() else { throw Self.needsNode(method.rawValue, or: "--chain-id") }
            return .quantity(number)
        case .switchChain:
            try await chain.require(call.arguments("chain")[0].members(["chainId"]).required("chainId").quantity())
            return .null
        case .sendTransaction:
            guard let payments else { throw Self.needsNode(method.rawValue) }
            let fields = try TransactionFields(call.arguments("transaction")[0])
            let order = try await TransactionOrder(fields, key: call.key, among: accounts, on: chain)
            return .data(try await payments.send(order, for: client))
        }
    }

    /// Gets a signature, and waits for its approvals.
    func answer(_ method: SigningMethod, _ call: RPCCall, for client: SignerRequest.Client) async throws -> WrittenJSON
    {
        let request = try await request(method, call)
        return try await waiter.outcome(for: client) { try await accounts.send(request) }
    }

    /// What the gateway must be asked for a call.
    func request(_ method: SigningMethod, _ call: RPCCall) async throws -> SignatureRequest<WrittenJSON> {
        guard !screens else { throw SignerError.cannotBeScreened }
        switch method {
        case .signTransaction:
            return try await request(TransactionFields(call.arguments("transaction")[0]))
                .map { [result] in result == .object ? $0.object : .data($0.bytes) }
        case .signForGeth:
            return try await request(TransactionFields(call.arguments("transaction", ignoring: 1)[0])).map { $0.object }
        case .sign:
            let given = try call.arguments("address", "data")
            return try request(message: given[1], as: given[0])
        case .personalSign:
            let given = try call.arguments("data", "address", ignoring: 1)
            return try request(message: given[0], as: given[1])
        case .signTypedData, .signTypedData4, .signTypedDataForGeth:
            let given = try call.arguments("address", "typed data")
            return try await request(typedData: given[1], as: given[0])
        case .signData:
            let given = try call.arguments("content type", "address", "data")
            return try await request(given[2], ofType: given[0], as: given[1])
        }
    }

    /// Passes any other method to the node.
    func pass(
        _ method: String, _ parameters: JSONNode?, keptIn reservation: AnswerBudget.Reservation
    ) async throws -> WrittenJSON {
        var name: String { method.cut(toScalars: 64).quoted }
        guard NodeMethod.isPassed(method) else {
            throw SignerError(
                .unknownMethod, .notSupported,
                "The signer doesn't support the method \(name) and doesn't forward it to the node.",
                hint: "the signer signs transactions, messages and version 4 typed data, and never asks a node to sign")
        }
        guard let nodes = chain.nodes else { throw Self.needsNode(name) }
        let result = try await nodes.pass(method, Self.forNode(parameters, of: method), keptIn: reservation)
        guard result.bytes == WrittenJSON.null.bytes, Self.lookUps.contains(method),
            let hash = try? parameters?.elements(atMost: 1).first?.hex(count: 32)
        else { return result }
        return try await payments?.lookUp(hash, by: method).map(WrittenJSON.init) ?? result
    }

    /// Libraries estimate the gas with all fields of a payment. Its id and its note are not for the node.
    private static func forNode(_ parameters: JSONNode?, of method: String) -> WrittenJSON? {
        guard trials.contains(method), let list = try? parameters?.elements(atMost: 8),
            let members = try? list.first?.object().written,
            members.contains(where: { TransactionOrder.ownFields.contains($0.name) })
        else { return parameters.map(WrittenJSON.init) }
        let transaction = WrittenJSON.object(members.filter { !TransactionOrder.ownFields.contains($0.name) })
        return .list([transaction] + list.dropFirst().map(WrittenJSON.init))
    }

    static func needsNode(_ method: String, or option: String? = nil) -> SignerError {
        SignerError(
            .unknownMethod, .notSupported, "The method \(method) needs a node.",
            hint: "start the signer with --node" + (option.map { " or \($0)" } ?? ""))
    }

    private func request(_ given: TransactionFields) async throws -> SignatureRequest<SignedTransaction> {
        let account = try accounts.account(given.required("from"))
        try await watchedType.requireUnwatched(account.payer.wallet, isOwn: true)
        let fields = try await chain.completing(given)
        return try accounts.request(fields.transaction(), as: account)
    }

    /// A permit moves tokens too.
    private func request(typedData: JSONNode, as address: JSONNode) async throws -> SignatureRequest<WrittenJSON> {
        let account = try accounts.account(address)
        try await watchedType.requireUnwatched(account.payer.wallet, isOwn: true)
        return try accounts.request(.typedData, typedData, as: account)
    }

    /// Digits after `0x` stand for bytes. Anything else is text, as in Web3Signer and MetaMask.
    private func request(message: JSONNode, as address: JSONNode) throws -> SignatureRequest<WrittenJSON> {
        let account = try accounts.account(address)
        let text = try message.utf8()
        let bytes = text.starts(with: "0x".utf8) ? try message.hex() : text
        let content = try WrittenJSON.object([("hex", .data(bytes))]).node(named: "message")
        return try accounts.request(.message, content, as: account)
    }

    private func request(
        _ data: JSONNode, ofType type: JSONNode, as address: JSONNode
    ) async throws -> SignatureRequest<WrittenJSON> {
        switch try type.string() {
        case "text/plain":
            return try request(message: data, as: address)
        case "data/typed":
            // geth sends the JSON in hexadecimal digits.
            let content = (try? JSONNode(parsing: data.hex(), name: data.path)) ?? data
            return try await request(typedData: content, as: address)
        default:
            throw type.refusal(
                .notSupported, "must be text/plain or data/typed, because the rules can't evaluate other data")
        }
    }
}

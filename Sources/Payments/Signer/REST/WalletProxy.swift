// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAPI
import GatewayAccess
import LocalServer
import Networks
import Primitives
import Protocol
import SignerAPI
import TextFormats
import Wallets

/// The wallet calls of the REST API, for clients that sign no header and check no proof.
struct WalletProxy: Sendable {
    let client: WalletClient
    let wallets: ServedWallets
    let accounts: Accounts
    let chain: ChainIdentity
    let signedIDs: SignedIDs
    let watchedType: WatchedType

    private let keys = WalletCalls.answer

    /// - Returns: the gateway's answer, once it is checked.
    func answer(_ call: WalletRequest.Call, _ given: [UInt8]) async throws -> SignerResponse {
        guard call != .export else {
            throw RequestError(
                .notPermitted, message: "The signer doesn't export wallet phrases.", hint: "use renclave wallet export")
        }
        let (fields, expired) = try Self.forwarded(given.isEmpty ? Array("{}".utf8) : given, to: call)
        let completed = try await complete(fields, for: call)
        let body = WrittenJSON.object(completed.members).bytes
        let exchange: WalletClient.Exchange
        switch call {
        case .stop: throw RequestError(.notPermitted, message: "Only the signer itself records its payments' stops.")
        case .create, .export:
            exchange = try await client.granted(call, body)
            try await client.check(exchange[keys.wallet], of: exchange)
        case .address, .namedAddress:
            exchange = try await client.granted(call, body)
            try await checkAddresses(of: exchange, asked: fields)
        case .account:
            exchange = try await client.granted(call, body)
            try await checkAccount(of: exchange, asked: fields)
        case .sign:
            let admitted = try await request(fields, replacing: expired, ofWallet: completed)
            return SignerResponse(.object(try await sign(admitted)))
        }
        // The proof of a new wallet covers only its sealed text, and a client could fund the address beside it.
        let unproven = call == .create ? [keys.addressOfKey.name, keys.chainOfKey.name] : []
        return SignerResponse(.object(try declaredFields(of: exchange).filter { !unproven.contains($0.name) }))
    }

    /// `POST /sign/batch`. Each request gets the checks of `POST /sign`, and one that fails them is not sent.
    func answerBatch(_ given: [UInt8]) async throws -> SignerResponse {
        let fields = try JSONBody(given, SignBatch.call.request)
        let shared = try await wallets.complete(fields, on: nil)
        let requests = try await requests(of: fields, sharing: shared)
        // The gateway reads a position only in a single call.
        if requests.contains(where: { (try? $0.get())?.identified != nil }) { return await signOneByOne(requests) }
        let answer: BatchAnswer
        do {
            answer = try await client.signBatch(
                requests.map { $0.map { WrittenJSON.object($0.members).bytes } },
                source: WrittenJSON.object(shared.members.filter { $0.name != SignBatch.requests.name }).bytes)
        } catch let refusal as WalletClient.BatchRefusal {
            throw SignerError(refused: refusal.answer, by: client.gateway.address)
        }
        let results = try zip(requests, answer.results).map { try checked($1, asked: $0) }
        return SignerResponse(answer.json(results: results), mediaType: "application/json", status: 200)
    }

    /// - Returns: the fields of the response.
    private func sign(_ request: SignatureCall) async throws -> WrittenJSON.Members {
        func send(_ claim: LogClaim?, _ requiresApprovals: Bool) async throws -> WalletClient.Exchange {
            var members = request.members + request.sharedWallet
            if requiresApprovals {
                let name = WalletCalls.request.requiresApprovals.name
                members = members.filter { $0.name != name } + [(name, WrittenJSON(JSONValue.bool(true)))]
            }
            let body = WrittenJSON.object(members).bytes
            let exchange = try await client.granted(.sign, body, claim: claim)
            try checkSignature(of: exchange, asked: request.fields, ofWalletAt: request.place)
            return exchange
        }
        guard let transaction = request.identified else { return try await declaredFields(of: send(nil, false)) }
        let exchange = try await signedIDs.signature(of: transaction, by: send)
        return try declaredFields(of: exchange).filter { $0.name != keys.position.name }
    }

    /// The response has the form of a batch's.
    private func signOneByOne(_ requests: [Result<SignatureCall, RequestError>]) async -> SignerResponse {
        let receiptName = RulesCalls.receipt.name
        var results: [WrittenJSON] = []
        var receipt: WrittenJSON?
        var outage: SignerError?
        for request in requests {
            var (status, fields): (Int, WrittenJSON.Members) = (200, [])
            do {
                // Each further request could take as long to fail.
                if let outage { throw outage }
                fields = try await sign(request.get())
            } catch {
                let error = SignerError(error)
                if error.isOf(.gatewayUnavailable) { outage = error }
                status = error.status
                fields = (try? JSONNode(body: error.body.bytes).object().written) ?? []
            }
            if let last = fields.first(where: { $0.name == receiptName }) { receipt = last.value }
            results.append(.object(Self.field(ofStatus: status) + fields.filter { $0.name != receiptName }))
        }
        return SignerResponse(.object([(SignBatch.results.name, .list(results)), (receiptName, receipt)]))
    }

    // MARK: The request

    /// One request for a signature, alone or in a batch.
    private struct SignatureCall {
        let fields: JSONBody
        /// What is sent.
        let members: WrittenJSON.Members
        /// The fields of its batch that name its wallet; empty if it names one itself.
        let sharedWallet: WrittenJSON.Members
        /// The place of its wallet among the signer's; nil for any other wallet.
        let place: Int?
        let identified: IdentifiedTransaction?
    }

    /// Takes the signer's own field out of a request for a signature.
    private static func forwarded(
        _ body: [UInt8], to call: WalletRequest.Call
    ) throws -> (fields: JSONBody, expired: JSONNode?) {
        guard call == .sign else { return (try JSONBody(body, call.declaration.request), nil) }
        let (given, own) = (try JSONBody(body, SignRequest.fields), SignRequest.replacesExpired.name)
        let others = WrittenJSON.object(given.written.filter { $0.name != own })
        return (try JSONBody(others.bytes, WalletCalls.sign.request), given[own])
    }

    private func complete(_ fields: JSONBody, for call: WalletRequest.Call) async throws -> ServedWallets.Completed {
        guard call == .create else { return try await wallets.complete(fields, on: fields[WalletCalls.request.chain]) }
        // Without a nonce, a gateway could repeat the answer for an old wallet.
        var added = JSONObject()
        added.write(WalletCalls.request.nonce, Hex.encode(try AttestationNonce.fresh()))
        return ServedWallets.Completed(members: try fields.written(adding: added.finished()), place: nil)
    }

    /// - Parameter shared: the batch, with its wallet.
    private func request(
        _ body: [UInt8], of batch: JSONBody, sharing shared: ServedWallets.Completed
    ) async throws -> SignatureCall {
        let (fields, expired) = try Self.forwarded(body, to: .sign)
        let network = try fields[WalletCalls.request.chain]
        let namesNoWallet = !fields.hasSourceField && !batch.hasSourceField
        let needsOtherDefault = namesNoWallet && wallets.defaultPlace(on: network) != shared.place
        if fields.has(WalletCalls.source.name) || needsOtherDefault {
            return try await request(fields, replacing: expired, ofWallet: wallets.complete(fields, on: network))
        }
        let own = ServedWallets.Completed(members: fields.written, place: fields.hasSourceField ? nil : shared.place)
        let sharedWallet = fields.hasSourceField ? [] : shared.members.filter { $0.name != SignBatch.requests.name }
        return try await request(fields, replacing: expired, ofWallet: own, sharedWallet: sharedWallet)
    }

    private func requests(
        of batch: JSONBody, sharing shared: ServedWallets.Completed
    ) async throws -> [Result<SignatureCall, RequestError>] {
        let (list, limits) = (try batch.required(SignBatch.requests.name), Limits.batchRequests)
        guard let nodes = try? list.elements(atMost: limits.upperBound), limits.contains(nodes.count) else {
            throw list.refusal(.outOfRange, "must be a list of \(limits.lowerBound) to \(limits.upperBound) requests")
        }
        var requests: [Result<SignatureCall, RequestError>] = []
        for node in nodes {
            do {
                requests.append(.success(try await request(node.written, of: batch, sharing: shared)))
            } catch let error as RequestError {
                requests.append(.failure(error))
            }
        }
        return requests
    }

    /// A client that sends `flexible` brings a fresh order each time. Repeating its first one would spend the
    /// approvals on a transaction that has gone stale.
    static func canWait(_ call: WalletRequest.Call, _ body: [UInt8]) -> Bool {
        call == .sign && (try? JSONNode(body: body).object()[WalletCalls.request.flexible.name]) == nil
    }

    /// Refuses a transaction for another chain.
    private func request(
        _ fields: JSONBody, replacing expired: JSONNode?, ofWallet completed: ServedWallets.Completed,
        sharedWallet: WrittenJSON.Members = []
    ) async throws -> SignatureCall {
        let signing = try SigningRequest(fields)
        if signing.network == Accounts.network, signing.kind == .transaction {
            try await chain.require(EthereumTransaction(signing.content).chainID)
        }
        if signing.kind != .message, try !fields.asksForDryRun {
            try await requireUnwatched(completed.members + sharedWallet, isOwn: completed.place != nil)
        }
        return SignatureCall(
            fields: fields, members: completed.members, sharedWallet: sharedWallet, place: completed.place,
            identified: try IdentifiedTransaction(
                fields, replacing: expired, ofWallet: completed.members + sharedWallet))
    }

    private func requireUnwatched(_ members: WrittenJSON.Members, isOwn: Bool) async throws {
        func text(_ name: String) throws -> String? {
            try members.first { $0.name == name }?.value?.node(named: name).string()
        }
        guard let type = try text(WalletCalls.source.seedType.name) else { return }
        let wallet = try WalletSource(seedType: type, seedData: text(WalletCalls.source.seedData.name))
        try await watchedType.requireUnwatched(wallet, isOwn: isOwn)
    }

    // MARK: The answer

    /// Some clients would read "Address" in place of the "address" that was checked.
    private func declaredFields(of exchange: WalletClient.Exchange) throws -> WrittenJSON.Members {
        try exchange.answer.read(exchange.call.declaration, from: client.gateway.address) { $0 }.written
    }

    private static func field(ofStatus status: Int) -> WrittenJSON.Members {
        [(SignBatch.status.name, WrittenJSON(.number(status)))]
    }

    /// One result of a batch, with only its declared fields.
    private func checked(
        _ result: WalletClient.Exchange, asked request: Result<SignatureCall, RequestError>
    ) throws -> [UInt8] {
        let status = Self.field(ofStatus: result.answer.status)
        guard result.answer.status == 200 else {
            guard GatewayRefusal(result.answer) != nil else { throw SignerError.forged }
            return WrittenJSON.object(status + (try JSONBody(refusal: result.answer.body).written)).bytes
        }
        let sent = try request.get()
        try checkSignature(of: result, asked: sent.fields, ofWalletAt: sent.place)
        return WrittenJSON.object(status + (try declaredFields(of: result))).bytes
    }

    private func checkAddresses(of exchange: WalletClient.Exchange, asked fields: JSONBody) async throws {
        let first = try exchange[keys.address]
        let all = try exchange[keys.addresses] ?? [first]
        let count = try fields[WalletCalls.request.count] ?? 1
        guard all.first == first, all.count == count, !all.contains(where: { $0.utf8.contains(UInt8(ascii: "\n")) })
        else { throw SignerError.forged }
        try await client.check(all.joined(separator: "\n"), of: exchange)
    }

    /// The descriptors are what a watch-only wallet gets, so they must be those of the proven key.
    private func checkAccount(of exchange: WalletClient.Exchange, asked fields: JSONBody) async throws {
        let named = try DerivationPath(in: fields)
        let network = try Network(in: fields, path: named)
        let text = try exchange[keys.xpub]
        try await client.check(text, of: exchange)
        let key = ExtendedPublicKey(text, at: named ?? network.defaultPath.account, on: network)
        let stated = try [exchange[keys.descriptor], exchange[keys.changeDescriptor]]
        guard let descriptors = key?.descriptors(fingerprint: try exchange[keys.fingerprint]),
            stated == [descriptors.first, descriptors.last]
        else { throw SignerError.forged }
    }

    private func checkSignature(
        of exchange: WalletClient.Exchange, asked fields: JSONBody, ofWalletAt place: Int?
    ) throws {
        guard try !fields.asksForDryRun else { return }
        var request = try SigningRequest(fields)
        request.foreignInputs = .unmarked
        let (signable, texts) = (try request.read(), try exchange.signedTexts)
        guard signable.isAnswered(by: texts) else { throw SignerError.forged }
        // The signer knows whose signature to expect only for its own addresses.
        let own = accounts.all.filter { $0.walletPlace == place }
        guard request.network == Accounts.network,
            let account = own.first(where: { $0.payer.wallet.isImportedKey || $0.payer.path == request.path })
        else { return }
        let signature = texts.signature.flatMap(Hex.decode) ?? []
        guard EthereumKey(signing: request.kind, signable.payload, with: signature)?.address == account.address,
            try exchange[keys.address] == account.address.description
        else { throw SignerError.forged }
    }
}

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

    private let keys = WalletCalls.answer

    /// - Returns: the gateway's answer, once it is checked.
    func answer(_ call: WalletRequest.Call, _ given: [UInt8]) async throws -> SignerResponse {
        guard call != .export else {
            throw RequestError(
                .notPermitted, message: "The signer doesn't export wallet phrases.", hint: "use renclave wallet export")
        }
        let fields = try JSONBody(given.isEmpty ? Array("{}".utf8) : given, call.declaration.request)
        let completed = try await complete(fields, for: call)
        let body = WrittenJSON.object(completed.members).bytes
        let entry = call == .sign ? try await admit(fields, ofWallet: completed.members) : nil
        let exchange = try await client.granted(call, body)
        switch call {
        case .create, .export: try await client.check(exchange[keys.wallet], of: exchange)
        case .address, .namedAddress: try await checkAddresses(of: exchange, asked: fields)
        case .account: try await checkAccount(of: exchange, asked: fields)
        case .sign: try checkSignature(of: exchange, asked: fields, ofWalletAt: completed.place)
        }
        // Only declared fields: some clients would read "Address" in place of the "address" that was checked.
        let answer = try exchange.answer.read(call.declaration, from: client.gateway.address) { $0 }
        // The proof of a new wallet covers only its sealed text, and a client could fund the address beside it.
        let unproven = call == .create ? [keys.addressOfKey.name, keys.chainOfKey.name] : []
        return SignerResponse(
            .object(answer.written.filter { !unproven.contains($0.name) } + (try await record(entry))))
    }

    /// `POST /sign/batch`. Each request gets the checks of `POST /sign`, and one that fails them is not sent.
    func answerBatch(_ given: [UInt8]) async throws -> SignerResponse {
        let fields = try JSONBody(given, SignBatch.call.request)
        let shared = try await wallets.complete(fields, on: nil)
        let requests = try await requests(of: fields, sharing: shared)
        let answer: BatchAnswer
        do {
            answer = try await client.signBatch(
                requests.map { $0.map(\.body) },
                source: WrittenJSON.object(shared.members.filter { $0.name != SignBatch.requests.name }).bytes)
        } catch let refusal as WalletClient.BatchRefusal {
            throw SignerError(refused: refusal.answer, by: client.gateway.address)
        }
        var results: [[UInt8]] = []
        for (request, result) in zip(requests, answer.results) {
            results.append(try await checked(result, asked: request))
        }
        return SignerResponse(answer.json(results: results), mediaType: "application/json", status: 200)
    }

    // MARK: The request

    /// One request of a batch.
    private struct BatchRequest {
        let fields: JSONBody
        /// What is sent.
        let body: [UInt8]
        /// The place of its wallet among the signer's; nil for any other wallet.
        let place: Int?
        let entry: SignedIDs.Entry?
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
        _ fields: JSONBody, of batch: JSONBody, sharing shared: ServedWallets.Completed
    ) async throws -> BatchRequest {
        let network = try fields[WalletCalls.request.chain]
        let namesNoWallet = !fields.hasSourceField && !batch.hasSourceField
        let needsOtherDefault = namesNoWallet && wallets.defaultPlace(on: network) != shared.place
        guard fields.has(WalletCalls.source.name) || needsOtherDefault else {
            let entry = try await admit(
                fields, ofWallet: fields.hasSourceField ? fields.written : shared.members, inBatch: true)
            return BatchRequest(
                fields: fields, body: fields.node.written, place: fields.hasSourceField ? nil : shared.place,
                entry: entry)
        }
        let completed = try await wallets.complete(fields, on: network)
        return BatchRequest(
            fields: fields, body: WrittenJSON.object(completed.members).bytes, place: completed.place,
            entry: try await admit(fields, ofWallet: completed.members, inBatch: true))
    }

    private func requests(
        of batch: JSONBody, sharing shared: ServedWallets.Completed
    ) async throws -> [Result<BatchRequest, RequestError>] {
        let (list, limits) = (try batch.required(SignBatch.requests.name), Limits.batchRequests)
        guard let nodes = try? list.elements(atMost: limits.upperBound), limits.contains(nodes.count) else {
            throw list.refusal(.outOfRange, "must be a list of \(limits.lowerBound) to \(limits.upperBound) requests")
        }
        var requests: [Result<BatchRequest, RequestError>] = []
        for node in nodes {
            do {
                let fields = try JSONBody(node.written, WalletRequest.Call.sign.declaration.request)
                requests.append(.success(try await request(fields, of: batch, sharing: shared)))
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

    /// Refuses a transaction for another chain, or one that `--require-id` forbids.
    ///
    /// - Parameters:
    ///   - members: those that name the wallet, among others.
    ///   - inBatch: then only its result is refused, because earlier requests of the batch count too.
    private func admit(
        _ fields: JSONBody, ofWallet members: WrittenJSON.Members, inBatch: Bool = false
    ) async throws -> SignedIDs.Entry? {
        let request = try SigningRequest(fields)
        if request.network == Accounts.network, request.kind == .transaction {
            try await chain.require(EthereumTransaction(request.content).chainID)
        }
        guard fields.has(WalletCalls.request.paymentID) else { return nil }
        // The passphrase stays out of the journal, even as a hash.
        let names = WalletCalls.sourceFields.names.filter { $0 != WalletCalls.source.passphrase.name }
        let source = members.filter { names.contains($0.name) }.sorted { $0.name < $1.name }
        guard var entry = try SignedIDs.Entry(fields, wallet: WrittenJSON.object(source).bytes) else { return nil }
        if !inBatch { try await signedIDs.check(entry) }
        entry.mark = signedIDs.readings.map { LogReadings.SigningMark(entry.id, in: $0) }
        return entry
    }

    /// - Returns: the field `warning`, if the response needs it.
    private func record(_ entry: SignedIDs.Entry?) async throws -> WrittenJSON.Members {
        guard let entry else { return [] }
        return [(SigningWarning.warning.name, try await signedIDs.record(entry).map(WrittenJSON.text))]
    }

    // MARK: The answer

    /// One result of a batch, with only its declared fields.
    private func checked(
        _ result: WalletClient.Exchange, asked request: Result<BatchRequest, RequestError>
    ) async throws -> [UInt8] {
        let status = [(SignBatch.status.name, WrittenJSON?(WrittenJSON(.number(result.answer.status))))]
        guard result.answer.status == 200 else {
            guard GatewayRefusal(result.answer) != nil else { throw SignerError.forged }
            return WrittenJSON.object(status + (try JSONBody(refusal: result.answer.body).written)).bytes
        }
        let sent = try request.get()
        try checkSignature(of: result, asked: sent.fields, ofWalletAt: sent.place)
        let answer = try result.answer.read(result.call.declaration, from: client.gateway.address) { $0 }
        do {
            return WrittenJSON.object(status + answer.written + (try await record(sent.entry))).bytes
        } catch let error as SignerError {
            let refused = (SignBatch.status.name, WrittenJSON?(WrittenJSON(.number(error.status))))
            return WrittenJSON.object([refused] + (try error.body.node(named: "").object().written)).bytes
        }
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

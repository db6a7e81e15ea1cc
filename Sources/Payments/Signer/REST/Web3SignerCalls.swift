// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAPI
import GatewayAccess
import Networks
import Protocol
import SignerAPI
import TextFormats

/// Web3Signer's REST calls for Ethereum.
struct Web3SignerCalls: Sendable {
    let accounts: Accounts
    let chain: ChainIdentity
    let watchedType: WatchedType

    /// `GET /healthcheck`. The signer is up while it reaches an enclave with a quorum key.
    ///
    /// - Parameter rules: those that payments need; nil without a node.
    func health(of gateway: GatewayClient, rules: VerifiedRules?) async -> SignerResponse {
        let call = EnclaveInformation.call
        let state = try? await gateway.call(call).read(call, from: gateway.address) { body throws(RequestError) in
            try body[EnclaveInformation.keys.state]
        }
        func status(_ isUp: Bool) -> WrittenJSON { .text(isUp ? "UP" : "DOWN") }
        var isUp = state == .applicationReady
        var checks = [WrittenJSON.object([("id", .text("enclave")), ("status", status(isUp))])]
        if isUp, let flaw = await rules?.lastingFlaw() {
            isUp = false
            let data = WrittenJSON.object([("error", .text(flaw.sentence)), ("hint", flaw.hint.map(WrittenJSON.text))])
            checks.append(.object([("id", .text("rules")), ("status", status(false)), ("data", data)]))
        }
        return SignerResponse(
            .object([("status", status(isUp)), ("checks", .list(checks)), ("outcome", status(isUp))]),
            status: isUp ? 200 : 503)
    }

    /// `GET /api/v1/eth1/publicKeys`
    func publicKeys() async throws -> SignerResponse {
        var keys: [WrittenJSON] = []
        for account in accounts.all { keys.append(.data(try await accounts.client.publicKey(of: account.payer).bytes)) }
        return SignerResponse(.list(keys))
    }

    /// `POST /api/v1/eth1/sign/KEY`. Web3Signer signs the hash of any bytes. Here they must be a transaction, so that
    /// rules can judge them.
    func sign(_ body: [UInt8], key text: String) async throws -> SignerResponse {
        guard let key = Hex.decode(text).flatMap(EthereumKey.init) else {
            throw RequestError(
                .badPublicKey, message: "The path does not end with a public key.",
                hint: "GET /api/v1/eth1/publicKeys lists the available keys")
        }
        let account = try accounts.account(key.address)
        let data = try JSONNode(body: body).members([SignerCall.data.name]).required(SignerCall.data.name)
        let bytes = try data.hex()
        let hint = "this endpoint only signs unsigned transactions that have a chain ID; use eth_sign for messages"
        let transaction: EthereumTransaction
        do {
            transaction = try EthereumTransaction(bytes: bytes)
        } catch let error as RequestError {
            throw RequestError(error.reason, field: data.path, message: error.message, hint: hint)
        }
        guard transaction.encoded() == bytes else {
            throw data.refusal(.badTransaction, "is not the exact signing payload of this transaction", hint: hint)
        }
        try await chain.require(transaction.chainID)
        try await watchedType.requireUnwatched(account.payer.wallet, isOwn: true)
        var signature = try await accounts.sign(transaction, as: account).signature
        signature[64] += 27
        return SignerResponse(text: "0x" + Hex.encode(signature))
    }
}

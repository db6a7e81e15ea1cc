// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Client
import Contract
import Intent
import LocalServer
import Networks
import TextFormats

/// `eth_sendTransaction`. An account sends one transaction at a time, and a nonce is used up only when the node has a
/// transaction with it. So a failure leaves no gap.
struct TransactionSender: Sendable {
    let accounts: Accounts
    let chain: ChainIdentity
    let node: Node
    let waiter: ApprovalWaiter
    /// nil if approvals cover the exact bytes.
    let maxFee: String?

    /// The `id` in `flexible`. It is the same for all payments, which differ by their own bytes. So a client's retry
    /// finds its entry, also at another signer or after a restart. A retry cannot be told from a second, equal payment:
    /// the enclave signs one nonce for each approval, and the next entry warns its approvers of the first signature.
    private static let flexibleIdentifier = "eth_sendTransaction"

    /// What one call keeps between its askings.
    private struct Payment {
        let given: TransactionFields
        let account: Accounts.Account
        /// The last one that the gateway was asked to sign, if its approvals cover the exact bytes.
        var fixed: (fields: TransactionFields, nonce: UInt64)?
    }

    /// While a payment waits for approvals, it holds neither the account's turn nor a nonce.
    ///
    /// - Returns: the transaction's hash.
    func send(_ given: TransactionFields, for client: SignerRequest.Client) async throws -> [UInt8] {
        var payment = Payment(given: given, account: try accounts.account(given.required("from")))
        return try await waiter.outcome(for: client) { try await attempt(&payment, for: client) }
    }

    private func attempt(_ payment: inout Payment, for client: SignerRequest.Client) async throws -> [UInt8] {
        let (given, account) = (payment.given, payment.account)
        let book = account.nonces
        let sidecar = try given.sidecar()
        let priced =
            if let fixed = payment.fixed { fixed.fields } else {
                try await node.fillingCosts(of: chain.completing(given), from: account.address)
            }
        var fields = priced

        await book.waitForTurn()
        defer { book.endTurn() }
        try Self.require(client)
        if !fields.has("nonce") { fields.add("nonce", Amount(try await nextNonce(of: account.address, in: book))) }
        let transaction = try fields.transaction()
        guard (transaction.type == 3) == (sidecar != nil) else {
            throw RequestError(.missingField, "transaction.blobs", "and blobVersionedHashes must be sent together")
        }
        let attempt = NonceBook.Attempt(transaction)
        if !given.has("nonce"), let nonce = book.takeFailure(repeatedBy: attempt) { throw Self.mayBeMade(at: nonce) }
        if let fixed = payment.fixed, fixed.nonce != attempt.nonce { throw Self.overtaken }
        let flexible = try flexibleTerms(for: transaction, of: account)
        if flexible == nil { payment.fixed = (priced, attempt.nonce) }
        book.begin(attempt)
        let signed = try await accounts.sign(transaction, as: account, flexible: flexible)
        try Self.require(client)
        try await deliver(signed, sidecar, at: attempt.nonce, in: book)
        book.settle(attempt.nonce)
        return signed.hash
    }

    /// nil also for a deployment or a delegation, for which the enclave refuses `flexible`.
    private func flexibleTerms(
        for transaction: EthereumTransaction, of account: Accounts.Account
    ) throws -> FlexibleTerms? {
        guard let maxFee else { return nil }
        let content = try WrittenJSON.data(transaction.encoded()).node(named: "transaction")
        let intent = try SigningRequest(.transaction, content, on: Accounts.network, path: account.path).read().intent
        guard !intent.deploys, intent.delegations.isEmpty else { return nil }
        return FlexibleTerms(identifier: Self.flexibleIdentifier, maxFee: maxFee)
    }

    private static let overtaken = SignerError(
        endingWait: "Another transaction has taken the nonce while this one waited, so its approvals are void.",
        hint: "ask again; with the signer's --max-fee, the approvals of a payment outlive its nonce", request: nil)

    /// A gateway or a node can report a failure, and send the transaction all the same.
    private static func mayBeMade(at nonce: UInt64) -> SignerError {
        SignerError(
            .outcomeUnknown,
            "The same transaction failed before with the nonce \(nonce), which has been used since. It may have been "
                + "made after all, so nothing was sent now.",
            hint: "look at the transaction with that nonce; if it is another, ask again")
    }

    /// A client that gave up believes that nothing was sent, and may ask again.
    private static func require(_ client: SignerRequest.Client) throws(SignerError) {
        guard !client.isWaiting() else { return }
        throw SignerError(.failed, .requestTimeout, "The client stopped waiting, so its transaction was not sent.")
    }

    /// Throws unless the node has the transaction. After any unexpected answer, it looks the transaction up.
    private func deliver(
        _ signed: SignedTransaction, _ sidecar: TransactionFields.Sidecar?, at nonce: UInt64, in book: NonceBook
    ) async throws {
        var failure = SignerError(.nodeUnavailable, "The node answered with another transaction's hash.")
        do {
            let stated = try await node.call("eth_sendRawTransaction", .list([.data(signed.bytes(with: sidecar))]))
            if (try? stated?.hex()) == signed.hash { return book.record(signed.hash, at: nonce) }
        } catch {
            failure = error
        }
        // If an earlier call has sent these very bytes, finding them says nothing about this call.
        let isNew = book.sent(at: nonce)?.hash != signed.hash
        if isNew, await nodeHas(signed.hash) { return book.record(signed.hash, at: nonce) }
        guard !failure.isOfNode else { throw failure }
        book.record(signed.hash, at: nonce)
        throw SignerError(
            .outcomeUnknown, "\(failure.sentence) It may have the transaction 0x\(Hex.encode(signed.hash)).",
            hint: "look for it before you pay again", transaction: signed.hash)
    }

    // MARK: Nonces

    /// The node's count, unless it is behind the transactions that the node itself has.
    private func nextNonce(of address: EthereumAddress, in book: NonceBook) async throws -> UInt64 {
        let count = try await node.number(
            "eth_getTransactionCount", .text(address.description), .text("pending"), bits: 63
        ).low
        guard let first = book.sent(at: count), try await isAlive(first) else { return count }
        var next = book.firstFreeNonce(from: count)
        while next - 1 > count, let last = book.sent(at: next - 1), try await !isAlive(last) { next -= 1 }
        return next
    }

    /// A node may have dropped it. Behind a balancer, it may also not have reached this node yet.
    private func isAlive(_ sent: NonceBook.Sent) async throws -> Bool {
        if await nodeHas(sent.hash) { return true }
        let known = sent.time + Self.timeToSpread
        guard ContinuousClock.now < known else { return false }
        try await Task.sleep(until: known)
        return await nodeHas(sent.hash)
    }

    private static let timeToSpread = Duration.seconds(3)

    /// False also if the node cannot tell, as while it builds its index.
    private func nodeHas(_ hash: [UInt8]) async -> Bool {
        (try? await node.call("eth_getTransactionByHash", .list([.data(hash)]))) != nil
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import LocalServer
import TextFormats

/// `eth_sendTransaction`. An account sends one transaction at a time, and a nonce is used up only when the node has a
/// transaction with it. So a failure leaves no gap.
struct TransactionSender: Sendable {
    let accounts: Accounts
    let chain: ChainIdentity
    let node: Node

    /// - Returns: the transaction's hash.
    func send(_ given: TransactionFields, for client: SignerRequest.Client) async throws -> [UInt8] {
        let account = try accounts.account(given.required("from"))
        let book = account.nonces
        let sidecar = try given.sidecar()
        var fields = try await node.fillingCosts(of: chain.completing(given), from: account.address)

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
        book.begin(attempt)
        let signed = try await accounts.sign(transaction, as: account)
        try Self.require(client)
        try await deliver(signed, sidecar, at: attempt.nonce, in: book)
        book.settle(attempt.nonce)
        return signed.hash
    }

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

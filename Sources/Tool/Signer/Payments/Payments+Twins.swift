// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import LocalServer
import Synchronization
import TextFormats

// Without an id, a repeat looks like a second, equal payment. It is taken for a repeat only if its client has a reason
// to repeat: it has missed the hash, or the node has dropped the transaction.

extension Payments {
    private static let timeForRepeat = Duration.seconds(600)

    /// Runs in the account's turn.
    ///
    /// - Parameter count: the node's, with its pool; nil if it has not answered.
    /// - Returns: nil if the order is a payment of its own.
    /// - Throws: `outcome_unknown`, once, if it may be a repeat.
    func hashForTwin(of order: PaymentOrder, count: Int64?, client: SignerRequest.Client?) async throws -> [UInt8]? {
        guard order.identifier == nil, order.namedNonce == nil else { return nil }
        let (address, chain) = (order.account.address, try await chainID())
        guard let sender = try await journal.read({ try $0.sender(address, on: chain) }) else { return nil }
        var twin = try await firstTwin(of: order, from: sender)
        if twin == nil, let count {
            try await lookForDrops(equalTo: order, from: sender, count: count)
            twin = try await firstTwin(of: order, from: sender)
        }
        guard let twin else { return nil }
        tell(twin, to: client)
        guard let hash = twin.firstHash else { throw Self.mayBeMade(twin) }
        let isFresh = twin.twin == .untold && !twin.since.isPast(by: Self.timeForRepeat)
        if isFresh, await mayBeMined(twin, hash) { return hash }
        let history = twin.wasDropped ? "The node was found to lack it" : "Its client missed that"
        throw SignerError(
            .outcomeUnknown,
            "An equal payment has the transaction 0x\(Hex.encode(hash)), and is \(twin.state.rawValue). \(history). "
                + "This may be a repeat, so nothing was sent now.",
            hint: "if this is a further payment, ask again", transaction: hash)
    }

    private func firstTwin(of order: PaymentOrder, from sender: Sender) async throws -> Payment? {
        // Who is being told is read first. A client that is no longer among them has left its mark in the journal.
        let told = answering.numbers
        return try await journal.read { try $0.twins(of: order.effect, from: sender) }
            .first { !told.contains($0.number) }
    }

    /// A hash that can never be mined must not pass for success.
    private func mayBeMined(_ payment: Payment, _ hash: [UInt8]) async -> Bool {
        guard ![.replaced, .cancelled, .outcomeUnknown].contains(payment.state) else { return false }
        return payment.wasDropped ? await node.has(hash) : true
    }

    /// The client may have missed a transaction at the node before the signer has.
    private func lookForDrops(equalTo order: PaymentOrder, from sender: Sender, count: Int64) async throws {
        let open = try await journal.read { try $0.paymentsThatMayBeDropped(order.effect, from: sender, count: count) }
        for payment in open {
            guard let hash = payment.firstHash, await node.lacks(hash) else { continue }
            _ = try await resend(payment.nonce, of: sender, order.account)
        }
    }

    /// Once this client has its response, an equal request is a payment of its own again.
    func tell(_ payment: Payment, to client: SignerRequest.Client?) {
        guard let client else { return }
        answering.begin(payment.number, client)
        client.afterResponse { [journal, answering] in
            do {
                if !client.hasMissedResponse {
                    try await journal.write { try $0.change(payment) { $0.twin = nil } }
                }
                answering.end(payment.number, client)
            } catch {
                // The journal still takes it for untold, so it stays among those that are being told.
            }
        }
    }
}

/// The payments whose clients are about to get their response, or have just got it.
final class AnswersUnderway: Sendable {
    private let clients = Mutex<[Int64: SignerRequest.Client]>([:])

    var numbers: Set<Int64> { clients.withLock { Set($0.filter { !$0.value.hasMissedResponse }.keys) } }

    func begin(_ number: Int64, _ client: SignerRequest.Client) { clients.withLock { $0[number] = client } }

    /// A repeat may have taken the client's place.
    func end(_ number: Int64, _ client: SignerRequest.Client) {
        clients.withLock { if $0[number] === client { $0[number] = nil } }
    }
}

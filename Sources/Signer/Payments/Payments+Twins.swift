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
    /// - Returns: nil if the order is a payment of its own.
    /// - Throws: `outcome_unknown`, once, if it may be a repeat.
    func hashForTwin(of order: PaymentOrder, client: SignerRequest.Client?) async throws -> [UInt8]? {
        guard order.identifier == nil, order.namedNonce == nil else { return nil }
        let (address, chain) = (order.account.address, try await chainID())
        guard let sender = try await journal.read({ try $0.sender(address, on: chain) }) else { return nil }
        var twin = try await firstTwin(of: order, from: sender)
        if twin == nil, try await findsDroppedPayment(equalTo: order, from: sender) {
            twin = try await firstTwin(of: order, from: sender)
        }
        guard let twin else { return nil }
        tell(twin, to: client)
        guard let hash = twin.firstHash else { throw Self.mayBeMade(twin) }
        if twin.twin == .untold, !twin.since.isPast(by: Self.timeForRepeat) { return hash }
        let history =
            twin.twin == .dropped ? "The node had lost it, so the signer sends it again" : "Its client missed that"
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

    /// The client may have missed the transaction at the node before the signer has.
    private func findsDroppedPayment(equalTo order: PaymentOrder, from sender: Sender) async throws -> Bool {
        let open = try await journal.read { records -> (Payment, HeldNonce)? in
            let payments = try records.paymentsWithoutID(order.effect, from: sender, in: [.stuck, .sent])
            guard let payment = payments.first(where: \.mayWarnOfDrop),
                let held = try records.held(payment.nonce, of: sender.number), held.stage == .pending
            else { return nil }
            return (payment, held)
        }
        guard let (payment, held) = open, let hash = payment.firstHash, await !node.has(hash) else { return false }
        // A node that hides its pool still knows the transaction when it gets it again.
        if case .nothingLost = try await resend(held, of: order.account) { return false }
        try await noteDrop(of: payment.number)
        return true
    }

    func noteDrop(of number: Int64) async throws {
        try await journal.write { records in
            var payment: Payment = try records.numbered(number)
            guard payment.mayWarnOfDrop else { return }
            (payment.twin, payment.wasDropped) = (.dropped, true)
            try records.save(payment)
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

extension Payment {
    fileprivate var mayWarnOfDrop: Bool { identifier == nil && !namesNonce && twin == nil && !wasDropped }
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

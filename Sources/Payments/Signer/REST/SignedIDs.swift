// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import Networks
import PaymentEngine
import PaymentJournal
import Primitives
import SignerAPI
import TextFormats
import Wallets

/// Remembers the `payment_id` of each transaction that the signer's `sign` call has signed. That call makes no promise
/// about an id, but it can tell when a second transaction could be mined beside the first.
struct SignedIDs: Sendable {
    /// A transaction with an id.
    struct Entry: Sendable {
        let id: PaymentID
        /// Equal for transactions of which the chain executes at most one.
        let claim: [UInt8]
        /// It ends with the call, whether or not that gets a signature.
        var mark: LogReadings.SigningMark?

        /// nil unless the request is for a transaction with an id.
        ///
        /// - Parameter wallet: the bytes that tell its wallet from others.
        init?(_ fields: JSONBody, wallet: [UInt8]) throws {
            let keys = WalletCalls.request
            guard try !fields.asksForDryRun, let text = try fields[keys.paymentID] else { return nil }
            var request = try SigningRequest(fields)
            request.foreignInputs = .unmarked
            guard request.kind == .transaction else { return nil }
            let signable = try request.read()
            // The wallet and the path stand for the address, which only the enclave knows before it signs.
            let intent = signable.intent.signed(by: Address(bytes: [], text: ""))
            let parts = [wallet, Array(request.path.description.utf8), intent.replacementKey ?? signable.payload]
            id = PaymentID(text)
            claim = SHA256.digest(parts.flatMap { SHA256.digest($0) })
        }
    }

    private static let sentence =
        """
        A different transaction has already been signed with this payment_id. Both can be mined, so it could be paid \
        twice.
        """

    /// A signer without a node opens its journal only for these.
    let journal: @Sendable () async -> Journal
    /// nil without a node.
    let readings: LogReadings?
    /// `--require-id`.
    let refusesRepeats: Bool

    /// Spares the budget a signature that would be withheld.
    func check(_ entry: Entry) async throws {
        guard refusesRepeats else { return }
        let journal = await journal()
        try journal.requireDurable()
        if let term = journal.term, let obstacle = await readings?.firstReport(in: term).obstacle(isRestored: false) {
            throw obstacle
        }
        if try await journal.read({ try $0.hasRival(of: entry) }) { throw Self.refusal }
    }

    /// Call it once the transaction is signed, and before the client gets it.
    ///
    /// - Returns: a warning for the client.
    func record(_ entry: Entry) async throws -> String? {
        do {
            let journal = await journal()
            journal.unusedIDs.remove([entry.id])
            return try await journal.write { [refusesRepeats] records in
                let isRepeat = try records.hasRival(of: entry)
                guard !(isRepeat && refusesRepeats) else { throw Self.refusal }
                try records.recordSignature(of: entry.id, claim: entry.claim)
                return isRepeat ? Self.sentence : nil
            }
        } catch {
            guard !refusesRepeats else { throw error }
            return "The signer can't tell whether this payment_id was signed before. \(SignerError(error).sentence)"
        }
    }

    private static var refusal: SignerError {
        SignerError(
            .idConflict, sentence,
            hint: "resend the first transaction; POST payments can safely rebuild an expired one")
    }
}

extension Records {
    fileprivate func hasRival(of entry: SignedIDs.Entry) throws -> Bool {
        let payment: JournalEntry<UnreadChain>? = try self.entry(withID: entry.id)
        let sql = "SELECT 1 FROM signed_ids WHERE id = ? AND claim != ? LIMIT 1"
        return try payment != nil || !database.run(sql, [entry.id.text, entry.claim]).isEmpty
    }

    /// For a signature that is no attempt of a payment in the journal.
    func recordSignature(of id: PaymentID, claim: [UInt8]) throws {
        try database.run("INSERT INTO signed_ids VALUES (?, ?) ON CONFLICT DO NOTHING", [id.text, claim])
    }

    /// Refuses a new payment whose id the `sign` call has signed.
    func requireUnsigned(_ id: PaymentID) throws {
        guard try hasSigned(id) else { return }
        throw SignerError(
            .idConflict,
            """
            A transaction with this ID has already been signed through the signer's sign call, or for another \
            payment, so it may have been paid.
            """,
            hint: "look up that transaction; if it can never be mined, pay with a new ID")
    }
}

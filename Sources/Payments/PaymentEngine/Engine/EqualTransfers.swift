// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Why two IDs with equal transfers get different transactions, also in two journals.
//
// A journal gets a signature only after it has imported every earlier one of its address (`LogStanding.swift`). So it
// can avoid their bytes:
//
// - On Solana, the bytes depend on the ID.
// - On Tron, a transaction's ID is known before it's signed. The journal builds none that it knows, and gives up a
//   request for one that the log shows for another payment.
// - On EVM chains, the log doesn't show all bytes. A payment raises its gas limit by an offset that no earlier one
//   in its nonce has had. Unused gas costs nothing, so that includes a limit that its client has set.

extension Book {
    /// Whether a transaction that the signer may have only from the audit log has this ID.
    func hasForeignTransaction(_ id: TransactionID) -> Bool {
        mined.values.contains { $0.transaction == id }
            || undecided.contains { slot in occupants(of: slot).contains { $0.attempt.id == id } }
    }

    /// 0 unless the audit log shows a transaction for another ID in the slot, which may do what the order wants.
    func offset(for order: Order<Chain>, after earlier: Payment<Chain>?, in slot: Slot) -> UInt64 {
        guard order.id != nil else { return 0 }
        let signed = occupants(of: slot)
        let hasEqual = signed.contains { occupant in
            guard !occupant.attempt.isSent, let other = self[occupant.key], other.isSignedForID,
                other.key != earlier?.key
            else { return false }
            return other.effect == order.effect || other.effect.isEmpty
        }
        return hasEqual ? UInt64(signed.count) : 0
    }
}

extension Engine {
    /// Bytes that wait for approvals stay the same, so they must leave the inbox if they may be the imported ones.
    mutating func withdrawExactRequests(equalTo imported: Payment<Family>, in slot: Slot) {
        guard imported.isSignedForID else { return }
        for payment in book.payments(in: slot) where payment.key != imported.key {
            let waitsWithExactBytes = payment.maxFee == nil && payment.refusal?.request != nil
            let mayBeEqual = imported.effect == payment.effect || imported.effect.isEmpty
            if waitsWithExactBytes, mayBeEqual { withdrawRequests(of: payment.key) }
        }
    }

    /// Such bytes are mined at most once, and then pay the ID that the enclave has signed them for. So they can't pay
    /// the ID that has only requested them, whatever the gateway has kept.
    mutating func dropRequests(forBytesOf imported: [RecoveredPayment<Family>]) {
        let ids = Set(imported.filter { $0.id != nil }.flatMap { $0.attempts.compactMap { $0.id } })
        guard Family.transactionsExpire, !ids.isEmpty else { return }
        func isTaken(_ attempt: Attempt<Family>) -> Bool {
            guard attempt.signature == .requested, attempt.status.isWatched, let transaction = attempt.transaction,
                let id = Family.id(ofUnsigned: transaction)
            else { return false }
            return ids.contains(id)
        }
        for slot in book.undecided.sorted() {
            for payment in book.payments(in: slot) where payment.attempts.contains(where: isTaken) {
                book.update(payment.key) { $0.attempts.removeAll(where: isTaken) }
            }
        }
    }
}

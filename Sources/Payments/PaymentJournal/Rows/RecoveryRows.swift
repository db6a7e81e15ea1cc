// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import PaymentEngine
import SignerAPI
package import TextFormats

/// A signature of one account, as the audit log shows it.
package struct LoggedSignature<Chain: ChainTypes>: Sendable {
    let id: String?
    let note: String?
    let time: Moment
    /// nil on a chain whose transactions expire. The engine then gives it one.
    package let slot: Slot?
    let transaction: TransactionID
    let isCancellation: Bool
    /// nil if the log doesn't show all of its content, and for a cancellation.
    let effect: [UInt8]?
    let transfer: Chain.Transfer?
    let summary: PaymentSummary

    package init(
        id: String?, note: String?, time: Moment, slot: Slot?, transaction: TransactionID, isCancellation: Bool,
        effect: [UInt8]?, transfer: Chain.Transfer?, summary: PaymentSummary
    ) {
        self.id = id
        self.note = note
        self.time = time
        self.slot = slot
        self.transaction = transaction
        self.isCancellation = isCancellation
        self.effect = effect
        self.transfer = transfer
        self.summary = summary
    }
}

/// What the audit log adds to the journal.
package struct RecoveryPlan<Chain: StoredChain>: Sendable {
    package var payments: [RecoveredPayment<Chain>] = []
    /// The ids that the log and the journal give to different payments.
    package var conflicts: [String] = []
}

extension Records {
    /// - Parameters:
    ///   - signatures: in the order of the log. They include all of each of their slots.
    ///   - finalCount: the account's. Higher slots can be final in the journal only from before a reset of the chain.
    package func plan<Chain: StoredChain>(
        recovering signatures: [LoggedSignature<Chain>], into account: Int64, finalCount: Int64
    ) throws -> RecoveryPlan<Chain> {
        var plan = RecoveryPlan<Chain>()
        var places: [String: Int] = [:]
        // Two equal payments can get the same bytes. These count for the last id that they were signed for.
        var owners: [TransactionID: String] = [:]
        for signature in signatures { owners[signature.transaction] = signature.id ?? owners[signature.transaction] }
        var taken: Set<TransactionID> = []
        let present = try KnownPayments(
            ids: signatures.compactMap(\.id), transactions: signatures.filter { $0.id == nil }.map(\.transaction),
            in: self)
        for signature in signatures where !present.has(signature.transaction, for: signature.id) {
            let holder: JournalEntry<UnreadChain>? = try entry(withTransaction: signature.transaction)
            let isOwner =
                holder == nil && owners[signature.transaction] == signature.id
                && taken.insert(signature.transaction).inserted
            // An expiring transaction holds no slot that another payment could need.
            guard isOwner && signature.id != nil || signature.slot != nil else { continue }
            var attempt = Attempt<Chain>(
                slot: signature.slot ?? 0, transaction: nil, isCancellation: signature.isCancellation,
                lifetime: signature.slot == nil ? .expires(requested: signature.time) : .untilSlotIsUsed)
            if isOwner { attempt.signature = .logged(signature.transaction) }
            if let slot = signature.slot, slot < finalCount {
                attempt.status = try finalStatus(of: slot, in: account) ?? .open
            }
            guard let id = signature.id else {
                if isOwner, attempt.status == .open {
                    plan.payments.append(RecoveredPayment(signature, [attempt], nil))
                }
                continue
            }
            if places[PaymentID(id).text] == nil {
                guard try !hasPayment(withID: PaymentID(id), outside: account) else {
                    plan.conflicts.append(id)
                    continue
                }
                let earlier: JournalEntry<Chain>? = try entry(withID: PaymentID(id))
                places[PaymentID(id).text] = plan.payments.count
                plan.payments.append(RecoveredPayment(signature, [], earlier?.payment))
            }
            guard let place = places[PaymentID(id).text] else { continue }
            guard plan.payments[place].agrees(with: signature) else {
                plan.conflicts.append(id)
                continue
            }
            let known = (plan.payments[place].earlier?.attempts ?? []) + plan.payments[place].attempts
            if isOwner || !known.contains(where: { $0.slot == attempt.slot }) {
                plan.payments[place].attempts.append(attempt)
            }
        }
        plan.payments.removeAll { $0.attempts.isEmpty }
        return plan
    }

    private func finalStatus(of slot: Slot, in account: Int64) throws -> SlotStatus? {
        let winner: JournalEntry<UnreadChain>? = try entry(finalIn: slot, of: account)
        return winner?.payment.attempts.first { $0.slot == slot && $0.receipt != nil }?.status
    }
}

extension RecoveredPayment {
    fileprivate init(_ signature: LoggedSignature<Chain>, _ attempts: [Attempt<Chain>], _ earlier: Payment<Chain>?) {
        self.init(
            id: earlier?.id ?? signature.id, note: signature.note, effect: signature.effect ?? [],
            transfer: signature.transfer, summary: signature.summary,
            created: signature.time, attempts: attempts, earlier: earlier)
    }

    /// False if the signature has this id, but pays something else.
    fileprivate func agrees(with signature: LoggedSignature<Chain>) -> Bool {
        let known = earlier?.effect ?? effect
        return known.isEmpty || signature.effect ?? known == known
    }
}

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
    /// See ``RecoveredPayment/isOld``.
    package var isOld = false
    /// See ``RecoveredPayment/isOfSignCall``.
    package var isOfSignCall = false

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
    ///   - isID: whether a transaction that expires has this ID once it's signed.
    package func plan<Chain: StoredChain>(
        recovering signatures: [LoggedSignature<Chain>], into account: Int64, finalCount: Int64,
        isID: (TransactionID, _ of: Chain.Transaction) -> Bool
    ) throws -> RecoveryPlan<Chain> {
        var plan = RecoveryPlan<Chain>()
        var places: [String: Int] = [:]
        var withoutID: [RecoveredPayment<Chain>] = []
        // Equal bytes count for the last ID that they were signed for. A journal signs them again if it never got
        // the first signature, and logs of earlier releases have signatures that the gateway withheld.
        var owners: [TransactionID: String] = [:]
        for signature in signatures { owners[signature.transaction] = signature.id ?? owners[signature.transaction] }
        var taken: Set<TransactionID> = []
        let present = try KnownPayments(
            ids: signatures.compactMap(\.id), transactions: signatures.filter { $0.id == nil }.map(\.transaction),
            in: self)
        for signature in signatures where !present.has(signature.transaction, for: signature.id) {
            let isLast = owners[signature.transaction] == signature.id && taken.insert(signature.transaction).inserted
            let holder = (try entry(withTransaction: signature.transaction) as JournalEntry<UnreadChain>?)?.payment
            guard let attempt = try attempt(for: signature, isLast: isLast, heldBy: holder, account, finalCount) else {
                continue
            }
            guard let id = signature.id.map({ PaymentID($0) }) else {
                if attempt.id != nil, attempt.status == .open { withoutID.append(.init(signature, [attempt], nil)) }
                continue
            }
            if places[id.text] == nil, try !hasPayment(withID: id, outside: account) {
                let earlier: JournalEntry<Chain>? = try entry(withID: id)
                places[id.text] = plan.payments.count
                plan.payments.append(RecoveredPayment(signature, [], earlier?.payment))
            }
            guard let place = places[id.text],
                plan.payments[place].add(attempt, of: signature, isHeldByOther: holder != nil, isID)
            else {
                plan.conflicts.append(signature.id ?? "")
                continue
            }
        }
        plan.payments = plan.payments.filter { !$0.attempts.isEmpty || $0.isDisputed } + withoutID
        return plan
    }

    /// - Parameter isLast: whether no later entry has the same bytes for another ID.
    /// - Returns: nil if it adds nothing.
    private func attempt<Chain>(
        for signature: LoggedSignature<Chain>, isLast: Bool, heldBy holder: Payment<UnreadChain>?, _ account: Int64,
        _ finalCount: Int64
    ) throws -> Attempt<Chain>? {
        var attempt = Attempt<Chain>(
            slot: signature.slot ?? 0, transaction: nil, isCancellation: signature.isCancellation,
            lifetime: signature.slot == nil ? .expires(requested: signature.time) : .untilSlotIsUsed)
        if isLast, holder == nil { attempt.signature = .logged(signature.transaction) }
        // An expiring transaction holds no slot that another payment could need.
        guard let slot = signature.slot else { return attempt.id != nil && signature.id != nil ? attempt : nil }
        if slot < finalCount { attempt.status = try finalStatus(of: slot, in: account) ?? .open }
        guard isLast, signature.id != nil, let holder, holder.id != nil,
            let held = holder.attempts.first(where: { $0.id == signature.transaction }), !held.isCancellation
        else { return attempt }
        // An earlier import has given these bytes to another ID. Once that is settled, no one can tell which is paid.
        if !held.isSent, held.status.isWatched {
            attempt.signature = .logged(signature.transaction)
        } else {
            attempt.status = .abandoned
        }
        return attempt
    }

    /// The oldest payments with an attempt that no node was asked about.
    package func uncheckedPayments<Chain: StoredChain>(of account: Int64, limit: Int64) throws -> [Payment<Chain>] {
        let condition = """
            INDEXED BY payments_in_state WHERE state = 'outcome_unknown' AND account = ?
            AND EXISTS (SELECT 1 FROM attempts WHERE payment = number AND status = 'unchecked') ORDER BY number LIMIT ?
            """
        return try entries(condition, account, limit).map(\.payment)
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
        isOld = signature.isOld
        isOfSignCall = signature.isOfSignCall
    }

    /// - Returns: false if the signature has this ID, but pays something else. The ID is then never signed again.
    fileprivate mutating func add(
        _ attempt: Attempt<Chain>, of signature: LoggedSignature<Chain>, isHeldByOther: Bool,
        _ isID: (TransactionID, Chain.Transaction) -> Bool
    ) -> Bool {
        let known = (earlier?.attempts ?? []) + attempts
        // After a lost response, the journal's own attempt already stands for this transaction.
        let requested = known.filter { $0.expires && $0.id == nil }.compactMap(\.transaction)
        if requested.contains(where: { isID(signature.transaction, $0) }) { return true }
        isOld = isOld && signature.isOld
        // The journal may know only the digest of a correction, whose terms are then those of the signature.
        let own = earlier?.review.isCorrected(to: effect) == true ? effect : earlier?.effect ?? effect
        guard own.isEmpty || signature.effect ?? own == own else {
            isDisputed = earlier?.isOpen == true
            guard earlier != nil, earlier?.firstTransaction == nil, !known.contains(where: { $0.status == .abandoned })
            else { return false }
            attempts.append(Attempt(slot: attempt.slot, transaction: nil, isCancellation: false, status: .abandoned))
            return false
        }
        let hasSlot = !attempt.expires && known.contains { $0.slot == attempt.slot }
        // With an attempt in that slot, the journal has already decided whose these bytes are.
        if !hasSlot || attempt.id != nil && !isHeldByOther { attempts.append(attempt) }
        return true
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import PaymentEngine
import SignerAPI
import TextFormats

// Turns the difference between two states of a payment into statements.

extension Records {
    private static let paymentColumns = [
        "state", "is_open", "review", "note", "recipient", "name", "amount", "caller", "transfer", "max_fee", "phase",
        "continues", "is_stuck", "problem", "reason", "explanation", "request", "since_ms", "repeat_mark",
        "was_dropped",
        "to_wallet", "coin", "list", "needs_screening", "refusal_cause", "problem_cause", "effect", "source_row",
    ]
    private static let attemptColumns = [
        "slot", "unsigned", "is_cancellation", "hash", "is_sent", "raw", "rank", "status", "mined_hash", "block",
        "block_hash", "result", "requested_ms", "details",
    ]
    private static let addPayment = insertion(
        into: "payments", ["number", "id", "account", "key", "created_ms"] + paymentColumns)
    private static let addAttempt = insertion(into: "attempts", ["payment", "position", "account"] + attemptColumns)

    private static func insertion(into table: String, _ names: [String]) -> String {
        let marks = names.map { _ in "?" }.joined(separator: ", ")
        return "INSERT INTO \(table) (\(names.joined(separator: ", "))) VALUES (\(marks))"
    }

    /// A new payment.
    func add<Chain: StoredChain>(_ payment: Payment<Chain>, number: Int64, account: Int64) throws {
        let fixed = [number.column, payment.id.column, account.column, payment.key.column, payment.created.column]
        try database.queue(Statement(Self.addPayment, columns: fixed + payment.columns, onDuplicate: .idTaken))
        try saveAttempts(of: payment, over: [], number: number, account: account)
    }

    /// Writes all of it. An earlier release can have left other columns empty, and numbered its attempts otherwise.
    func rewrite<Chain: StoredChain>(_ payment: Payment<Chain>, number: Int64, account: Int64) throws {
        try update(Array(zip(Self.paymentColumns, payment.columns)), of: payment.key, number: number, account: account)
        try database.queue("DELETE FROM attempts WHERE payment = ?", [number])
        try saveAttempts(of: payment, over: [], number: number, account: account)
    }

    /// - Parameter before: as this process has last written it.
    func save<Chain: StoredChain>(
        _ payment: Payment<Chain>, over before: Payment<Chain>, number: Int64, account: Int64
    ) throws {
        let changes = Self.changes(in: Self.paymentColumns, from: before.columns, to: payment.columns)
        try update(changes, of: payment.key, number: number, account: account)
        try saveAttempts(of: payment, over: before.attempts, number: number, account: account)
    }

    private static func changes(in names: [String], from old: [Column], to new: [Column]) -> [(String, Column)] {
        names.indices.filter { old[$0] != new[$0] }.map { (names[$0], new[$0]) }
    }

    private func update(_ changes: [(String, Column)], of key: PaymentKey, number: Int64, account: Int64) throws {
        try update("payments", changes, where: "number = ? AND account = ? AND key = ?", [number, account, key])
    }

    private func saveAttempts<Chain: StoredChain>(
        of payment: Payment<Chain>, over earlier: [Attempt<Chain>], number: Int64, account: Int64
    ) throws {
        if earlier.count > payment.attempts.count {
            try database.queue(
                "DELETE FROM attempts WHERE payment = ? AND position >= ?", [number, Int64(payment.attempts.count)])
        }
        for (position, attempt) in payment.attempts.enumerated() {
            let old = position < earlier.count ? earlier[position] : nil
            try save(attempt, over: old, at: Int64(position), of: number, account: account)
        }
    }

    private func save<Chain: StoredChain>(
        _ attempt: Attempt<Chain>, over before: Attempt<Chain>?, at position: Int64, of payment: Int64, account: Int64
    ) throws {
        // One transaction must never count for two payments. With a nonce, the engine sees to that.
        if attempt.expires, let id = attempt.id, id != before?.id {
            let others = Statement("SELECT 1 FROM attempts WHERE hash = ? AND payment != ?", [id, payment])
            try database.queue(others.expecting(.noRows, else: .constraint))
        }
        guard let before else {
            let keys = [payment.column, position.column, account.column]
            return try database.queue(Statement(Self.addAttempt, columns: keys + attempt.columns))
        }
        let changes = Self.changes(in: Self.attemptColumns, from: before.columns, to: attempt.columns)
        try update("attempts", changes, where: "payment = ? AND position = ?", [payment, position])
    }

    private func update(
        _ table: String, _ changes: [(name: String, value: Column)], where condition: String, _ keys: [Int64]
    ) throws {
        guard !changes.isEmpty else { return }
        let names = changes.map { "\($0.name) = ?" }.joined(separator: ", ")
        let statement = Statement(
            "UPDATE \(table) SET \(names) WHERE \(condition) RETURNING 1",
            columns: changes.map(\.value) + keys.map(\.column))
        try database.queue(statement.expecting(.rows, else: .missingPayment))
    }
}

extension Payment where Chain: StoredChain {
    /// In the order of `paymentColumns`.
    var columns: [Column] {
        let phase = PhaseColumns(phase, followsPrices: followsPrices)
        let refusal = phase.refusal
        return [
            state.name.column, isOpen.column, review.column, note.column, summary.recipient.column, summary.name.column,
            summary.amount.column, caller.column, transfer.column, maxFee.column, phase.name.column,
            phase.continues.column, sending.isStuck.column, sending.problem.column, (refusal?.reason).column,
            (refusal?.explanation).column, (refusal?.request).column, since.column, repeatMark.column,
            wasDropped.column, PaymentWallets(summary).column, summary.coin.column, summary.list.column,
            needsScreening.column, (refusal?.nodeCause).column, sending.nodeCause.column, effect.column,
            summary.sourceRow.column,
        ]
    }
}

extension Attempt where Chain: StoredChain {
    /// In the order of `attemptColumns`.
    var columns: [Column] {
        var (raw, requested): ([UInt8]?, Moment?) = (nil, nil)
        if case .sent(_, let bytes) = signature { raw = bytes }
        if case .expires(let time) = lifetime { requested = time }
        let receipt = status.receipt
        var result = receipt?.result.rawValue
        if case .unprovable(let reason) = status { result = reason }
        return [
            slot.column, transaction.column, isCancellation.column, id.column, isSent.column, raw.column, rank.column,
            status.name.column, (receipt?.transaction).column, (receipt?.block).column, (receipt?.blockHash).column,
            result.column, requested.column, (receipt?.details).column,
        ]
    }
}

private struct PhaseColumns {
    let name: String
    /// Whether the signer acts by itself: it signs a waiting payment, or replaces a sent one's price.
    var continues = false
    let refusal: Refusal?

    init(_ phase: PaymentPhase, followsPrices: Bool) {
        switch phase {
        case .waiting(let own, let continues):
            (name, refusal) = ("waiting", own)
            self.continues = continues
        case .rejected(let own): (name, refusal) = ("rejected", own)
        case .cancelled(let explanation): (name, refusal) = ("cancelled", Refusal(explanation: explanation))
        case .sending(let sending):
            (name, refusal) = ("sending", sending.replacement)
            continues = followsPrices
        }
    }
}

extension SlotStatus {
    fileprivate var name: String {
        switch self {
        case .open: "open"
        case .unexplained: "unexplained"
        case .mined: "mined"
        case .final: "final"
        case .expired: "expired"
        case .unprovable: "unprovable"
        case .abandoned: "abandoned"
        case .unchecked: "unchecked"
        }
    }
}

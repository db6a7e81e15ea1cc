// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import Networks
package import PaymentEngine
import QuotedText
import Session
package import SignerAPI
import TextFormats

/// A payment as `GET payments/ID` reports it.
package struct PaymentReport: Sendable {
    let number: Int64
    package let payment: Payment<UnreadChain>
    package let account: AccountRow
    /// The newest block that is known.
    package var head: Int64
    private let continues: Bool

    /// - Parameter caller: of the signer that reports; nil for a reader of the journal, which speaks for every signer.
    fileprivate init(stored payment: Payment<UnreadChain>, number: Int64, of account: AccountRow, caller: String?) {
        self.number = number
        self.payment = payment
        self.account = account
        head = account.head
        continues = payment.continues(as: caller ?? payment.caller ?? "")
    }

    /// For a payment as its engine has it.
    package init(_ payment: Payment<some ChainTypes>, number: Int64, of account: AccountRow, caller: String?) {
        self.init(stored: payment.withoutContent, number: number, of: account, caller: caller)
    }

    /// Whether a request with its id changes nothing.
    package var isSettled: Bool { payment.firstTransaction != nil || payment.isCancelRequested }

    /// Of its own transaction, if the state rests on it.
    package var receipt: Receipt? {
        switch payment.state {
        case .mined(let receipt), .failed(let receipt): receipt
        case .cancelled, .outcomeUnknown: payment.attempts.lazy.compactMap(\.receipt).first
        case .waiting, .rejected, .sent, .replaced, .withdrawn: nil
        }
    }

    /// Such as `0.000021 ETH`.
    private var fee: String? {
        let coin = account.chain.network.coin
        let symbol = payment.summary.coin ?? (account.chain.evmID == nil ? coin.symbol : PaymentSummary.unnamedCoin)
        return receipt?.details.fee.map { "\($0.text(decimals: coin.decimals)) \(symbol)" }
    }

    /// A client can choose any ID, but the enclave checks `to_wallet`. The journal doesn't import that from the log.
    private var isOwn: Bool {
        guard payment.summary.toWallet != nil || payment.caller == nil else { return false }
        return payment.id.flatMap { SweepID($0) } != nil
    }

    /// Whether it only waits for the audit log, to be reported as cancelled or rejected.
    private var isAboutToEnd: Bool {
        if case .waiting = payment.phase { return false }
        return payment.awaitsLog && payment.state.name == .waiting
    }

    private var explanation: String? {
        let sentences = [payment.state.explanation, payment.review.wordsOnLog].compactMap(\.self)
        return sentences.isEmpty ? nil : sentences.joined(separator: " ")
    }

    /// As clients get it.
    package var reported: ReportedPayment {
        let (state, receipt, summary) = (payment.state, receipt, payment.summary)
        let mined = payment.attempts.first { $0.receipt != nil }
        let signed = payment.attempts.last { $0.id != nil && !$0.isCancellation && $0.status != .expired }
        let attempt = mined ?? signed ?? (state.name == .outcomeUnknown ? payment.attempts.last : nil)
        let isOpen = [.waiting, .rejected, .sent, .stuck].contains(state.name)
        let refusal = isOpen ? payment.refusal : nil
        let mayBePaid = state.name == .outcomeUnknown && payment.firstTransaction == nil
        return ReportedPayment { report in
            report.number = number
            report.id = payment.id
            report.note = payment.note?.withoutNulls
            report.state = state.name
            report.isFinal = payment.isReportedAsFinal(whileRestored: account.isRestored)
            report.chainWord = account.chain.word
            report.chainID = account.chain.id
            report.from = account.sender.description
            report.to = summary.recipient
            report.recipientName = summary.name
            report.amount = summary.amount
            report.nonce = attempt.flatMap { $0.expires ? nil : $0.slot }
            report.transaction = (receipt?.transaction ?? signed?.id).map(account.chain.text(of:))
            report.confirmations = receipt.map { max(head, $0.block) - $0.block + 1 } ?? 0
            report.isCancelling = isOpen && payment.isCancelRequested
            report.goesOn = continues || isAboutToEnd
            report.inboxRequest = refusal?.request
            report.reason = mayBePaid ? SignerError.Cause.outcomeUnknown.rawValue : refusal?.reason
            report.explanation = explanation
            report.nodeCauses = state.nodeCauses
            report.created = payment.created.rfc3339
            report.quantity = summary.money?.quantity
            report.symbol = summary.money?.symbol
            report.fee = fee
            report.blockTime = receipt?.details.blockTime?.rfc3339
            report.rejectedBy = payment.standingRejection?.name
            report.list = summary.list
            report.listRejected = payment.review.lastListRejection?.time.milliseconds
            report.requiresApprovals = payment.review.isHeldBySender
            report.isWithdrawing = payment.review.withdrawingSince != nil
            report.isOwn = isOwn
            report.awaitsLog = payment.awaitsLog
            report.isRemoved = payment.isLostRow
            report.warning = payment.review.doubt
        }
    }
}

extension Records {
    /// - Parameter name: an id, or the hash of one of its transactions.
    package func entry<Chain: StoredChain>(knownAs name: String) throws -> JournalEntry<Chain> {
        if let named: JournalEntry<Chain> = try entry(withID: PaymentID(name)) { return named }
        if let hash = ChainName.transactionID(in: name),
            let found: JournalEntry<Chain> = try entry(withTransaction: hash)
        {
            return found
        }
        throw SignerError(
            .unknownPayment, "The journal has no payment \(name.cut(toScalars: 128).quoted).",
            hint: "specify the payment ID, or the hash of one of its transactions")
    }

    /// - Parameter name: a payment ID, or the ID of one of its transactions.
    package func report(on name: String, caller: String?) throws -> PaymentReport {
        try report(on: entry(knownAs: name), caller: caller)
    }

    /// - Parameter caller: nil for a reader of the journal, which speaks for every signer.
    package func report(on entry: JournalEntry<UnreadChain>, caller: String?) throws -> PaymentReport {
        try reports(on: [entry], caller: caller)[0]
    }

    /// The oldest first, without the numbers that no payment has.
    package func reports(numbered numbers: [Int64]) throws -> [PaymentReport] {
        let queries = numbers.sorted().map { Self.query("WHERE number = ?", [$0]) }
        try database.prefetch { queries }
        return try reports(on: queries.flatMap { try entries($0) }, caller: nil)
    }

    private func reports(on entries: [JournalEntry<UnreadChain>], caller: String?) throws -> [PaymentReport] {
        var accounts: [Int64: AccountRow] = [:]
        return try entries.map { entry in
            let account = try accounts[entry.account] ?? AccountRow(entry.row, number: entry.account)
            accounts[entry.account] = account
            return PaymentReport(stored: entry.payment, number: entry.number, of: account, caller: caller)
        }
    }

    /// The newest first.
    package func list(_ selection: PaymentSelection, caller: String?) throws -> ListedPayments {
        let before = selection.before ?? .max
        let prefix = selection.idPrefix?.withoutNulls
        let filters: [(test: String, value: any ColumnValue)?] = [
            selection.state.map { ("state =", $0) }, selection.list.map { ("list =", $0.withoutNulls) },
            // Each caller has lists of its own.
            selection.list.flatMap { _ in caller.map { ("caller =", $0) } },
            // Both stores order IDs by their bytes.
            prefix.map { ("id >=", $0) }, prefix.map { ("id <", $0 + "\u{10FFFF}") },
        ]
        let given = filters.compactMap(\.self)
        let query = Self.query(
            "WHERE \(given.map { "\($0.test) ? AND " }.joined())number < ? ORDER BY number DESC LIMIT ?",
            given.map(\.value) + [before, selection.limit])
        return try ListedPayments {
            $0.payments = try reports(on: entries(query), caller: caller).reversed().map(\.reported)
        }
    }
}

extension Payment {
    /// As a report reads it from the journal. Its state depends on whether it has a transaction, but not on which.
    fileprivate var withoutContent: Payment<UnreadChain> {
        let attempts = attempts.map { attempt in
            let signature: Attempt<UnreadChain>.Signature =
                switch attempt.signature {
                case .requested: .requested
                case .logged(let id): .logged(id)
                case .sent(let id, _): .sent(id, bytes: nil)
                }
            return Attempt<UnreadChain>(
                slot: attempt.slot, transaction: attempt.transaction.map { _ in [] },
                isCancellation: attempt.isCancellation, signature: signature,
                status: attempt.status, lifetime: attempt.lifetime)
        }
        return Payment<UnreadChain>(
            key: key, id: id, effect: effect, created: created, note: note, summary: summary, caller: caller,
            transfer: transfer.map { _ in [] }, phase: phase, since: since, attempts: attempts, review: review,
            needsScreening: needsScreening)
    }
}

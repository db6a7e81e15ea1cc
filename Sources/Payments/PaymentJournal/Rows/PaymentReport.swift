// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
package import Contract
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
    var isRestored: Bool
    /// About the recipient; only in the response of `POST payments`.
    package var warning: String?
    private let continues: Bool

    /// - Parameter caller: of the signer that reports; nil for a reader of the journal, which speaks for every signer.
    init(_ entry: JournalEntry<UnreadChain>, of account: AccountRow, caller: String?) {
        number = entry.number
        payment = entry.payment
        self.account = account
        head = account.head
        isRestored = account.isRestored
        continues = entry.payment.continues(as: caller ?? entry.payment.caller ?? "")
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

    package var json: WrittenJSON { .object(members + details) }

    private var details: WrittenJSON.Members {
        let money = payment.summary.money
        let texts: [(String, String?)] = [
            ("quantity", money?.quantity), ("symbol", money?.symbol), ("fee", fee),
            ("block_time", receipt?.details.blockTime?.rfc3339), ("rejected_by", payment.standingRejection?.name),
            ("list", payment.summary.list), ("warning", warning),
        ]
        return texts.map { ($0, $1.map(WrittenJSON.text)) }
    }

    private var members: WrittenJSON.Members {
        func number(_ value: Int64) -> WrittenJSON { WrittenJSON(.number(value)) }
        func flag(_ isSet: Bool) -> WrittenJSON? { isSet ? WrittenJSON(.bool(true)) : nil }
        let (state, receipt, summary) = (payment.state, receipt, payment.summary)
        let mined = payment.attempts.first { $0.receipt != nil }
        let signed = payment.attempts.last { $0.id != nil && !$0.isCancellation && $0.status != .expired }
        let attempt = mined ?? signed ?? (state.name == .outcomeUnknown ? payment.attempts.last : nil)
        let isOpen = [.waiting, .rejected, .sent, .stuck].contains(state.name)
        let isCancelling = isOpen && payment.isCancelRequested
        let refusal = isOpen ? payment.refusal : nil
        let mayBePaid = state.name == .outcomeUnknown && payment.firstTransaction == nil
        let reason = mayBePaid ? SignerError.Cause.outcomeUnknown.rawValue : refusal?.reason
        return [
            ("number", number(self.number)), ("id", payment.id.map(WrittenJSON.text)),
            ("note", payment.note.map { .text($0.withoutNulls) }), ("state", .text(state.name.rawValue)),
            ("final", WrittenJSON(.bool(payment.isReportedAsFinal(whileRestored: isRestored)))),
            ("chain", .text(account.chain.word)),
            ("chain_id", .text(account.chain.id)), ("from", .text(account.sender.description)),
            ("to", summary.recipient.map(WrittenJSON.text)), ("name", summary.name.map(WrittenJSON.text)),
            ("amount", summary.amount.map(WrittenJSON.text)),
            ("nonce", attempt.flatMap { $0.expires ? nil : number($0.slot) }),
            ("transaction_id", (receipt?.transaction ?? signed?.id).map { .text(account.chain.text(of: $0)) }),
            ("confirmations", number(receipt.map { max(head, $0.block) - $0.block + 1 } ?? 0)),
            ("cancelling", flag(isCancelling)), ("goes_on", flag(continues)),
            ("request", refusal?.request.map(WrittenJSON.text)), ("reason", reason.map(WrittenJSON.text)),
            ("explanation", state.explanation.map(WrittenJSON.text)), ("created", .text(payment.created.rfc3339)),
        ]
    }
}

/// Which payments `GET payments` lists.
package struct PaymentSelection: Sendable {
    package static let limits: ClosedRange<Int64> = 1...1000

    var state: StateName?
    /// Only lower numbers.
    var before = Int64.max
    var limit: Int64 = 100

    package init(state: StateName? = nil, before: Int64 = .max, limit: Int64 = 100) {
        self.state = state
        self.before = before
        self.limit = limit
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

    package func report(on name: String, caller: String?) throws -> PaymentReport {
        try report(on: entry(knownAs: name), caller: caller)
    }

    package func report(on entry: JournalEntry<UnreadChain>, caller: String?) throws -> PaymentReport {
        PaymentReport(entry, of: try account(numbered: entry.account), caller: caller)
    }

    /// The newest first.
    package func list(_ selection: PaymentSelection, caller: String?) throws -> WrittenJSON {
        let page = "number < ? ORDER BY number DESC LIMIT ?"
        let found: [JournalEntry<UnreadChain>] =
            if let state = selection.state {
                try entries("WHERE state = ? AND \(page)", state, selection.before, selection.limit)
            } else {
                try entries("WHERE \(page)", selection.before, selection.limit)
            }
        return .object([("payments", .list(try found.map { try report(on: $0, caller: caller).json }))])
    }
}

extension PaymentSelection {
    package init(state: String?, before: Int64?, limit: Int64?) throws(RequestError) {
        if let state {
            guard let known = StateName(rawValue: state) else {
                let names = StateName.allCases.map(\.rawValue).joined(separator: ", ")
                throw RequestError(.outOfRange, "state", "must be one of \(names)")
            }
            self.state = known
        }
        self.before = before ?? self.before
        self.limit = limit ?? self.limit
        guard Self.limits.contains(self.limit) else {
            throw RequestError(.outOfRange, "limit", "must be from 1 to \(Self.limits.upperBound)")
        }
    }
}

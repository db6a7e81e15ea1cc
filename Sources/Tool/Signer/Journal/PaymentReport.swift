// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Session
import TextFormats

/// A payment as `GET payments/ID` tells it.
struct PaymentReport: Sendable {
    let payment: Payment
    let sender: Sender
    /// nil unless it is signed.
    let held: HeldNonce?
    /// The newest block that is known.
    var head: Int64
    /// Its own, the oldest first.
    private let transactions: [StoredTransaction]
    private let goesOn: Bool

    /// - Parameter caller: of the signer that reports; nil for a reader of the journal, which speaks for every signer.
    init(_ payment: Payment, in records: Records, caller: String?) throws {
        goesOn = caller.map(payment.goesOn(with:)) ?? payment.goesOn
        self.payment = payment
        sender = try records.numbered(payment.sender)
        held = payment.isSigned ? try records.held(payment.nonce, of: payment.sender) : nil
        head = sender.head
        transactions = try held.map(records.transactions)?.filter { $0.payment == payment.number } ?? []
    }

    /// Of its own transaction, if the state rests on it.
    private var receipt: Receipt? {
        guard [.mined, .failed, .cancelled].contains(payment.state), let receipt = held?.receipt else { return nil }
        return transactions.contains { $0.hash == receipt.hash } ? receipt : nil
    }

    var json: WrittenJSON {
        func number(_ value: Int64) -> WrittenJSON { WrittenJSON(.number(value)) }
        func flag(_ isSet: Bool) -> WrittenJSON? { isSet ? WrittenJSON(.bool(true)) : nil }
        let isOpen = payment.state.isUnderway
        let hash = receipt?.hash ?? transactions.last { !$0.cancels }?.hash
        return .object([
            ("number", number(payment.number)), ("id", payment.identifier.map(WrittenJSON.text)),
            ("note", payment.note.map(WrittenJSON.text)), ("state", .text(payment.state.rawValue)),
            ("chain_id", .text(sender.chainID)), ("from", .text(sender.address.description)),
            ("to", payment.receiver.map(WrittenJSON.text)), ("name", payment.name.map(WrittenJSON.text)),
            ("amount", payment.amount.map(WrittenJSON.text)),
            ("nonce", payment.isSigned || payment.state == .outcomeUnknown ? number(payment.nonce) : nil),
            ("transaction_id", hash.map(WrittenJSON.data)),
            ("confirmations", number(receipt.map { max(head, $0.block) - $0.block + 1 } ?? 0)),
            ("cancelling", flag(isOpen && transactions.last?.cancels == true)), ("goes_on", flag(goesOn)),
            ("request", payment.request.map(WrittenJSON.text)), ("reason", payment.reason.map(WrittenJSON.text)),
            ("explanation", payment.explanation.map(WrittenJSON.text)), ("created", .text(payment.created.rfc3339)),
        ])
    }
}

/// Which payments `GET payments` lists.
struct PaymentSelection: Sendable {
    static let limits: ClosedRange<Int64> = 1...1000

    var state: PaymentState?
    /// Only lower numbers.
    var before = Int64.max
    var limit: Int64 = 100
}

extension Records {
    func report(on name: String, caller: String?) throws -> PaymentReport {
        guard let payment = try payment(knownAs: name) else {
            throw SignerError(
                .unknownPayment, "The journal has no payment \(name.cut(toScalars: 128).quoted).",
                hint: "give its id, or the hash of one of its transactions")
        }
        return try PaymentReport(payment, in: self, caller: caller)
    }

    func list(_ selection: PaymentSelection, caller: String?) throws -> WrittenJSON {
        let found = try payments(in: selection.state, before: selection.before, limit: selection.limit)
        return .object([("payments", .list(try found.map { try PaymentReport($0, in: self, caller: caller).json }))])
    }
}

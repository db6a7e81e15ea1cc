// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReader
import Intent
import SignedOperations
import TextFormats

/// One payment of an audit log, as `audit show --payments` prints it.
struct PaymentReport {
    /// Those that the reader has asked for.
    let movements: [Movement]
    let payment: SignedPayment
    /// The first signature in the period.
    private let first: SignedPayment.Signature
    /// For how many nonces it was first signed in the period.
    let payableTimes: Int

    /// nil if the filter leaves it out.
    init?(_ payment: SignedPayment, _ filter: ReportFilter) {
        let inPeriod = payment.payable.filter { filter.isInPeriod($0.time) }
        guard let first = inPeriod.first, payment.signatures.contains(where: \.isWanted),
            let movements = filter.ofAsset(payment.movements)
        else { return nil }
        self.payment = payment
        self.first = first
        self.movements = movements
        payableTimes = inPeriod.count
    }

    private var warnings: [String] { payment.doubts.map(warning) }

    private func warning(_ doubt: SignedPayment.Doubt) -> String {
        switch doubt {
        case .severalNonces(let count):
            let earliest = payment.signatures[0]
            let start = earliest.entry == first.entry ? "" : ", first at \(Moment(milliseconds: earliest.time).text)"
            return "MAY BE PAID \(count) TIMES: it was signed with \(count) different nonces\(start)"
        case .sharedID: return "SAME ID as a payment with a different wallet, recipient or amount"
        case .sharedNonce(let rival): return "SAME NONCE as the payment \(rival): only one of them can be mined"
        case .cancellation:
            return "MAY BE CANCELLED: a cancellation was signed, and the log doesn't show which transaction was mined"
        }
    }

    /// For people.
    var lines: [String] {
        let identifier = payment.identifier.map { ForeignText.quoted($0) } ?? "no ID"
        let (callers, approvers) = (payment.callers, payment.approvers)
        let who = callers.isEmpty ? "" : "\(callers.joined(separator: ", ")): "
        var details: [String] = []
        if let wallet = payment.walletID {
            let name = first.walletName.map { " (\(ForeignText.quoted($0)))" } ?? ""
            let mark = first.isImported ? ", IMPORTED key" : ""
            details.append("wallet \(wallet.prefix(16))\(name)\(mark)")
        }
        if let movement = movements.first { details.append(movement.payer.words) }
        details += movements.isEmpty ? ["no amounts: logged by an earlier release"] : movements.map(\.words)
        details += payment.notes.map { "note: \($0.readableQuote)" }
        if !approvers.isEmpty { details.append("approved by \(approvers.joined(separator: ", "))") }
        details += payment.transactionIDs.map { "transaction \($0)" }
        details += payment.cancellationIDs.map { "cancellation \($0)" }
        details += warnings
        let head = "\(Moment(milliseconds: first.time).text)  \(first.entry)  \(who)\(identifier)"
        return [head] + details.map { "    \($0)" }
    }

    /// As CSV, with one row for each receiver.
    var rows: [[CSVForm.Cell]] { movements.isEmpty ? [row(nil)] : movements.map { row($0) } }

    private func row(_ movement: Movement?) -> [CSVForm.Cell] {
        let payer = movement?.payer
        return [
            .time(first.time), .text(payment.identifier), .text(payment.notes.joined(separator: "; ")),
            .text(payment.callers.joined(separator: ", ")), .plain(payment.walletID), .plain(payer?.chain),
            .plain(payer?.chainID), .plain(payer?.address), .plain(movement?.actionName), .plain(movement?.recipient),
            .plain(movement?.owner), .text(movement?.name), .plain(movement?.asset), .text(movement?.symbol),
            .number(movement?.wholeUnits), .plain(movement?.units), .text(payment.approvers.joined(separator: ", ")),
            .plain(payment.transactionIDs.joined(separator: " ")),
            .plain(payment.cancellationIDs.joined(separator: " ")), .number(String(payableTimes)),
            .plain(warnings.joined(separator: "; ")), .plain(first.entry), .text(first.walletName),
            .plain(first.isImported ? "yes" : nil),
        ]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Intent
import Operations
import TextFormats

/// One payment of an audit log, as `audit show --payments` prints it.
struct PaymentReport {
    static let head =
        "time,payment_id,note,caller,wallet_id,chain,chain_id,from,action,to,owner,name,asset,symbol,amount,"
        + "smallest_units,approved_by,transaction_ids,cancellation_ids,payable_times,warning,entry,wallet_name,imported"

    /// Those that the reader has asked for.
    let movements: [Movement]
    private let payment: PaymentBook.Payment
    /// The first signature in the period.
    private let first: PaymentBook.Signature
    /// For how many nonces it was first signed in the period.
    let payableTimes: Int

    /// A payment belongs to each period in which it gets a nonce. Otherwise an old id could hide it in an old report.
    ///
    /// - Returns: nil if the filter leaves it out.
    init?(_ payment: PaymentBook.Payment, _ filter: AuditFilter) {
        let inPeriod = payment.independent.filter { filter.isInPeriod($0.time) }
        guard let first = inPeriod.first, payment.signatures.contains(where: \.isWanted),
            let movements = filter.ofAsset(payment.movements)
        else { return nil }
        self.payment = payment
        self.first = first
        self.movements = movements
        payableTimes = inPeriod.count
    }

    /// What only the chain can settle.
    var warnings: [String] {
        var warnings: [String] = []
        let count = payment.independent.count
        if count > 1 {
            let earliest = payment.independent[0]
            let start = earliest.entry == first.entry ? "" : ", first at \(Moment(milliseconds: earliest.time).text)"
            warnings.append("MAY BE PAID \(count) TIMES: it was signed with \(count) different nonces\(start)")
        }
        if payment.sharesIdentifier {
            warnings.append("SAME ID as a payment with a different wallet, recipient or amount")
        }
        if let rival = payment.rival {
            warnings.append("SAME NONCE as the payment \(rival): only one of them can be mined")
        }
        if !payment.cancellations.isEmpty {
            warnings.append(
                "MAY BE CANCELLED: a cancellation was signed, and the log doesn't show which transaction was mined")
        }
        return warnings
    }

    private var callers: [String] { Self.distinct(payment.signatures.compactMap(\.caller)) }
    private var notes: [String] { Self.distinct(payment.signatures.compactMap(\.note)) }
    private var approvers: [String] { Self.distinct(payment.signatures.flatMap(\.approvers)) }
    private var transactions: [String] { Self.distinct(payment.signatures.compactMap(\.transaction)) }
    private var cancellations: [String] { Self.distinct(payment.cancellations.compactMap(\.transaction)) }

    private static func distinct(_ texts: [String]) -> [String] {
        var seen: Set<String> = []
        return texts.filter { seen.insert($0).inserted }
    }

    /// For people.
    var lines: [String] {
        let identifier = payment.identifier.map { ForeignText.quoted($0) } ?? "no ID"
        let who = callers.isEmpty ? "" : "\(callers.joined(separator: ", ")): "
        var details: [String] = []
        if let wallet = payment.wallet {
            let name = first.walletName.map { " (\(ForeignText.quoted($0)))" } ?? ""
            let mark = first.isOfImportedKey ? ", IMPORTED key" : ""
            details.append("wallet \(Hex.encode(wallet).prefix(16))\(name)\(mark)")
        }
        if let movement = movements.first { details.append(movement.source) }
        details += movements.isEmpty ? ["no amounts: logged by an earlier release"] : movements.map(\.words)
        details += notes.map { "note: \(ForeignText.quoted($0))" }
        if !approvers.isEmpty { details.append("approved by \(approvers.joined(separator: ", "))") }
        details += transactions.map { "transaction \($0)" }
        details += cancellations.map { "cancellation \($0)" }
        details += warnings
        let head = "\(Moment(milliseconds: first.time).text)  \(first.entry)  \(who)\(identifier)"
        return [head] + details.map { "    \($0)" }
    }

    /// As CSV, with one row for each receiver.
    var rows: [[CSVForm.Cell]] { movements.isEmpty ? [row(nil)] : movements.map { row($0) } }

    private func row(_ movement: Movement?) -> [CSVForm.Cell] {
        var cells: [CSVForm.Cell] = [
            .time(first.time), .text(payment.identifier), .text(notes.joined(separator: "; ")),
        ]
        cells += [.text(callers.joined(separator: ", ")), .plain(payment.wallet.map { Hex.encode($0) })]
        cells += [
            .plain(movement?.chain), .plain(movement?.chainID), .plain(movement?.payer), .plain(movement?.action),
        ]
        cells += [.plain(movement?.receiver), .plain(movement?.owner), .text(movement?.name), .plain(movement?.asset)]
        cells += [.text(movement?.symbol), .number(movement?.wholeUnits), .plain(movement?.amount?.description)]
        cells += [.text(approvers.joined(separator: ", ")), .plain(transactions.joined(separator: " "))]
        cells += [.plain(cancellations.joined(separator: " ")), .number("\(payableTimes)")]
        cells += [.plain(warnings.joined(separator: "; ")), .plain(first.entry), .text(first.walletName)]
        return cells + [.plain(first.isOfImportedKey ? "yes" : nil)]
    }
}

extension PaymentBook {
    /// Prints the payments that a filter selects. In words, totals follow.
    func show(_ filter: AuditFilter, asCSV form: CSVForm?, on output: CommandOutput) throws {
        var (once, atMost) = (MovementTotals(), MovementTotals())
        var (doubtful, isAnyRepeated) = (0, false)
        for payment in payments {
            guard let report = PaymentReport(payment, filter) else { continue }
            try output.lines(form.map { report.rows.map($0.line) } ?? report.lines)
            for movement in report.movements {
                once.add(movement)
                for _ in 0..<report.payableTimes { atMost.add(movement) }
            }
            if !report.warnings.isEmpty { doubtful += 1 }
            if report.payableTimes > 1 { isAnyRepeated = true }
        }
        if form == nil, !once.rows.isEmpty {
            try output.lines(["", "Totals, counting each payment once"] + LabelledLines(once.rows).lines)
            if isAnyRepeated {
                try output.lines(["", "Totals, if every nonce was paid"] + LabelledLines(atMost.rows).lines)
            }
        }
        guard doubtful > 0 else { return }
        let count = doubtful == 1 ? "1 payment has" : "\(doubtful) payments have"
        output.remark("Warning: \(count) a warning. Check on-chain which transactions were mined.")
    }
}

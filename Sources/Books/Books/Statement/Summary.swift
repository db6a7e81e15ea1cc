// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReports
import ChainNaming
import ChainTransfers
import Contract
import Intent
import Networks
import QuotedText
import Rules
import Session
package import TextFormats

extension Reconciliation {
    /// The result in one word.
    package enum Verdict: String, CaseIterable, Sendable {
        case clean
        case notChecked = "not_checked"
        case unexplained
    }

    package var verdict: Verdict {
        findings.first.map { $0.kind == .unexplained ? .unexplained : .notChecked } ?? .clean
    }

    /// The result in a sentence.
    package var conclusion: String {
        ([verdictSentence, startSentence].compactMap(\.self) + chains.flatMap(\.limits)).joined(separator: " ")
    }

    var periodSentence: String {
        let zone = scope.timeZone
        return
            "From \(zone.text(period.lowerBound)) until \(zone.text(period.upperBound)), in the time zone \(zone.name)."
    }

    /// Says where the logs were read from, if older files were left out.
    package var startSentence: String? { lateStart?.sentence }

    private var verdictSentence: String {
        switch verdict {
        case .clean: "Everything that left these wallets has a signature in the audit log."
        case .notChecked: "No discrepancies were found, but not everything could be checked."
        case .unexplained: "Some activity is not explained by the audit log."
        }
    }

    /// Each chain's heading, with its balances as rows of cells.
    package var tables: [(heading: String, rows: [[String]])] {
        chains.map { books in
            let rows = books.balanceRows.map { [$0.name ?? $0.address ?? "", $0.symbol] + $0.figures }
            let headings = (["Wallet", "Asset"] + LedgerLine.headings.map(\.1)).map { $0.uppercased() }
            return ("\(books.chain), \(books.extent). \(counts(of: books))", rows.isEmpty ? [] : [headings] + rows)
        }
    }

    private func counts(of books: ChainBooks) -> String {
        var counts: [StatementRow.Outcome: Int] = [:]
        var last: String?
        books.forEachRow(signedIn: period) { row in
            if row.logged != nil, exchange(&last, with: row.entry) != row.entry { counts[row.outcome, default: 0] += 1 }
        }
        let all = StatementRow.Outcome.allCases
        let parts = all.compactMap { outcome in counts[outcome].map { "\("\($0)".withThousands) \(outcome.words)" } }
        return "Signed transactions: \(parts.isEmpty ? "none" : parts.joined(separator: ", "))."
    }

    /// One sentence for each budget that was used.
    package var budgetLines: [String] { budgets.map { "Budget \($0.budget.name.quoted): \($0.words)" } }

    /// For programs. The statement has the single transactions.
    package var json: JSONValue {
        let list = chains.map { books -> JSONValue in
            let balances = books.ledger.map { line in
                let holding = line.holding
                let start = JSONValue.fields([
                    "wallet": books.label(of: holding.address).map(JSONValue.string),
                    "address": .string(holding.address),
                    "asset": .string(books.unit(of: holding.asset).symbol),
                    "token": holding.asset == Flow.coin ? nil : .string(holding.asset),
                ])
                return zip(LedgerLine.headings, books.figures(of: line)).reduce(start) {
                    $0.adding($1.0.0, $1.1.map(JSONValue.string))
                }
            }
            return .fields([
                "chain": .string(books.chain.word), "checked": .bool(books.history != nil),
                "last_block": books.history.map { .number($0.closing.block.number) }, "balances": .array(balances),
            ])
        }
        return .fields([
            "result": .string(verdict.rawValue), "findings": .array(findings.map(\.json)), "chains": .array(list),
            "scope": scopeJSON,
        ])
    }

    var scopeJSON: JSONValue {
        [
            "checked": .array(checked.map(JSONValue.string)), "not_checked": .array(notChecked.map(JSONValue.string)),
            "trial": .bool(scope.isTrial),
        ]
    }

    // MARK: CSV

    /// Programs may read the columns by their places, so a new one goes at the end.
    static func csvHeader(in form: CSVForm, withDeposits: Bool = true) -> String {
        form.head(
            "time,chain,kind,outcome,from,from_name,to,to_name,asset,amount,fee,fee_asset,payment_id,note,caller,"
                + "approved_by,transaction_id,block,entry,token" + (withDeposits ? ",deposit_id,customer_number" : ""))
            + "\n"
    }

    /// Writes the opening balances, the transactions and the closing balances of each chain.
    ///
    /// Programs rely on the rows and columns, so the verdict is the note of each balance, where no caller can write.
    /// The first one also says what was checked. If a failure has left no balance, a row without a wallet has that
    /// note, so that the file doesn't look like a period without activity.
    func writeCSV(as form: CSVForm, to file: StagedFile) throws {
        try file.write(Self.csvHeader(in: form))
        let short = "Result: \(verdict.rawValue)."
        // A spreadsheet's cell holds 32,767 characters.
        var next = ([short, verdictSentence] + coverage).joined(separator: " ").cut(toScalars: 30_000)
        func note() -> String { exchange(&next, with: short) }
        func write(_ cells: [CSVForm.Cell]) throws { try file.write(form.line(cells) + "\n") }
        for books in chains {
            for cells in books.balanceCells(isOpening: true, note: note) { try write(cells) }
            try books.forEachRow(signedIn: period) { try write(books.cells(of: $0)) }
            for cells in books.balanceCells(isOpening: false, note: note) { try write(cells) }
        }
        guard verdict != .clean, next != short else { return }
        func empty(_ count: Int) -> [CSVForm.Cell] { Array(repeating: .plain(nil), count: count) }
        let kind: [CSVForm.Cell] = [.plain("closing_balance"), .plain(StatementRow.Outcome.notChecked.rawValue)]
        try write(empty(2) + kind + empty(9) + [.text(note())] + empty(8))
    }
}

extension ChainBooks {
    /// Which blocks and addresses were checked.
    var extent: String {
        guard let history else { return "not checked" }
        func words(_ block: BlockMark) -> String {
            let number = block.number > 0 ? "block \("\(block.number)".withThousands)" : nil
            let time = block.time > 0 ? Moment(milliseconds: block.time).text : nil
            if let number, let time { return "\(number) (\(time))" }
            return number ?? time ?? "the first block"
        }
        let addresses = wallets.count == 1 ? "1 address" : "\("\(wallets.count)".withThousands) addresses"
        return "\(addresses), after \(words(history.opening.block)) through \(words(history.closing.block))"
    }

    fileprivate func cells(of row: StatementRow) -> [CSVForm.Cell] {
        let (flow, logged) = (row.flow, row.logged)
        // A sum over the column has only what was paid.
        let amount = row.outcome == .paid ? number(flow.amount, of: flow.asset) : nil
        var cells: [CSVForm.Cell] = [
            .time(row.time), .plain(chain.word), .plain(row.kind.rawValue), .plain(row.outcome.rawValue),
        ]
        cells += [.text(flow.from, isAddress: true), .text(label(ofSenderIn: row))]
        cells += [.text(flow.to, isAddress: true), .text(label(of: flow.to))]
        cells += [.text(unit(of: flow.asset).symbol), .number(amount)]
        cells += [
            .number(row.fee.map { number($0, of: Flow.coin) }), .text(row.fee.map { _ in unit(of: Flow.coin).symbol }),
        ]
        cells += [.text(logged?.paymentID), .text(logged?.note), .text(logged?.caller)]
        cells += [.text(logged?.approvers.joined(separator: ", ")), .text(row.transaction, isAddress: true)]
        cells += [
            .number(row.block.map { "\($0)" }), .plain(row.entry), .plain(flow.asset == Flow.coin ? nil : flow.asset),
        ]
        let deposit = deposit(in: row)
        return cells + [.plain(deposit?.id.description), .number(deposit?.number?.description)]
    }

    /// Before the closing balances come the coins that arrived in transactions that no node lists.
    fileprivate func balanceCells(isOpening: Bool, note: () -> String) -> [[CSVForm.Cell]] {
        guard let history else { return [] }
        let block = isOpening ? history.opening.block : history.closing.block
        func cells(_ kind: String, _ holding: Holding, _ amount: Amount?) -> [CSVForm.Cell] {
            let asset = holding.asset
            var cells: [CSVForm.Cell] = [
                .time(block.time), .plain(chain.word), .plain(kind), .plain(nil), .plain(nil), .plain(nil),
            ]
            cells += [.plain(holding.address), .text(label(of: holding.address)), .text(unit(of: asset).symbol)]
            cells += [.number(amount.map { number($0, of: asset) })] + Array(repeating: .plain(nil), count: 3)
            cells += [.text(note())] + Array(repeating: .plain(nil), count: 3)
            return cells + [
                .number(block.number > 0 ? "\(block.number)" : nil), .plain(nil),
                .plain(asset == Flow.coin ? nil : asset), .plain(nil), .plain(nil),
            ]
        }
        guard !isOpening else { return ledger.map { cells("opening_balance", $0.holding, $0.opening) } }
        return ledger.filter { $0.unlisted != .zero }.map { cells("incoming_total", $0.holding, $0.unlisted) }
            + ledger.map { cells("closing_balance", $0.holding, $0.closing) }
    }
}

extension StatementRow.Outcome {
    var words: String { rawValue.replacing("_", with: " ") }
}

extension BudgetUse {
    var words: String {
        let limit = terms.map { "the limit is \("\($0.limit) \(budget.symbol)".asMoney) per \($0.window)" }
        return "at most \("\(peak) \(budget.symbol)".asMoney) was signed in any window; "
            + "\(limit ?? "its limit is unknown")."
    }
}

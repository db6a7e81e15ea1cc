// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Networks
import QuotedText
import RuleAnalysis
import Rules
import Session
import TextFormats

/// The statement as one HTML page. It has no script, and loads nothing.
struct StatementPage {
    /// How every statement begins. ``StatementFiles`` recognizes earlier ones by it, so it must not change.
    static let opening = """
        <!doctype html><html lang="en"><meta charset="utf-8">
        <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
        <meta name="viewport" content="width=device-width,initial-scale=1">
        <title>Statement of
        """

    private static let style = """
        body{font:14px/1.45 system-ui,sans-serif;color:#1a1f2b;max-width:76rem;margin:2rem auto;padding:0 1rem}
        h1{margin-bottom:0}h2{margin-top:2.2rem;border-bottom:2px solid #1a1f2b}h2,h3,h2+.muted{break-after:avoid}
        h3{margin-bottom:.2rem}p{margin:.3rem 0}.wide{overflow-x:auto}
        table{border-collapse:collapse;width:100%;font-size:12px}tr,figure{break-inside:avoid}
        th,td{text-align:left;vertical-align:top;padding:.3rem .45rem;border-bottom:1px solid #d5d9e0}
        td{overflow-wrap:anywhere;min-width:4.5rem}
        .n{text-align:right;white-space:nowrap;font-variant-numeric:tabular-nums}
        td:first-child{min-width:6rem}code{font-size:10px;color:#545b6b;display:block}.muted{color:#545b6b}
        .result{border-left:6px solid #187a45;background:#f3f5f8;padding:.6rem 1rem;margin:1rem 0}
        .result{overflow-wrap:anywhere}.not_checked{border-color:#b26a00}.unexplained{border-color:#b3261e}
        .charts{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(26rem,100%),1fr));gap:1rem 2rem}
        figure{margin:0}svg{width:100%;font-size:11px}rect{fill:#3b5bdb}.limit{stroke:#b3261e;stroke-width:1.5}
        .approved{fill:#f0a030}li{overflow-wrap:anywhere}.axis{stroke:#545b6b}@page{size:A4 landscape;margin:12mm}
        @media print{body{margin:0;max-width:none}.wide{overflow:visible}}
        """

    let result: Reconciliation
    let file: StagedFile

    private var zone: TimeZone { result.scope.timeZone }

    func write(quorum: String) throws {
        let findings = result.findings
        let pointer = findings.isEmpty ? "" : " See the \(findings.count.counting("finding", "findings")) below."
        try file.write(
            """
            \(Self.opening) \(quorum.html)</title><style>\(Self.style)</style>
            <h1>Statement of \(quorum.html)</h1><p class="muted">\(result.periodSentence.html)</p>
            <div class="result \(result.verdict.rawValue)"><p><b>\(result.conclusion.html)</b>\(pointer)</p></div>

            """)
        try writeTotals()
        try writeList("What was checked", result.coverage)
        try writeList("Findings", findings.map(\.line))
        try writeBalances()
        let (rows, governance) = (result.chains.map { PageRows($0, period: result.period) }, result.log.governance)
        try writeSums(rows)
        try writeCharts()
        try writeRows("Payments", of: [.payment, .unlogged], in: rows)
        try writeRows("Other transfers between your wallets", of: [.ownTransfer], in: rows)
        try writeRows("Other money received", of: [.incoming], in: rows)
        try writeEvents("Key exports", governance.keyExports)
        try writeEvents("Changes of members", governance.memberChanges)
        try writeEvents("Rule changes", governance.rulesLoaded)
        try writeEvents("Freezes", governance.freezes)
        try file.write(
            """
            <p class="muted" style="margin-top:2rem">This page compares the enclave's signed audit log with the \
            finalized blocks reported by the specified nodes. It is evidence, not an audit opinion. Notes and payment \
            IDs are supplied by the callers. The CSV file lists every wallet and every signed transaction.</p></html>

            """)
    }

    private func beginTable(_ headings: [String], numbers: ClosedRange<Int>?) throws {
        let cells = headings.enumerated().map { "<th\(numbers?.contains($0) == true ? " class=\"n\"" : "")>\($1)</th>" }
        try file.write("<div class=\"wide\"><table><thead><tr>\(cells.joined())</tr></thead>\n")
    }

    private func party(_ address: String?, label: String?) -> String {
        "<td>\(label?.html ?? "")<code>\(address?.html ?? "")</code></td>"
    }

    private func writeList(_ title: String, _ lines: [String]) throws {
        guard !lines.isEmpty else { return }
        try file.write("<h2>\(title)</h2><ul>\n\(lines.map { "<li>\($0.html)</li>\n" }.joined())</ul>\n")
    }

    private func write(_ row: BalanceRow, name: String) throws {
        let figures = row.figures.map { "<td class=\"n\">\($0)</td>" }.joined()
        try file.write(
            "<tr><td>\(name.html)<code>\(row.address?.html ?? "")</code></td>"
                + "<td>\(row.symbol.html)</td>\(figures)</tr>\n"
        )
    }

    private func writeTotals() throws {
        try file.write("<h2>Totals for each asset</h2>\n")
        try beginTable(["Chain", "Asset"] + LedgerLine.headings.map(\.1), numbers: 2...9)
        for books in result.chains {
            for row in books.totals { try write(row, name: books.chain.description) }
            guard books.ledger.isEmpty else { continue }
            let text = books.history == nil ? "NOT CHECKED" : "No balances and no transactions"
            try file.write("<tr><td>\(books.chain.description.html)</td><td colspan=\"9\">\(text)</td></tr>\n")
        }
        try file.write("</table></div>\n")
    }

    private func writeBalances() throws {
        for books in result.chains where !books.ledger.isEmpty {
            try file.write("<h2>Balances on \(books.chain.description.html)</h2>\n")
            try beginTable(["Wallet", "Asset"] + LedgerLine.headings.map(\.1), numbers: 2...9)
            for row in books.balanceRows { try write(row, name: row.name ?? "") }
            try file.write("</table></div>\n")
        }
    }

    private func writeSums(_ chains: [PageRows]) throws {
        guard chains.contains(where: { !$0.sums.isEmpty }) else { return }
        try file.write("<h2>Deposits, sweeps and top-ups</h2>\n")
        try beginTable(["Chain", "From", "To", "Transfers", "Amount", "Fees"], numbers: 3...5)
        for rows in chains {
            let books = rows.books
            let lines = rows.sums.map { group, sum in
                """
                <tr><td>\(books.chain.description.html)</td><td>\(group.from.html)</td><td>\(group.to.html)</td>\
                <td class="n">\(String(sum.count).withThousands)</td>\
                <td class="n">\(books.money(sum.amount, of: group.asset).html)</td>\
                <td class="n">\(books.money(sum.fees, of: Flow.coin).html)</td></tr>

                """
            }
            try file.write(lines.sorted().joined())
        }
        try file.write("</table></div>\n")
    }

    private func writeCharts() throws {
        let figures = result.chains.flatMap { books in
            SpendingChart.payments(in: books, over: result.period, in: zone).map {
                "<figure><h3>\($0.symbol.html) on \(books.chain.description.html)</h3>"
                    + "<p class=\"muted\">The lighter part of a bar was paid with approvals.</p>\($0.svg)</figure>\n"
            }
        }
        if !figures.isEmpty {
            try file.write("<h2>Paid each day</h2><div class=\"charts\">\(figures.joined())</div>\n")
        }
        try file.write("<h2>Daily spending against each limit</h2>\n")
        guard !result.budgets.isEmpty else { return try file.write("<p>No budget was used.</p>\n") }
        try file.write(
            "<p class=\"muted\">Budgets count what was signed, including the maximum fee. These days are in UTC.</p>"
                + "<div class=\"charts\">\n")
        for use in result.budgets {
            try file.write(
                "<figure><h3>\(use.budget.name.html)</h3><p class=\"muted\">A\(String(use.words.dropFirst()).html)</p>"
                    + "\(SpendingChart(use, over: result.period).svg)</figure>\n")
        }
        try file.write("</div>\n")
    }

    private func writeRows(_ title: String, of kinds: [StatementRow.Kind], in chains: [PageRows]) throws {
        try file.write("<h2>\(title)</h2>\n")
        var isEmpty = true
        for rows in chains {
            try rows.forEachSingle { row in
                guard kinds.contains(row.kind) else { return }
                if exchange(&isEmpty, with: false) {
                    let headings = ["Time", "From", "To", "Amount", "Fee", "Outcome", "Approved by", "Payment"]
                    try beginTable(headings, numbers: 3...4)
                }
                try file.write(html(of: row, rows.books))
            }
        }
        try file.write(isEmpty ? "<p>None.</p>\n" : "</table></div>\n")
    }

    private func html(of row: StatementRow, _ books: ChainBooks) -> String {
        let outcome =
            row.kind == .unlogged ? "<b>NOT IN THE LOG</b>" : row.kind == .incoming ? "received" : row.outcome.words
        let texts = [row.logged?.paymentID, row.logged?.note].compactMap { $0?.html }.joined(separator: "<br>")
        let approvers = row.logged.map { $0.approvers.isEmpty ? "not required" : $0.approvers.joined(separator: ", ") }
        return """
            <tr><td>\(zone.text(row.time))<code>\(books.chain.description.html)</code></td>\
            \(party(row.flow.from, label: books.label(ofSenderIn: row)))\
            \(party(row.flow.to, label: books.label(of: row.flow.to)))\
            <td class="n">\(books.money(row.flow.amount, of: row.flow.asset).html)</td>\
            <td class="n">\(row.fee.map { books.money($0, of: Flow.coin).html } ?? "")</td><td>\(outcome)</td>\
            <td>\(approvers?.html ?? "")</td><td>\(texts)<code>\(row.transaction?.html ?? "")</code></td></tr>

            """
    }

    private func writeEvents(_ title: String, _ events: [Governance.Event]) throws {
        try file.write("<h2>\(title)</h2>\n")
        let places = events.indices.filter { result.period.contains(events[$0].time) }
        guard !places.isEmpty else { return try file.write("<p>None.</p>\n") }
        try beginTable(["Time", "What the enclave logged"], numbers: nil)
        for place in places {
            let event = events[place]
            let lines = ["The enclave \(event.text)."] + changes(by: event, after: place > 0 ? events[place - 1] : nil)
            let text = lines.map(\.html).joined(separator: "<br>")
            try file.write("<tr><td>\(zone.text(event.time))</td><td>\(text)</td></tr>\n")
        }
        try file.write("</table></div>\n")
    }

    private func changes(by event: Governance.Event, after earlier: Governance.Event?) -> [String] {
        guard let hash = event.rules else { return [] }
        guard let new = result.versions[hash] else {
            return [
                """
                The changes can't be listed, because this version of the rules wasn't available. To list them, run \
                renclave audit reconcile again and pass the rules file with --rules.
                """
            ]
        }
        guard let old = earlier?.rules.flatMap({ result.versions[$0] }) else { return [] }
        return new.changes(from: old, quote: \.quoted).map {
            "\($0.text)\($0.permitsMore ? ", which permits more" : "")."
        }
    }
}

extension String {
    /// As text in HTML. Characters that could hide or reorder it are replaced.
    var html: String {
        var escaped = String.UnicodeScalarView()
        for scalar in TerminalText.printable(self).unicodeScalars {
            switch scalar {
            case "&", "<", ">", "\"", "'": escaped += "&#\(scalar.value);".unicodeScalars
            default: escaped.append(scalar)
            }
        }
        return String(escaped)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Intent
import Networks

/// One change of a balance.
struct BankLine {
    let time: Int64
    /// In whole units, and negative for money that left.
    let amount: String
    var payee: String?
    var reference: String?
    let details: [String?]
}

/// One asset of a named wallet on one chain. Its lines lead from the opening to the closing balance.
struct BankAccount {
    /// Safe as a file name.
    let name: String
    let summary: String
    var lines: [BankLine] = []
}

extension ChainBooks {
    /// A wallet's addresses share its accounts.
    private struct AccountKey: Hashable {
        let wallet: String
        let asset: String
    }

    func bankAccounts(in period: Range<Int64>) -> [BankAccount] {
        guard let history else { return [] }
        var lines: [AccountKey?: [BankLine]] = [:]
        var listedIncome: [AccountKey?: Amount] = [:]
        forEachRow(signedIn: period) { row in
            for (key, line) in bankLines(of: row) where key != nil { lines[key, default: []].append(line) }
            guard row.kind == .incoming, row.outcome == .paid else { return }
            listedIncome.merge([key(row.flow.to, row.flow.asset): row.flow.amount], uniquingKeysWith: +)
        }
        let groups = Dictionary(grouping: ledger) { key($0.holding.address, $0.holding.asset) }
        var uses: [String: Int] = [:]
        return groups.keys.compactMap(\.self).sorted { ($0.wallet, $0.asset) < ($1.wallet, $1.asset) }.map { key in
            let sum = LedgerLine(sumOf: groups[key] ?? [])
            var name = [key.wallet, chain.word, unit(of: key.asset).symbol].map(Self.fileWord).joined(separator: ".")
            // Two tokens can have one symbol, and some file systems ignore case.
            uses[name.lowercased(), default: 0] += 1
            if let count = uses[name.lowercased()], count > 1 { name += ".\(count)" }
            let figures = zip(LedgerLine.headings, figures(of: sum)).map { "\($0.1.lowercased()) \($1 ?? "unknown")" }
            var account = BankAccount(
                name: name, summary: "\(name): \(figures.joined(separator: ", "))", lines: lines[key] ?? [])
            let unlisted = sum.turnover.received.reduced(by: listedIncome[key] ?? .zero)
            guard unlisted != .zero else { return account }
            account.lines.append(
                BankLine(
                    time: min(history.closing.block.time, period.upperBound - 1),
                    amount: number(unlisted, of: key.asset),
                    details: ["Total received in the period (calculated from the balances)"]))
            return account
        }
    }

    private static func fileWord(_ text: String) -> String {
        String(text.map { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") ? $0 : "_" })
    }

    /// nil unless the address is a named wallet's.
    private func key(_ address: String?, _ asset: String) -> AccountKey? {
        guard let address, role(of: address) == .named, let name = wallets[address] else { return nil }
        return AccountKey(wallet: name, asset: asset)
    }

    private func bankLines(of row: StatementRow) -> [(AccountKey?, BankLine)] {
        func line(_ amount: String, payee: String?) -> BankLine {
            BankLine(
                time: row.time, amount: amount, payee: payee, reference: row.logged?.paymentID,
                details: [row.kind == .unlogged ? "NOT IN THE LOG" : row.logged?.note, row.transaction])
        }
        let flow = row.flow
        var lines: [(AccountKey?, BankLine)] = []
        if row.outcome == .paid, flow.amount != .zero {
            let amount = number(flow.amount, of: flow.asset)
            lines.append((key(flow.from, flow.asset), line("-\(amount)", payee: label(of: flow.to) ?? flow.to)))
            lines.append((key(flow.to, flow.asset), line(amount, payee: label(ofSenderIn: row) ?? flow.from)))
        }
        if let fee = row.fee, fee != .zero {
            lines.append((key(flow.from, Flow.coin), line("-\(number(fee, of: Flow.coin))", payee: "Network fee")))
        }
        return lines
    }
}

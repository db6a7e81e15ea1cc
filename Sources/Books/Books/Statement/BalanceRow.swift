// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import TextFormats

/// How the statement treats one of the quorum's addresses.
enum WalletRole: CaseIterable, Sendable {
    case named, deposit, unnamed

    func counted(_ count: Int) -> String {
        switch self {
        case .named: count.counting("named wallet", "named wallets")
        case .deposit: count.counting("deposit wallet", "deposit wallets")
        case .unnamed: count.counting("unnamed address", "unnamed addresses")
        }
    }
}

/// The balances of one asset, in one wallet or in a group of wallets.
struct BalanceRow {
    let name: String?
    /// nil for a group.
    let address: String?
    let symbol: String
    /// In the order of ``LedgerLine/headings``, for people.
    let figures: [String]
}

extension ChainBooks {
    /// More unnamed addresses than these are grouped, like deposit wallets.
    private static let mostUnnamed = 20

    /// A derived wallet's label is its type, a space and its data. A name in the rules can't have a space.
    func role(of address: String) -> WalletRole {
        guard let label = wallets[address], !label.isEmpty else { return .unnamed }
        return label.utf8.contains(UInt8(ascii: " ")) ? .deposit : .named
    }

    /// The roles whose wallets people see only as a sum.
    var groupedRoles: [WalletRole] {
        wallets.values.count(where: \.isEmpty) > Self.mostUnnamed ? [.deposit, .unnamed] : [.deposit]
    }

    /// One row for each asset.
    var totals: [BalanceRow] { sums(of: ledger) { _ in nil } }

    /// A wallet whose balance doesn't add up always has its own row.
    var balanceRows: [BalanceRow] {
        let grouped = groupedRoles
        let groups = Dictionary(grouping: ledger) { line -> WalletRole? in
            let role = role(of: line.holding.address)
            return grouped.contains(role) && [.none, .unknown].contains(line.difference) ? role : nil
        }
        let single = groups[nil, default: []].map { line in
            row(of: line, name: label(of: line.holding.address), address: line.holding.address)
        }
        return single + grouped.flatMap { sums(of: groups[$0] ?? [], name: $0.counted) }
    }

    private func sums(of lines: [LedgerLine], name: (_ count: Int) -> String?) -> [BalanceRow] {
        Dictionary(grouping: lines, by: \.holding.asset).sorted { $0.key < $1.key }.map { _, lines in
            row(of: LedgerLine(sumOf: lines), name: name(lines.count), address: nil)
        }.sorted { $0.symbol < $1.symbol }
    }

    private func row(of line: LedgerLine, name: String?, address: String?) -> BalanceRow {
        let symbol = unit(of: line.holding.asset).symbol
        func shown(_ figure: String) -> String { String("\(figure) \(symbol)".asMoney.prefix { $0 != " " }) }
        return BalanceRow(
            name: name, address: address, symbol: symbol, figures: figures(of: line).map { $0.map(shown) ?? "unknown" })
    }
}

extension LedgerLine {
    /// The sum of at least one line, all of one asset. One unknown balance makes that sum unknown.
    init(sumOf lines: [LedgerLine]) {
        func sum(_ balance: (LedgerLine) -> Amount?) -> Amount? {
            let known = lines.compactMap(balance)
            return known.count == lines.count ? known.reduce(.zero, +) : nil
        }
        var turnover = Turnover()
        for part in [\Turnover.received, \.fromOwnWallets, \.paid, \.toOwnWallets, \.fees] {
            turnover[keyPath: part] = lines.reduce(.zero) { $0 + $1.turnover[keyPath: part] }
        }
        self.init(
            lines[0].holding, opening: sum(\.opening), turnover, closing: sum(\.closing), derivesIncoming: false,
            isComplete: lines.allSatisfy { $0.difference != .unknown })
    }
}

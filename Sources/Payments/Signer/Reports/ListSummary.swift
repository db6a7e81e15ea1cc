// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import Intent
import PaymentEngine
import PaymentJournal
import QuotedText
import Rules
import SignerAPI

extension ReportedList {
    /// Adds up all rows but the cancelled ones.
    init(name: String, rows: [ListRow]) {
        let groups = Dictionary(grouping: rows, by: \.standing)
        let parts = Standing.allCases.compactMap { standing -> Part? in
            guard let rows = groups[standing] else { return nil }
            let totals = Total.sums(of: rows.compactMap { row in row.amount.map { (row.chain, $0) } })
            return Part(standing, count: rows.count, totals: totals)
        }
        self.init(name: name.visible(within: ReportCalls.mostTextBytes), parts: parts)
    }
}

extension ReportedList.Total {
    /// For each chain and asset. It leaves out amounts without a symbol from the rules.
    static func sums(of amounts: [(chain: String, amount: String)]) -> [Self] {
        var sums: [[String]: WholeUnits] = [:]
        for (chain, amount) in amounts {
            guard let money = PaymentSummary(amount: amount).money, let quantity = WholeUnits(money.quantity) else {
                continue
            }
            sums[[chain, money.symbol]] = sums[[chain, money.symbol], default: .zero] + quantity
        }
        return sums.sorted { $0.key.lexicographicallyPrecedes($1.key) }.prefix(ReportCalls.mostAssets).map {
            Self(
                chain: $0.key[0].visible(within: ReportCalls.mostTextBytes),
                amount: "\($0.value) \($0.key[1])".visible(within: ReportCalls.mostTextBytes))
        }
    }
}

extension ListRow {
    /// nil if it's cancelled.
    fileprivate var standing: ReportedList.Standing? {
        switch state {
        case nil: .pending
        case .waiting where reason == Reason.rejected.rawValue, .rejected where reason == Reason.rejected.rawValue:
            .rejected
        case .waiting where !isInInbox: .pending
        case .waiting: reason == Reason.overBudget.rawValue ? .overBudget : .waiting
        // An unknown outcome may be a payment, so no one must be told that it failed.
        case .sent, .stuck, .outcomeUnknown: .sent
        case .mined: .paid
        case .rejected, .failed, .replaced: .failed
        case .cancelled: nil
        }
    }
}

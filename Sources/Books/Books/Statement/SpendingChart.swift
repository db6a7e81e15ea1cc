// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import Rules
import Session
import TextFormats

/// A bar for each day, below a line for any limit.
struct SpendingChart {
    /// The amounts of one day, as decimal numbers in whole units.
    struct Day {
        let spent: String
        /// The part that people have approved.
        var approved: String?
        var limit: String?
    }

    private static let (width, height, top) = (560.0, 120.0, 18.0)
    /// A longer period shows its end.
    private static let mostDays: Int64 = 366

    private let amounts: [Int64: Day]
    let symbol: String
    /// The first millisecond of each.
    private let days: [Int64]
    private let highest: String

    init(_ amounts: [Int64: Day], of symbol: String, over period: Range<Int64>) {
        let length = TimeZone.day
        let last = (period.upperBound - 1) / length
        self.amounts = amounts
        self.symbol = symbol
        days = (max(min(period.lowerBound / length, last), last - Self.mostDays + 1)...last).map { $0 * length }
        let all = amounts.values.flatMap { [$0.spent, $0.limit] }.compactMap(\.self)
        highest = all.max { Self.size($0) < Self.size($1) } ?? "0"
    }

    /// What a budget has counted, by days in UTC.
    init(_ use: BudgetUse, over period: Range<Int64>) {
        let days = use.days.mapValues { Day(spent: $0.spent.description, limit: $0.limit?.description) }
        self.init(days, of: use.budget.symbol, over: period)
    }

    /// What was paid to others, in a chart for each asset. It includes approved payments, which no budget counts.
    static func payments(in books: ChainBooks, over period: Range<Int64>, in zone: TimeZone) -> [SpendingChart] {
        var sums: [String: [Int64: (all: Amount, approved: Amount)]] = [:]
        books.forEachRow(signedIn: period) { row in
            let flow = row.flow
            guard row.outcome == .paid, flow.amount != .zero, !books.isOwn(flow.to) else { return }
            let day = zone.clock(at: row.time) / TimeZone.day * TimeZone.day
            let sum = sums[flow.asset]?[day] ?? (.zero, .zero)
            let approved = row.logged?.approvers.isEmpty == false ? flow.amount : .zero
            sums[flow.asset, default: [:]][day] = (sum.all + flow.amount, sum.approved + approved)
        }
        let start = zone.clock(at: period.lowerBound)
        let local = start..<max(start, zone.clock(at: period.upperBound - 1)) + 1
        return sums.sorted { $0.key < $1.key }.map { asset, days in
            let amounts = days.mapValues {
                Day(spent: books.number($0.all, of: asset), approved: books.number($0.approved, of: asset))
            }
            return SpendingChart(amounts, of: books.unit(of: asset).symbol, over: local)
        }
    }

    private static func size(_ amount: String) -> Double { Double(amount) ?? 0 }

    private func level(of amount: String) -> Double {
        let most = Self.size(highest)
        return (Self.top + Self.height * (1 - (most > 0 ? Self.size(amount) / most : 0))).rounded(.down)
    }

    private func date(_ day: Int64) -> Substring { Moment(milliseconds: day).text.prefix(10) }

    var svg: String {
        let (step, base) = (Self.width / Double(max(days.count, 7)), Self.top + Self.height)
        var limit = amounts.sorted { $0.key < $1.key }.lazy.compactMap(\.value.limit).first
        var shapes = ""
        for (place, day) in days.enumerated() {
            let left = step * Double(place)
            for (part, amount) in [("total", amounts[day]?.spent), ("approved", amounts[day]?.approved)] {
                guard let amount, Self.size(amount) > 0 else { continue }
                let level = min(level(of: amount), base - 1)
                shapes += """
                    <rect class="\(part)" x="\(left + step / 8)" y="\(level)" width="\(0.75 * step)" \
                    height="\(base - level)"><title>\(date(day)), \(part): \(amount.withThousands) \(symbol.html)\
                    </title></rect>
                    """
            }
            limit = amounts[day]?.limit ?? limit
            guard let level = limit.map(level) else { continue }
            let right = place == days.count - 1 ? Self.width : left + step
            shapes += "<line class=\"limit\" x1=\"\(left)\" x2=\"\(right)\" y1=\"\(level)\" y2=\"\(level)\"/>"
        }
        func label(_ text: some StringProtocol, x: Double, y: Double) -> String {
            "<text x=\"\(x)\" y=\"\(y)\" text-anchor=\"\(x == 0 ? "start" : "end")\">\(String(text).html)</text>"
        }
        let scale = "\(limit == nil ? "highest day" : "limit") \((limit ?? highest).withThousands) \(symbol)"
        shapes += label(scale, x: Self.width, y: level(of: limit ?? highest) - 5)
        shapes += label(date(days[0]), x: 0, y: base + 15)
        if days.count > 1 { shapes += label(date(days[days.count - 1]), x: step * Double(days.count), y: base + 15) }
        return "<svg role=\"img\" aria-label=\"Daily spending\" viewBox=\"0 0 \(Self.width) \(base + 20)\">\(shapes)"
            + "<line class=\"axis\" x1=\"0\" x2=\"\(Self.width)\" y1=\"\(base)\" y2=\"\(base)\"/></svg>"
    }
}

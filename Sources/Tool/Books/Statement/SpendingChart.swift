// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Rules
import Session
import TextFormats

/// A bar for each day of a budget, below a line for its limit.
struct SpendingChart {
    private static let (width, height, top) = (560.0, 120.0, 18.0)
    /// A longer period shows its end.
    private static let mostDays: Int64 = 366

    private let use: BudgetUse
    /// The first millisecond of each.
    private let days: [Int64]
    private let highest: Double

    init(_ use: BudgetUse, over period: Range<Int64>) {
        let length = BudgetUse.dayMilliseconds
        let last = (period.upperBound - 1) / length
        self.use = use
        days = (max(min(period.lowerBound / length, last), last - Self.mostDays + 1)...last).map { $0 * length }
        highest = use.days.values.flatMap { [$0.spent, $0.limit] }.compactMap { $0.map(Self.size) }.max() ?? 0
    }

    private static func size(_ amount: WholeUnits) -> Double { Double(amount.description) ?? 0 }

    private func level(of amount: WholeUnits) -> Double {
        (Self.top + Self.height * (1 - (highest > 0 ? Self.size(amount) / highest : 0))).rounded(.down)
    }

    private func date(_ day: Int64) -> Substring { Moment(milliseconds: day).text.prefix(10) }

    var svg: String {
        let (step, base) = (Self.width / Double(max(days.count, 7)), Self.top + Self.height)
        var limit = use.days.sorted { $0.key < $1.key }.lazy.compactMap(\.value.limit).first
        var shapes = ""
        for (place, day) in days.enumerated() {
            let left = step * Double(place)
            if let spent = use.days[day]?.spent {
                let level = min(level(of: spent), base - 1)
                shapes +=
                    "<rect x=\"\(left + step / 8)\" y=\"\(level)\" width=\"\(0.75 * step)\" height=\"\(base - level)\">"
                shapes += "<title>\(date(day)): \(use.budget.text(spent).withThousands.html)</title></rect>"
            }
            limit = use.days[day]?.limit ?? limit
            guard let level = limit.map(level) else { continue }
            let right = place == days.count - 1 ? Self.width : left + step
            shapes += "<line class=\"limit\" x1=\"\(left)\" x2=\"\(right)\" y1=\"\(level)\" y2=\"\(level)\"/>"
        }
        func label(_ text: some StringProtocol, x: Double, y: Double) -> String {
            "<text x=\"\(x)\" y=\"\(y)\" text-anchor=\"\(x == 0 ? "start" : "end")\">\(String(text).html)</text>"
        }
        if let limit {
            let text = "limit \(limit.description.withThousands) \(use.budget.symbol)"
            shapes += label(text, x: Self.width, y: level(of: limit) - 5)
        }
        shapes += label(date(days[0]), x: 0, y: base + 15)
        if days.count > 1 { shapes += label(date(days[days.count - 1]), x: step * Double(days.count), y: base + 15) }
        return "<svg role=\"img\" aria-label=\"Daily spending\" viewBox=\"0 0 \(Self.width) \(base + 20)\">\(shapes)"
            + "<line class=\"axis\" x1=\"0\" x2=\"\(Self.width)\" y1=\"\(base)\" y2=\"\(base)\"/></svg>"
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract

/// A whole list, as its signer reports it. No one verifies that, so it must never decide what a person signs.
package struct ReportedList: Equatable, Sendable {
    /// How far a row has come, in the order in which people see them.
    package enum Standing: String, CaseIterable, Sendable {
        case waiting
        case overBudget = "over_budget"
        case pending, sent, paid, rejected, failed
    }

    /// What some rows pay of one asset.
    package struct Total: Equatable, Sendable {
        /// The chain's name in the signer's API.
        package let chain: String
        /// Such as `12 USDC`.
        package let amount: String

        package init(chain: String, amount: String) {
            self.chain = chain
            self.amount = amount
        }
    }

    /// The rows that have come equally far.
    package struct Part: Equatable, Sendable {
        package let standing: Standing
        package let count: Int
        package let totals: [Total]

        package init(_ standing: Standing, count: Int, totals: [Total]) {
            self.standing = standing
            self.count = count
            self.totals = totals
        }
    }

    package let name: String
    package let parts: [Part]

    package init(name: String, parts: [Part]) {
        self.name = name
        self.parts = parts
    }

    /// How many rows have come that far.
    package func count(_ standing: Standing) -> Int {
        parts.filter { $0.standing == standing }.reduce(0) { $0 + $1.count }
    }

    /// Whether some rows are mined, and no other is on its way.
    package var isPaid: Bool {
        count(.paid) > 0 && parts.allSatisfy { [.paid, .rejected, .failed].contains($0.standing) }
    }

    /// It skips the standings of a later release.
    package init(_ body: JSONBody) throws(RequestError) {
        let keys = ReportCalls.PartKeys.keys
        name = try body[ReportCalls.ListKeys.keys.name]
        parts = try body[ReportCalls.ListKeys.keys.parts].map { part throws(RequestError) -> Part? in
            let totals = try part[keys.totals].map { total throws(RequestError) in
                try Total(chain: total[ReportCalls.Open.chain], amount: total[ReportCalls.Open.amount])
            }
            let count = try part[keys.count]
            return Standing(rawValue: try part[keys.standing]).map { Part($0, count: count, totals: totals) }
        }.compactMap(\.self)
    }

    /// As an object.
    package var json: [UInt8] {
        let keys = ReportCalls.PartKeys.keys
        var object = JSONObject()
        object.write(ReportCalls.ListKeys.keys.name, name)
        object.write(ReportCalls.ListKeys.keys.parts, parts) { object, part in
            object.write(keys.standing, part.standing.rawValue)
            object.write(keys.count, part.count)
            object.write(keys.totals, part.totals) { object, total in
                object.write(ReportCalls.Open.chain, total.chain)
                object.write(ReportCalls.Open.amount, total.amount)
            }
        }
        return object.finished()
    }
}

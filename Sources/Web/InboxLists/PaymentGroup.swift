// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Decimals
package import GatewayAPI
import TextFormats

/// Plain payments that a person approves together. Each figure covers exactly its ``rows``.
package struct PaymentGroup: Sendable {
    /// One request, and what its text pays.
    package struct Row: Sendable {
        package let entry: InboxEntry
        package let payment: PlainPayment
        let textHash: [UInt8]
    }

    /// What some rows pay of one asset.
    package struct Total: Equatable, Sendable {
        package let asset: PlainPayment.Asset
        package var amount = DecimalAmount()
        package var count = 0

        /// Such as `1,250.50 USDC on Base`.
        package var words: String { PlainPayment.Money(amount: amount, asset: asset).words }
    }

    package let rows: [Row]

    package init(_ rows: [Row]) { self.rows = rows }

    /// 32 hexadecimal digits that stand for exactly these texts, in any order.
    package var identifier: String {
        let hashes = rows.map(\.textHash).sorted { $0.lexicographicallyPrecedes($1) }
        return Hex.encode(Array(sha256(Array("renclave/list-rows/v1\0".utf8) + hashes.joined()).prefix(16)))
    }

    /// For each asset, in the order of the rows.
    package var totals: [Total] { Self.totals(of: rows.map(\.payment.money)) }

    /// The most that the rows can cost in fees.
    package var fees: [Total] { Self.totals(of: rows.map(\.payment.fee)) }

    /// The rows that pay someone whom the rules don't name.
    package var toStrangers: PaymentGroup { PaymentGroup(rows.filter { !$0.payment.isKnownRecipient }) }

    /// The number of different recipients.
    package var recipientCount: Int { Set(rows.map(\.payment.recipient)).count }

    /// Who gets the most of each asset. A recipient's rows are added up, so that small ones can't hide a large sum.
    package func largest(_ count: Int) -> [(recipient: String, total: Total)] {
        let all = Dictionary(grouping: rows.map(\.payment), by: \.recipient).flatMap { recipient, payments in
            Self.totals(of: payments.map(\.money)).map { (recipient: recipient, total: $0) }
        }
        let sorted = all.sorted { ($1.total.amount, $0.recipient) < ($0.total.amount, $1.recipient) }
        let byAsset = Dictionary(grouping: sorted, by: \.total.asset)
        return totals.flatMap { byAsset[$0.asset, default: []].prefix(count) }
    }

    private static func totals(of moneys: [PlainPayment.Money]) -> [Total] {
        var (places, totals) = ([PlainPayment.Asset: Int](), [Total]())
        for money in moneys {
            let place = places[money.asset] ?? totals.count
            if places.updateValue(place, forKey: money.asset) == nil { totals.append(Total(asset: money.asset)) }
            totals[place].amount = totals[place].amount + money.amount
            totals[place].count += 1
        }
        return totals
    }
}

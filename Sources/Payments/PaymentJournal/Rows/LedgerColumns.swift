// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import PaymentEngine
import SignerAPI
import TextFormats

/// What the journal keeps of an account, beside its payments.
package protocol StoredLedger: ColumnValue, Equatable, Sendable {
    /// The origins of the nodes that its transactions have gone to, if the family keeps them.
    var nodes: [String] { get }
    /// Each lower slot is final.
    var finalCount: Int64 { get }

    /// Whether it disagrees with the chain, so that payments are refused.
    func blocksPayments(withIDs: Bool) -> Bool
}

/// A value that the journal stores as a JSON object.
protocol JSONColumn: ColumnValue {
    init(_ fields: JSONBody) throws
    var json: JSONValue { get }
}

extension JSONColumn {
    package init?(column: Column) {
        guard let bytes = column.bytes, let read = try? Self(JSONNode(parsing: bytes).object()) else { return nil }
        self = read
    }

    package var column: Column { .blob(json.compact()) }
}

extension ExpiringFamily: StoredChain where Chain.Transfer: ColumnValue, Chain.Transaction: ColumnValue {}

extension ExpiryLedger: StoredLedger, JSONColumn {
    var nodes: [String] { [] }
    var finalCount: Int64 { 0 }

    func blocksPayments(withIDs: Bool) -> Bool { false }

    init(_ fields: JSONBody) throws { self.init(lastSlot: try fields.count("last_slot")) }

    var json: JSONValue { .fields(["last_slot": .number(lastSlot)]) }
}

/// The column `to_wallet`. It has the fields of the recipient's wallet, and for a deposit's sweep also `from`.
struct PaymentWallets: ColumnValue {
    /// nil for a sweep that was imported from the audit log.
    let to: OwnWallet?
    let from: OwnWallet?

    init?(_ summary: PaymentSummary) {
        guard summary.toWallet != nil || summary.fromWallet != nil else { return nil }
        to = summary.toWallet
        from = summary.fromWallet
    }

    init?(column: Column) {
        guard let bytes = column.bytes, let fields = try? JSONNode(parsing: bytes).object() else { return nil }
        let rest = fields.written.filter { $0.name != "from" }
        to = try? OwnWallet(JSONNode(parsing: WrittenJSON.object(rest).bytes))
        from = fields["from"].flatMap { try? OwnWallet($0) }
        guard to != nil || rest.isEmpty && from != nil else { return nil }
    }

    var column: Column {
        .text(String(decoding: (to?.json ?? .object([])).adding("from", from?.json).compact(), as: UTF8.self))
    }
}

extension ReceiptDetails: JSONColumn {
    init(_ fields: JSONBody) throws {
        try self.init(
            fee: fields["fee"]?.amount(), blockTime: fields["time_ms"].map { Moment(milliseconds: try $0.count()) },
            withheld: fields["withheld"]?.amount())
    }

    var json: JSONValue {
        .fields([
            "fee": fee.map { .string("\($0)") }, "time_ms": blockTime.map { .number($0.milliseconds) },
            "withheld": withheld.map { .string("\($0)") },
        ])
    }
}

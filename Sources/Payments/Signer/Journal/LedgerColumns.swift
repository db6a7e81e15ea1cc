// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// What the journal keeps of an account, beside its payments.
protocol StoredLedger: ColumnValue, Equatable, Sendable {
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
    init?(column: Column) {
        guard let bytes = column.bytes, let read = try? Self(JSONNode(parsing: bytes).object()) else { return nil }
        self = read
    }

    var column: Column { .blob(json.compact()) }
}

extension ExpiringFamily: StoredChain where Chain.Transfer: ColumnValue, Chain.Transaction: ColumnValue {}

extension ExpiryLedger: StoredLedger, JSONColumn {
    var nodes: [String] { [] }
    var finalCount: Int64 { 0 }

    func blocksPayments(withIDs: Bool) -> Bool { false }

    init(_ fields: JSONBody) throws { lastSlot = try fields.count("last_slot") }

    var json: JSONValue { .fields(["last_slot": .number(lastSlot)]) }
}

extension JSONNode {
    /// A count, a height or a time. With this limit, no sum of two overflows.
    func count() throws(RequestError) -> Int64 { Int64(try number(in: 0...1 << 61)) }
}

extension JSONBody {
    func count(_ name: String) throws(RequestError) -> Int64 { try required(name).count() }
}

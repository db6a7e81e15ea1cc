// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import PaymentEngine
import TextFormats

// How the journal stores the values of an EVM account.

extension EVMFamily: StoredChain {}

extension EVMTransfer: ColumnValue {
    init?(column: Column) {
        guard let bytes = [UInt8](column: column),
            let read = try? EVMTransfer(TransactionFields(JSONNode(parsing: bytes, name: "transaction")))
        else { return nil }
        self = read
    }

    var column: Column { .blob(written) }
}

extension EVMTransaction: ColumnValue {
    init?(column: Column) {
        guard let bytes = [UInt8](column: column), let read = try? EthereumTransaction(bytes: bytes) else { return nil }
        self.init(read)
    }

    var column: Column { .blob(unsigned.encoded()) }
}

extension NonceLedger: StoredLedger {
    func blocksPayments(withIDs: Bool) -> Bool { missing != nil || needsConfirmation && withIDs }

    init?(column: Column) {
        guard let bytes = column.bytes, let read = try? NonceLedger(JSONNode(parsing: bytes).object()) else {
            return nil
        }
        self = read
    }

    private init(_ fields: JSONBody) throws {
        func count(_ node: JSONNode) throws -> Int64 { Int64(try node.number(in: 0...(1 << 62))) }
        func choice<Value: RawRepresentable<String>>(_ name: String) throws -> Value? {
            guard let node = fields[name] else { return nil }
            guard let value = Value(rawValue: try node.string()) else { throw node.refusal(.outOfRange, "is unknown") }
            return value
        }
        try self.init(
            genesis: fields["genesis"]?.hex(),
            nodes: fields.required("nodes").elements(atMost: .max).map { try $0.string() },
            hasFinalizedTag: fields.required("has_finalized_tag").truth(),
            explainedCount: count(fields.required("explained_count")),
            confirmedCount: count(fields.required("confirmed_count")),
            minedCount: count(fields.required("mined_count")),
            finalCount: count(fields.required("final_count")),
            suspects: Set(fields.required("suspects").elements(atMost: .max).map(count)),
            discrepancy: choice("discrepancy"), missing: choice("missing"))
        aheadCount = try fields["ahead_count"].map(count)
        for range in try fields["logged"]?.elements(atMost: .max) ?? [] {
            let bounds = try range.elements(atMost: 2).map(count)
            guard bounds.count == 2, bounds[0] < bounds[1] else { throw range.refusal(.outOfRange, "is no range") }
            logged.insert(contentsOf: bounds[0]..<bounds[1])
        }
    }

    var column: Column {
        let ranges = logged.ranges.map { JSONValue.array([.number($0.lowerBound), .number($0.upperBound)]) }
        let json = JSONValue.fields([
            "genesis": genesis.map { .string(Hex.encode($0)) }, "nodes": .array(nodes.map(JSONValue.string)),
            "has_finalized_tag": .bool(hasFinalizedTag), "explained_count": .number(explainedCount),
            "confirmed_count": .number(confirmedCount), "mined_count": .number(minedCount),
            "final_count": .number(finalCount), "suspects": .array(suspects.sorted().map { .number($0) }),
            "discrepancy": discrepancy.map { .string($0.rawValue) }, "missing": missing.map { .string($0.rawValue) },
            "ahead_count": aheadCount.map { .number($0) }, "logged": ranges.isEmpty ? nil : .array(ranges),
        ])
        return .text(String(decoding: json.compact(), as: UTF8.self))
    }
}

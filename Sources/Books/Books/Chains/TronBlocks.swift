// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import Intent
import NodeAccess
import Primitives
import TextFormats

/// Finds the transactions of the addresses in whole blocks. Tron has no nonces, and nodes keep no list by address.
struct TronBlocks: Sendable {
    /// A transaction that one of the addresses has signed, or that transfers TRX to one.
    struct Entry: Sendable {
        let id: String
        let block: BlockMark
        /// nil for a stranger's.
        let signer: String?
        /// The TRX that it moves if it succeeds.
        let flows: [Flow]
        let succeeded: Bool

        /// Without the fee and the tokens, which only its receipt has.
        var execution: Execution {
            Execution(
                id: id, block: block.number, time: block.time, succeeded: succeeded, signer: signer,
                flows: succeeded ? flows : [])
        }
    }

    /// One run reads at most a day's blocks.
    static let mostInRun: Int64 = 28_800
    /// The fields with TRX that leaves the signer, and with its recipient, by the type of the transaction.
    private static let coinFields: [String: (amount: String, recipient: String?)] = [
        "TransferContract": ("amount", "to_address"), "TriggerSmartContract": ("call_value", "contract_address"),
        "FreezeBalanceV2Contract": ("frozen_balance", nil),
    ]

    private let node: TronQueries
    private let scope: ChainScope
    /// By their bytes with Tron's prefix.
    private let addresses: [[UInt8]: String]
    /// Saved pages have only the transactions of these addresses.
    private let digest: String

    init(node: TronQueries, scope: ChainScope) throws {
        var addresses: [[UInt8]: String] = [:]
        for address in scope.addresses { addresses[try [0x41] + scope.bytes(of: address)] = address }
        self.node = node
        self.scope = scope
        self.addresses = addresses
        digest = Hex.encode(SHA256.digest(Array(scope.addresses.sorted().joined(separator: " ").utf8)))
    }

    /// Throws at the first page that fails.
    func entries(after first: Int64, through last: Int64) async throws -> [Entry] {
        let pages = try await scope.slices.map("blocks", TronQueries.pages(after: first, through: last)) {
            try await entries(in: $0)
        }
        return Array(pages.joined())
    }

    func entries(in page: ClosedRange<Int64>) async throws -> [Entry] {
        let key = "blocks \(page.lowerBound) \(page.upperBound) \(digest)"
        if let saved = scope.slices[key] { return try saved.list().map(entry) }
        var found: [[UInt8]] = []
        for block in try await node.blocks(page) {
            let mark = try TronQueries.mark(of: block)
            for transaction in try block["transactions"]?.list() ?? [] {
                guard try concerns(transaction) else { continue }
                found.append(Array("[\(mark.number),\(mark.time),".utf8) + transaction.written + Array("]".utf8))
            }
        }
        let body = Array(found.joined(separator: [UInt8(ascii: ",")]))
        let list = try JSONNode(parsing: Array("[".utf8) + body + Array("]".utf8))
        if page.upperBound <= scope.finalized.number { scope.slices.save(list, as: key) }
        return try list.list().map(entry)
    }

    /// A transaction has one operation, which Tron calls its contract. nil if the node can't show its fields.
    private static func contract(in transaction: JSONBody) throws -> (type: String, fields: JSONBody)? {
        let raw = try transaction.required("raw_data").object()
        guard let contract = try raw["contract"]?.list().first?.object(),
            let fields = try contract["parameter"]?.object()["value"]?.object()
        else { return nil }
        return (try contract["type"]?.string() ?? "", fields)
    }

    private func own(_ field: JSONNode?) throws -> String? {
        guard let field else { return nil }
        return addresses[try field.hex()]
    }

    private func concerns(_ transaction: JSONNode) throws -> Bool {
        guard let contract = try Self.contract(in: transaction.object()) else { return false }
        if try own(contract.fields["owner_address"]) != nil { return true }
        return try contract.type == "TransferContract" && own(contract.fields["to_address"]) != nil
    }

    /// From a list of a block's number, its time and the transaction.
    private func entry(_ saved: JSONNode) throws -> Entry {
        let parts = try saved.list()
        guard parts.count == 3, let contract = try Self.contract(in: parts[2].object()) else {
            throw saved.refusal(.outOfRange, "is not a transaction")
        }
        func text(_ name: String?) throws -> String? {
            guard let name, let bytes = try contract.fields[name]?.hex(count: 21) else { return nil }
            return scope.chain.address(Array(bytes.dropFirst())).description
        }
        var flows: [Flow] = []
        if let names = Self.coinFields[contract.type], let amount = try contract.fields[names.amount]?.amount() {
            flows = [try Flow(asset: Flow.coin, from: text("owner_address"), to: text(names.recipient), amount: amount)]
        }
        let transaction = try parts[2].object()
        let result = try transaction["ret"]?.list().first?.object()["contractRet"]?.string()
        return try Entry(
            id: Hex.encode(transaction.required("txID").hex(count: 32)),
            block: BlockMark(number: parts[0].whole(), time: parts[1].whole()),
            signer: own(contract.fields["owner_address"]), flows: flows, succeeded: result == nil || result == "SUCCESS"
        )
    }

    /// Whether the node has the blocks, receipts and events from this block on.
    func hasHistory(from number: Int64) async throws -> Bool {
        try await node.hasHistory(from: number, through: scope.finalized.number, withEvents: !scope.tokens.isEmpty)
    }
}

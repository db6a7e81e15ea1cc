// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import Intent
import NodeAccess
import PaymentEngine
import SignerAPI
import TextFormats

// The calls for payments, in java-tron's HTTP API. It leaves out each field that has its default, and reports most
// errors with the status 200. An unreadable response is an error, because it proves nothing.
extension Node: TronCalls {
    private static let closedOnLiteNode = Array("this API is closed".utf8)
    private static let mostInBlock = 1 << 17
    /// Keeps the product of two figures within 63 bits.
    private static let figures = 0...1 << 28

    func newestBlock(solid: Bool) async throws(SignerError) -> TronBlock {
        try await read("\(solid ? "walletsolidity" : "wallet")/getblock", ["detail": false], Self.block)
    }

    func solidBlock(_ number: Int64, withTransactions: Bool) async throws(SignerError) -> TronBlock? {
        let request: JSONValue = ["id_or_num": .string("\(number)"), "detail": .bool(withTransactions)]
        return try await read("walletsolidity/getblock", request) { result in
            guard try !result.object().names.isEmpty else { return nil }
            let block = try Self.block(result)
            // Only an empty block has a root of zeros, or none.
            let root = try result.header.members(["txTrieRoot"])["txTrieRoot"]?.hex() ?? []
            let lacksBody = withTransactions && block.transactions.isEmpty && root.contains { $0 != 0 }
            guard block.number == number, !lacksBody else {
                throw result.refusal(.outOfRange, "is not the requested block")
            }
            return block
        }
    }

    static func block(_ node: JSONNode) throws -> TronBlock {
        let (fields, header) = (try node.members(["blockID", "transactions"]), try node.header)
        let facts = try header.members(["number", "timestamp"])
        var block = try TronBlock(
            id: fields.required("blockID").hex(count: 32), number: facts["number"]?.count() ?? 0,
            time: facts["timestamp"]?.count() ?? 0)
        for transaction in try fields["transactions"]?.elements(atMost: mostInBlock) ?? [] {
            let fields = try transaction.members(["txID", "ret"])
            let result = try fields["ret"]?.elements(atMost: 8).first?.members(["contractRet"])["contractRet"]?.string()
            // A transfer of TRX can't fail in a block, and old ones have no result.
            block.transactions[try fields.required("txID").hex(count: 32)] = result == nil || result == "SUCCESS"
        }
        return block
    }

    func account(_ address: [UInt8]) async throws(SignerError) -> TronAccount? {
        try await read("wallet/getaccount", ["address": .tron(address)], Self.tronAccount)
    }

    static func tronAccount(_ node: JSONNode) throws -> TronAccount? {
        let fields = try node.members(["address", "balance", "type", "owner_permission", "active_permission"])
        guard let address = try fields["address"]?.string() else { return nil }
        var account = try TronAccount(
            balance: fields["balance"]?.count() ?? 0, isContract: fields["type"]?.string() == "Contract")
        let owner = try fields["owner_permission"].map { try permission($0, of: address) }
        let active = try fields["active_permission"]?.elements(atMost: 64).map { try permission($0, of: address) } ?? []
        // Without an owner permission, the chain uses the default one.
        if let owner { account.obeysOwnKey = owner.obeysOwnKey }
        for key in (owner?.outsiders ?? []) + active.flatMap(\.outsiders) where !account.outsiders.contains(key) {
            account.outsiders.append(key)
        }
        return account
    }

    private static func permission(_ node: JSONNode, of address: String) throws -> TronPermission {
        let fields = try node.members(["threshold", "operations", "keys"])
        var permission = try TronPermission(
            threshold: fields["threshold"]?.amount(bits: 64) ?? .zero, operations: fields["operations"]?.hex())
        for entry in try fields["keys"]?.elements(atMost: 64) ?? [] {
            let key = try entry.members(["address", "weight"])
            let weight = try key["weight"]?.amount(bits: 64) ?? .zero
            if try key.required("address").string() == address {
                permission.ownWeight = weight
            } else {
                permission.otherKeys.append((Array(try key.required("address").hex(count: 21).dropFirst()), weight))
            }
        }
        return permission
    }

    func resources(of address: [UInt8]) async throws(SignerError) -> TronResources {
        try await read("wallet/getaccountresource", ["address": .tron(address)]) { result in
            func left(_ name: String) throws -> Int64 {
                let fields = try result.members(["\(name)Limit", "\(name)Used"])
                return try max(0, (fields["\(name)Limit"]?.count() ?? 0) - (fields["\(name)Used"]?.count() ?? 0))
            }
            return try TronResources(
                energy: left("Energy"), stakedBandwidth: left("Net"), freeBandwidth: left("freeNet"))
        }
    }

    func prices() async throws(SignerError) -> TronPrices {
        try await read("wallet/getchainparameters", [:]) { result in
            let all = try result.members(["chainParameter"]).required("chainParameter").elements(atMost: 1000)
            let parameters = try all.map { try $0.members(["key", "value"]) }
            func value(_ key: String) throws -> Int64 {
                guard let found = try parameters.first(where: { try $0["key"]?.string() == key }) else {
                    throw result.refusal(.missingField, "has no \(key)")
                }
                return Int64(try found["value"]?.number(in: Self.figures) ?? 0)
            }
            return try TronPrices(
                energy: value("getEnergyFee"), bandwidth: value("getTransactionFee"),
                activation: value("getCreateAccountFee") + value("getCreateNewAccountFeeInSystemContract"))
        }
    }

    func call(_ contract: [UInt8], data: [UInt8], from sender: [UInt8]) async throws(SignerError) -> TronCallResult {
        let request: JSONValue = [
            "owner_address": .tron(sender), "contract_address": .tron(contract), "data": .hex(data),
        ]
        let result = try await read("wallet/triggerconstantcontract", request, Self.callResult)
        guard result.failure?.contains("does not support constant") != true else {
            throw unavailable("can't simulate contract calls. Set vm.supportConstant in its configuration")
        }
        // The node has paused or is busy. In a block, the producer's time counts.
        guard !["OutOfTimeException", "CPU timeout"].contains(where: { result.failure?.contains($0) == true }) else {
            throw unavailable("ran out of time while it simulated a contract call").marked(as: .slowSimulation)
        }
        return result
    }

    /// A call that reverts has `result` true, and a message.
    static func callResult(_ node: JSONNode) throws -> TronCallResult {
        let fields = try node.members(["result", "energy_used", "constant_result"])
        let outcome = try fields.required("result").members(["result", "message"])
        var failure = try outcome["message"].map { try String(decoding: (try? $0.hex()) ?? $0.utf8(), as: UTF8.self) }
        if try outcome["result"]?.truth() != true { failure = failure ?? "no reason" }
        return try TronCallResult(
            output: fields["constant_result"]?.elements(atMost: 1).first?.hex() ?? [],
            energy: Int64(fields["energy_used"]?.number(in: figures) ?? 0), failure: failure)
    }

    func receipt(of id: TransactionID, solid: Bool) async throws(SignerError) -> TronReceipt? {
        let path = "\(solid ? "walletsolidity" : "wallet")/gettransactioninfobyid"
        let body = try await post(["value": .hex(id)], to: path)
        // Such a node still has the blocks.
        guard !body.starts(with: Self.closedOnLiteNode) else { return nil }
        return try parsed(try? JSONNode(parsing: body), of: path) { try Self.receipt($0.unlessError, of: id) }
    }

    func isHistoryClosed() async throws(SignerError) -> Bool {
        let request: JSONValue = ["value": .hex([UInt8](repeating: 0, count: 32))]
        return try await post(request, to: "walletsolidity/gettransactioninfobyid").starts(with: Self.closedOnLiteNode)
    }

    func receipts(inBlock number: Int64, solid: Bool) async throws(SignerError) -> [TransactionID: TronReceipt]? {
        let body: [UInt8]
        do {
            body = try await post(
                ["num": .number(number)], to: "\(solid ? "walletsolidity" : "wallet")/gettransactioninfobyblocknum")
        } catch {
            guard error.slowDown == nil else { throw error }
            return nil
        }
        guard let list = try? JSONNode(parsing: body) else { return nil }
        // A block without transactions is an empty object.
        if (try? list.object().names.isEmpty) == true { return [:] }
        return try? list.elements(atMost: Self.mostInBlock).reduce(into: [:]) { found, each in
            let id = try each.members(["id"]).required("id").hex(count: 32)
            found[id] = try? Self.receipt(each, of: id)
        }
    }

    static func receipt(_ node: JSONNode, of id: TransactionID) throws -> TronReceipt? {
        guard try !node.object().names.isEmpty else { return nil }
        let fields = try node.members(["id", "blockNumber", "result", "receipt", "log", "fee", "blockTimeStamp"])
        guard try fields.required("id").hex() == id else {
            throw node.refusal(.outOfRange, "belongs to a different transaction")
        }
        return try TronReceipt(
            block: fields.count("blockNumber"),
            succeeded: TronQueries.hasSucceeded(fields),
            transfers: (fields["log"]?.elements(atMost: mostInBlock) ?? []).compactMap(transferEvent),
            details: ReceiptDetails(
                fee: fields["fee"]?.amount(bits: 64) ?? .zero,
                blockTime: fields["blockTimeStamp"].map { Moment(milliseconds: Int64(try $0.amount(bits: 46).low)) }))
    }

    private static func transferEvent(_ log: JSONNode) throws -> TronReceipt.TransferEvent? {
        guard let event = try TransferEvent(log: log), event.isStandard else { return nil }
        return TronReceipt.TransferEvent(
            token: event.token, sender: event.sender, recipient: event.recipient, amount: event.amount)
    }

    /// No code proves anything. Even `DUP_TRANSACTION_ERROR` can come from a cache, but it is no cause for concern.
    func send(toTron signed: SignedBytes) async throws(SignerError) {
        let refusal = try await read("wallet/broadcasthex", ["transaction": .hex(signed.bytes)]) { result -> String? in
            let fields = try result.members(["code", "message"])
            let code = try fields.required("code").string()
            return ["SUCCESS", "DUP_TRANSACTION_ERROR"].contains(code)
                ? nil : "\(code): \(try fields["message"]?.string() ?? "")"
        }
        if let refusal { throw SignerError(nodeMessage: address.withoutKeys(refusal)) }
    }

    private func read<Value>(
        _ path: String, _ request: JSONValue, _ parse: (JSONNode) throws -> Value
    ) async throws(SignerError) -> Value {
        let body = try await post(request, to: path)
        return try parsed(try? JSONNode(parsing: body), of: path) { try parse($0.unlessError) }
    }
}

extension JSONValue {
    fileprivate static func tron(_ address: [UInt8]) -> JSONValue { .hex([TronTransfer.addressPrefix] + address) }
}

extension JSONNode {
    fileprivate var header: JSONNode {
        get throws { try members(["block_header"]).required("block_header").members(["raw_data"]).required("raw_data") }
    }
}

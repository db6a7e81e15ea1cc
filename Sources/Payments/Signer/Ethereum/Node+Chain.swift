// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Chains
import Contract
import Intent
import NodeAccess
import PaymentEngine
import SignerAPI
import TextFormats

// The calls for payments, in JSON-RPC. An unreadable response is an error, because it proves nothing.

extension Node: EVMNode {
    private static let countBits = 61
    private static let priceBits = 128
    /// A transaction within the block gas limit can't emit more.
    private static let mostLogs = 1 << 17

    func head() async throws(SignerError) -> Int64 {
        Int64(try await number("eth_blockNumber", bits: Self.countBits).low)
    }

    func header(of block: BlockTag) async throws(SignerError) -> BlockHeader? {
        let method = "eth_getBlockByNumber"
        let found: JSONNode?
        do {
            found = try await call(method, .list([block.json, WrittenJSON(.bool(false))]))
        } catch {
            // A limit of the rate, or a failure, must not pass for a block that isn't there.
            guard error.isOfNode, let message = error.nodeMessage else { throw error }
            let lacksTag = block == .finalized && NodeReply.lacksFinalizedTag(code: error.nodeCode, message: message)
            guard lacksTag || block != .finalized && block != .latest && NodeReply.lacksBlock(message: message) else {
                throw error
            }
            return nil
        }
        guard let found else { return nil }
        guard let fields = try? found.members(["number", "hash", "baseFeePerGas", "timestamp"]) else {
            throw unavailable("returned something other than a block for \(method)")
        }
        return BlockHeader(
            number: Int64(try number(in: fields["number"], of: method, bits: Self.countBits).low),
            hash: try? fields["hash"]?.hex(count: 32),
            baseFee: try fields["baseFeePerGas"].map { fee throws(SignerError) in
                try number(in: fee, of: method, bits: Self.priceBits)
            },
            time: (try? fields["timestamp"]?.amount(bits: 36)).map { Moment(milliseconds: 1000 * Int64($0.low)) })
    }

    func count(of address: EthereumAddress, at block: BlockTag) async throws(SignerError) -> Int64 {
        Int64(try await number("eth_getTransactionCount", address.json, block.json, bits: Self.countBits).low)
    }

    func balance(of address: EthereumAddress, at block: BlockTag) async throws(SignerError) -> Amount {
        try await number("eth_getBalance", address.json, block.json, bits: 256)
    }

    func balance(
        of address: EthereumAddress, in token: EthereumAddress, at block: BlockTag
    ) async throws(SignerError) -> Amount? {
        let data = TokenTransfer.balanceSelector + Amount(bytes: address.bytes).word
        return try await number(calling: token.bytes, data: data, from: address.bytes, at: block)
    }

    /// nil if the call reverts, or doesn't return one word.
    func number(
        calling contract: [UInt8], data: [UInt8], from sender: [UInt8], at block: BlockTag
    ) async throws(SignerError) -> Amount? {
        let request = WrittenJSON.object([("from", .data(sender)), ("to", .data(contract)), ("data", .data(data))])
        do {
            let result = try await call("eth_call", .list([request, block.json]))
            return (try? result?.hex(count: 32)).map { Amount(bytes: $0) }
        } catch {
            guard error.isOfNode, error.isOfExecution else { throw error }
            return nil
        }
    }

    func hasCode(_ address: EthereumAddress, at block: BlockTag) async throws(SignerError) -> Bool {
        try await code(of: address, at: block) != "0x"
    }

    /// In hexadecimal.
    func code(of address: EthereumAddress, at block: BlockTag) async throws(SignerError) -> String {
        let result: JSONNode?
        do {
            result = try await call("eth_getCode", .list([address.json, block.json]))
        } catch {
            guard error.slowDown == nil else { throw error }
            result = nil
        }
        guard let code = try? result?.string() else {
            throw unavailable("did not return a contract's code")
        }
        return code
    }

    func gasPrice() async throws(SignerError) -> Amount { try await number("eth_gasPrice", bits: Self.priceBits) }

    func suggestedTip(over baseFee: Amount) async throws(SignerError) -> Amount {
        do {
            return try await number("eth_maxPriorityFeePerGas", bits: Self.priceBits)
        } catch {
            guard error.isOfNode else { throw error }
            return try await gasPrice().reduced(by: baseFee)
        }
    }

    func blobBaseFee() async throws(SignerError) -> Amount { try await number("eth_blobBaseFee", bits: Self.priceBits) }

    func estimateGas(
        of transaction: EthereumTransaction, from sender: EthereumAddress
    ) async throws(SignerError) -> Amount {
        do {
            return try await number(
                "eth_estimateGas", .object([("from", sender.json)] + transaction.call(dataAs: "data")), bits: 48)
        } catch {
            let text = ErrorText(error.nodeMessage ?? "")
            guard error.isOfNode, text.isTimeout, !text.isRevert else { throw error }
            throw unavailable("ran out of time while it estimated the gas").marked(as: .slowSimulation)
        }
    }

    func unusedAddress() -> [UInt8] { (0..<20).map { _ in UInt8.random(in: 1...255) } }

    func receipt(of id: TransactionID) async throws(SignerError) -> NodeReceipt? {
        guard let found = try await call("eth_getTransactionReceipt", .list([.data(id)])) else { return nil }
        do {
            return try Self.receipt(found, of: id)
        } catch {
            throw unavailable("returned something other than a receipt for eth_getTransactionReceipt")
        }
    }

    func receipts(inBlock number: Int64, among ids: Set<TransactionID>) async -> [NodeReceipt] {
        let found = try? await call("eth_getBlockReceipts", .list([BlockTag.number(number).json]))
        return ((try? found?.elements(atMost: Self.mostLogs)) ?? []).compactMap { receipt in
            guard let id = try? receipt.members(["transactionHash"])["transactionHash"]?.hex(count: 32),
                ids.contains(id)
            else { return nil }
            return try? Self.receipt(receipt, of: id)
        }
    }

    func tokenTransfers(
        from sender: EthereumAddress, inBlock number: Int64
    ) async throws(SignerError) -> [TransactionID: TokenTransfer]? {
        let method = "eth_getBlockByNumber"
        guard let block = try await call(method, .list([BlockTag.number(number).json, WrittenJSON(.bool(true))])) else {
            return nil
        }
        return try parsed(block, of: method) { try Self.tokenTransfers(from: sender, in: $0) }
    }

    func has(_ id: TransactionID) async throws(SignerError) -> Bool {
        try await call("eth_getTransactionByHash", .list([.data(id)])) != nil
    }

    func send(_ signed: SignedBytes) async throws(SignerError) {
        let stated = try await call("eth_sendRawTransaction", .list([.data(signed.bytes)]))
        guard (try? stated?.hex()) != signed.id else { return }
        throw SignerError(.nodeUnavailable, "The node responded with the hash of a different transaction.")
    }

    /// nil for the receipt of a transaction that is not in a block yet, which some nodes and rollups give.
    static func receipt(_ node: JSONNode, of id: TransactionID) throws -> NodeReceipt? {
        let fields = try node.members(["blockNumber", "blockHash", "status", "logs"])
        guard let block = fields["blockNumber"], let blockHash = try fields["blockHash"]?.hex(count: 32),
            blockHash.contains(where: { $0 != 0 })
        else { return nil }
        return NodeReceipt(
            id: id, block: Int64(try block.amount(bits: countBits).low), blockHash: blockHash,
            succeeded: try fields.required("status").amount(bits: 1) != .zero,
            transfers: try fields.required("logs").elements(atMost: mostLogs).compactMap(transferEvent),
            fee: try? ChainReader.fee(inEVMReceipt: node.object()))
    }

    static func tokenTransfers(
        from sender: EthereumAddress, in block: JSONNode
    ) throws -> [TransactionID: TokenTransfer] {
        var transfers: [TransactionID: TokenTransfer] = [:]
        for transaction in try block.members(["transactions"]).required("transactions").elements(atMost: mostLogs) {
            let fields = try transaction.members(["from", "to", "input", "hash"])
            guard try fields["from"]?.hex(count: 20) == sender.bytes,
                let token = try fields["to"]?.hex(count: 20),
                let transfer = try TokenTransfer(calling: EthereumAddress(token), with: fields.required("input").hex())
            else { continue }
            transfers[try fields.required("hash").hex(count: 32)] = transfer
        }
        return transfers
    }

    private static func transferEvent(_ log: JSONNode) throws -> NodeReceipt.TransferEvent? {
        // Only Tron leaves out empty fields.
        let fields = try log.members(["topics", "data"])
        _ = try (fields.required("topics"), fields.required("data"))
        guard let event = try TransferEvent(log: log) else { return nil }
        return try NodeReceipt.TransferEvent(
            sender: EthereumAddress(event.sender),
            transfer: TokenTransfer(
                token: EthereumAddress(event.token), recipient: EthereumAddress(event.recipient), amount: event.amount))
    }
}

extension BlockTag {
    fileprivate var json: WrittenJSON {
        switch self {
        case .latest: .text("latest")
        case .pending: .text("pending")
        case .finalized: .text("finalized")
        case .number(let number): .quantity(Amount(UInt64(number)))
        }
    }
}

extension EthereumAddress {
    fileprivate var json: WrittenJSON { .text(description) }
}

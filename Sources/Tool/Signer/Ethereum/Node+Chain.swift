// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Intent
import TextFormats

/// Where a transaction was mined, by the node's word.
struct Receipt: Equatable, Sendable {
    let hash: [UInt8]
    let block: Int64
    /// nil if the node does not tell it.
    let blockHash: [UInt8]?
    let succeeded: Bool
}

/// The chain as the node told it in one round. Behind a balancer, its parts can be of different moments.
struct ChainView: Sendable {
    let head: Int64
    /// Of one sender's mined transactions.
    let count: Int64
    /// The newest block with enough confirmations. It is negative on a young chain.
    let lastDeepBlock: Int64
    /// The same, or a newer one that the node calls `finalized`.
    let lastFinalBlock: Int64

    init(head: Int64, count: Int64, confirmations: Int64, finalized: Int64?) {
        self.head = head
        self.count = count
        lastDeepBlock = head + 1 - confirmations
        lastFinalBlock = finalized.map { max($0, head + 1 - confirmations) } ?? lastDeepBlock
    }

    func stage(of receipt: Receipt) -> HeldNonce.Stage {
        if receipt.block <= lastDeepBlock { return .settled }
        return receipt.block <= lastFinalBlock ? .final : .mined
    }
}

extension Node {
    private static let countBits = 61

    /// - Parameter block: `latest`, or `pending` to count the node's pool too.
    func count(of address: EthereumAddress, at block: String) async throws -> Int64 {
        let method = "eth_getTransactionCount"
        return Int64(try await number(method, .text(address.description), .text(block), bits: Self.countBits).low)
    }

    func balance(of address: EthereumAddress) async throws -> Amount {
        try await number("eth_getBalance", .text(address.description), .text("latest"), bits: 256)
    }

    func head() async throws -> Int64 { Int64(try await number("eth_blockNumber", bits: Self.countBits).low) }

    /// nil if the node does not tell it.
    func finalizedBlock() async -> Int64? {
        let number = try? await header(of: "finalized")?["number"]?.amount(bits: Self.countBits)
        return number.map { Int64($0.low) }
    }

    /// The hash of the first block; nil if the node does not keep that block.
    func genesis() async throws -> [UInt8]? {
        do {
            let first = try await header(of: "0x0")
            return try? first?["hash"]?.hex(count: 32)
        } catch let error as SignerError where error.isOfNode {
            return nil
        }
    }

    /// nil if the node says that it is not mined. An unreadable answer throws, because it proves nothing.
    func receipt(of hash: [UInt8]) async throws -> Receipt? {
        let method = "eth_getTransactionReceipt"
        guard let found = try await call(method, .list([.data(hash)])) else { return nil }
        let fields = try found.members(["blockNumber", "blockHash", "status"])
        // Some nodes give a receipt without a block while the transaction is pending.
        guard let block = fields["blockNumber"] else { return nil }
        return Receipt(
            hash: hash, block: Int64(try number(in: block, of: method, bits: Self.countBits).low),
            blockHash: try? fields["blockHash"]?.hex(count: 32),
            succeeded: try number(in: fields["status"], of: method, bits: 1) != .zero)
    }

    /// False also if the node cannot tell, as while it builds its index.
    func has(_ hash: [UInt8]) async -> Bool {
        (try? await call("eth_getTransactionByHash", .list([.data(hash)]))) != nil
    }

    /// False also if the node cannot tell.
    func lacks(_ hash: [UInt8]) async -> Bool {
        do {
            return try await call("eth_getTransactionByHash", .list([.data(hash)])) == nil
        } catch {
            return false
        }
    }

    private func header(of block: String) async throws -> JSONBody? {
        try await call("eth_getBlockByNumber", .list([.text(block), WrittenJSON(.bool(false))]))?
            .members(["number", "hash"])
    }
}

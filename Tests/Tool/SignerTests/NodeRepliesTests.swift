// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import NodeAccess
@testable import SignerAPI

/// Each row starts with the source of its message. Numbers and addresses are examples, and erpc has only fragments.
@Suite("the errors that nodes return")
struct NodeRepliesTests {
    @Test("a rejection is recognized, and is never an overload", arguments: rejections)
    func rejection(client: String, message: String, expected: NodeRejection) {
        #expect(NodeRejection(message: message) == expected)
        #expect(!NodeReply.isOverload(code: -32005, message: message))
    }

    @Test("an error that proves nothing is not a rejection", arguments: inconclusiveErrors)
    func inconclusive(client: String, message: String) {
        #expect(NodeRejection(message: message) == nil)
    }

    @Test("an overload is distinguished from a response to the call", arguments: overloads)
    func overload(client: String, code: Int?, message: String, expected: Bool) {
        let error = JSONValue.fields(["code": (code as Int?).map { .number($0) }, "message": .string(message)])
        let limit = RateLimit(
            status: 200, retryAfter: nil, body: JSONValue.fields(["error": error]).compact(), at: .now)
        #expect((limit != nil || NodeReply.isOverload(code: code, message: message)) == expected)
    }

    @Test("a missing finalized tag is distinguished from a temporary failure", arguments: tagErrors)
    func finalizedTag(client: String, code: Int?, message: String, expected: Bool) {
        #expect(NodeReply.lacksFinalizedTag(code: code, message: message) == expected)
    }

    @Test("a missing block or state is recognized", arguments: blockErrors)
    func block(client: String, message: String, expected: Bool) {
        #expect(NodeReply.lacksBlock(message: message) == expected)
    }

    static let rejections: [(String, String, NodeRejection)] = [
        ("geth", "already known", .alreadyKnown),
        ("geth", "nonce too low: next nonce 5, tx nonce 4", .nonceTooLow),
        (
            "geth", "insufficient funds for gas * price + value: balance 0, tx cost 21000, overshot 21000",
            .insufficientFunds
        ),
        ("geth", "transaction underpriced", .underpriced),
        ("geth", "replacement transaction underpriced", .underpriced),
        ("geth", "transaction gas price below minimum: gas tip cap 0, minimum needed 1", .underpriced),
        ("geth", "intrinsic gas too low: gas 21000, minimum needed 21596", .gasTooLow),
        ("geth", "insufficient gas for floor data gas cost: gas 21596, minimum needed 22490", .gasTooLow),
        ("geth", "txpool is full", .poolFull),
        ("geth", "account limit exceeded: pooled 16 txs", .poolFull),
        ("geth", "in-flight transaction limit reached for delegated accounts", .poolFull),
        ("geth", "gapped-nonce tx from delegated accounts", .poolFull),
        ("geth", "nonce too high: tx nonce 9, gapped nonce 5", .poolFull),
        ("geth", "future transaction tries to replace pending", .poolFull),
        ("geth", "exceeds block gas limit", .invalid),
        ("geth", "transaction gas limit too high", .invalid),
        ("geth", "max priority fee per gas higher than max fee per gas", .invalid),
        ("geth", "oversized data: transaction size 140000, limit 131072", .invalid),
        ("geth", "max initcode size exceeded: code size 50000, limit 49152", .invalid),
        ("geth", "invalid sender", .invalid),
        ("geth", "transaction type not supported: tx type 3 not supported by this pool", .invalid),
        ("geth", "address already reserved", .invalid),
        ("geth", "too many blobs in transaction: have 10, permitted 9", .invalid),
        ("geth", "transaction blob limit exceeded: blob count 7, limit 6", .invalid),
        ("Nitro", "nonce too low: address 0xAb58, tx: 4 state: 5", .nonceTooLow),
        ("Nitro", "nonce too high: address 0xAb58, tx: 9 state: 5", .poolFull),
        ("Nitro", "max fee per gas less than block base fee: address 0xAb58, maxFeePerGas: 1 baseFee: 9", .underpriced),
        ("Nitro", "insufficient funds for gas * price + value: address 0xAb58 have 0 want 21000", .insufficientFunds),
        ("Nitro", "intrinsic gas too low", .gasTooLow),
        ("Erigon", "ALREADY_EXISTS: already known", .alreadyKnown),
        ("Erigon", "INTERNAL_ERROR: existing txn with same hash", .alreadyKnown),
        ("Erigon", "INTERNAL_ERROR: nonce too low", .nonceTooLow),
        ("Erigon", "INTERNAL_ERROR: insufficient funds", .insufficientFunds),
        ("Erigon", "FEE_TOO_LOW: fee too low", .underpriced),
        ("Erigon", "INTERNAL_ERROR: could not replace existing tx", .underpriced),
        ("Erigon", "INTERNAL_ERROR: IntrinsicGas", .gasTooLow),
        ("Erigon", "INTERNAL_ERROR: spammer", .poolFull),
        ("Erigon", "INVALID: initcode too large", .invalid),
        ("Erigon", "INVALID: fork supporting this transaction type is not activated yet", .invalid),
        ("Erigon", "invalid chain id, expected: 1 got: 10", .invalid),
        ("Erigon", "tx fee (2.00 ether) exceeds the configured cap (1.00 ether)", .invalid),
        ("Erigon", "only replay-protected (EIP-155) transactions allowed over RPC", .invalid),
        ("reth", "insufficient funds for gas * price + value: have 0 want 21000", .insufficientFunds),
        ("reth", "transaction priority fee below minimum required priority fee 1000000", .underpriced),
        ("reth", "max fee per blob gas less than block blob gas fee", .underpriced),
        ("reth", "intrinsic gas too high", .invalid),
        ("reth", "exceeds max transaction gas limit", .invalid),
        ("reth", "failed to decode signed transaction", .invalid),
        ("reth", "invalid chain ID", .invalid),
        ("reth", "sender is not an EOA", .invalid),
        ("Besu", "Known transaction", .alreadyKnown),
        ("Besu", "Nonce too low", .nonceTooLow),
        ("Besu", "Upfront cost exceeds account balance", .insufficientFunds),
        ("Besu", "Upfront gas cost exceeds account balance", .insufficientFunds),
        ("Besu", "Gas price below configured minimum gas price", .underpriced),
        ("Besu", "Gas price below current base fee", .underpriced),
        ("Besu", "Intrinsic gas exceeds gas limit", .gasTooLow),
        ("Besu", "Transaction nonce is too distant from current sender nonce", .poolFull),
        ("Besu", "An invalid transaction with a lower nonce exists", .poolFull),
        ("Besu", "Transaction gas limit exceeds block gas limit", .invalid),
        ("Besu", "Transaction gas limit cap exceeded", .invalid),
        ("Besu", "Sender account not authorized to send transactions", .invalid),
        ("Besu", "Transaction fee cap exceeded", .invalid),
        ("Besu", "Max priority fee per gas exceeds max fee per gas", .invalid),
        ("Besu", "Wrong chainId", .invalid),
        ("Besu", "Plugin has marked the transaction as invalid", .invalid),
        ("Nethermind", "AlreadyKnown", .alreadyKnown),
        ("Nethermind", "OldNonce", .nonceTooLow),
        ("Nethermind", "InsufficientFunds", .insufficientFunds),
        ("Nethermind", "FeeTooLow", .underpriced),
        ("Nethermind", "ReplacementNotAllowed", .underpriced),
        ("Nethermind", "transaction invalid, intrinsic gas too low", .gasTooLow),
        ("Nethermind", "transaction invalid, gas below floor data cost", .gasTooLow),
        ("Nethermind", "NonceGap", .poolFull),
        ("Nethermind", "nonce too far in future", .poolFull),
        ("Nethermind", "delegation nonce gap", .poolFull),
        ("Nethermind", "GasLimitExceeded", .invalid),
        ("Nethermind", "gas limit reached", .invalid),
        ("Nethermind", "pending transaction type conflict", .invalid),
        ("Nethermind", "transaction invalid, InvalidTxChainId: Expected 1, got 10.", .invalid),
        ("erpc", "already imported", .alreadyKnown),
        ("erpc", "tx already in mempool", .alreadyKnown),
        ("erpc", "nonce has already been used", .nonceTooLow),
        ("erpc", "insufficient balance", .insufficientFunds),
    ]

    static let inconclusiveErrors: [(String, String)] = [
        ("Nethermind", "FeeTooLowToCompete"),
        ("Nethermind", "OwnNonceAlreadyUsed"),
        ("Nethermind", "node is syncing"),
        ("Erigon", "INTERNAL_ERROR: pending sub-pool is full"),
        ("Erigon", "INTERNAL_ERROR: mined"),
        ("reth", "Transaction 0x12 was added to the mempool but wasn't confirmed within 30s."),
        ("reth", "internal eth error"),
        ("Besu", "Internal error"),
        ("Besu", "Timeout expired"),
        ("Besu", "Invalid params"),
        ("Nitro", "failed to publish transaction to any of the forwarding targets"),
        ("Nitro", "sequencer temporarily not available"),
        ("Nitro", "context deadline exceeded"),
        ("proxyd", "gateway timeout"),
        ("proxyd", "sender is over rate limit"),
        ("proxyd", "backend returned an invalid response"),
        ("geth", "execution reverted: insufficient funds"),
        ("geth", "execution reverted: nonce too low"),
        ("made up", "node 1: request timed out; node 2: transaction underpriced"),
        ("made up", "unknown transaction"),
        ("made up", ""),
    ]

    static let overloads: [(String, Int?, String, Bool)] = [
        ("QuickNode", -32007, "100/second request limit reached - reduce calls per second", true),
        ("Alchemy", 429, "Your app has exceeded its compute units per second capacity.", true),
        ("Alchemy", nil, "Monthly capacity limit exceeded.", true),
        ("Infura", -32005, "daily request count exceeded, request rate limited", true),
        ("Infura", -32005, "project ID request rate exceeded", true),
        ("proxyd", -32016, "over rate limit", true),
        ("proxyd", -32012, "backend is over capacity", true),
        ("proxyd", -32011, "no backend is currently healthy to serve traffic", true),
        ("proxyd", -32015, "gateway timeout", true),
        ("erpc", nil, "Too Many Requests", true),
        ("erpc", nil, "limit exceeded", true),
        ("geth", -32000, "transaction indexing is in progress", true),
        ("Besu", -32008, "Initial sync is still in progress", true),
        ("Besu", -32603, "Timeout expired", true),
        ("Nethermind", nil, "node is syncing", true),
        ("Nitro", -32000, "sequencer temporarily not available", true),
        ("made up", -32007, "slow down", true),
        ("Besu", -32005, "Transaction gas limit exceeds block gas limit", false),
        ("Besu", -32005, "Requested range exceeds maximum RPC range limit", false),
        ("Besu", -32005, "Number of requests exceeds max batch size", false),
        ("Besu", -32005, "Filter address count exceeds limit", false),
        ("Besu", -32007, "Sender account not authorized to send transactions", false),
        ("Besu", -32009, "Gas price below current base fee", false),
        ("Besu", -32603, "Internal error", false),
        ("geth", 3, "execution reverted: rate limit exceeded", false),
        ("geth", -32000, "execution reverted: too many requests", false),
        ("reth", -32000, "gas required exceeds allowance (21000)", false),
        ("reth", -32003, "out of memory: memory limit exceeded during memory expansion", false),
        ("reth", -32000, "execution aborted (timeout = 10s)", false),
        ("erpc", nil, "range limit exceeded", false),
        ("made up", -32005, "query returned more than 10000 results", false),
        ("made up", 3, "rate limit", false),
    ]

    static let tagErrors: [(String, Int?, String, Bool)] = [
        ("geth", -32000, "finalized block not found", true),
        ("geth", -32000, "'finalized' tag not supported on pre-merge network", true),
        ("geth", -32602, "invalid argument 0: hex string without 0x prefix", true),
        ("Nitro", -32000, "block number not supported: object not set", true),
        ("Erigon, Besu", -39001, "Unknown block", true),
        ("Nethermind", nil, "Unknown block error", true),
        ("reth", -32001, "block not found: finalized", true),
        ("Besu", -32602, "Invalid params", true),
        ("geth", -32000, "header not found", false),
        ("reth", -32001, "block not found: 0x186a0", false),
        ("Besu", -32603, "Internal error", false),
        ("Besu", -32008, "Initial sync is still in progress", false),
        ("proxyd", -32019, "block is out of range", false),
        ("made up", -32602, "rate limit exceeded", false),
    ]

    static let blockErrors: [(String, String, Bool)] = [
        ("geth", "header not found", true),
        ("geth", "header for hash not found", true),
        ("geth", "missing trie node", true),
        ("geth", "historical state 8894dd81 is not available", true),
        ("geth, reth, Besu", "pruned history unavailable", true),
        ("Erigon", "old data not available due to pruning", true),
        ("reth", "block not found: 0x186a0", true),
        ("reth", "state at block #100 is pruned", true),
        ("Besu", "World state unavailable", true),
        ("Nethermind", "No state available for block 0x3f9e", true),
        ("Nethermind", "100 could not be found", true),
        ("proxyd", "block is out of range", true),
        ("geth", "execution reverted: unknown block", false),
        ("geth", "transaction indexing is in progress", false),
        ("Besu", "Method not found", false),
        ("Besu", "Filter not found", false),
        ("proxyd", "over rate limit", false),
    ]
}

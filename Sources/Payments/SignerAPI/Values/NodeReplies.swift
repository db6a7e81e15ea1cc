// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Why a node did not accept a transaction. Clients have no common error codes, so the message decides.
///
/// Every case but `alreadyKnown` and `nonceTooLow` can free a nonce. So the tables list only errors that a client
/// returns without keeping or forwarding the transaction. A case describes one attempt, not any earlier one.
/// The journal stores the raw values.
package enum NodeRejection: String, Sendable {
    case alreadyKnown = "already_known"
    /// A mined transaction has the nonce. That can be this one, if a forwarder sent it twice.
    case nonceTooLow = "nonce_too_low"
    case insufficientFunds = "insufficient_funds"
    /// Any price is too low, also for a replacement.
    case underpriced
    /// The gas limit is below the intrinsic gas or the floor gas. On Arbitrum, that includes the data fee.
    case gasTooLow = "gas_too_low"
    /// The pool or the sender's share of it is full, or the nonce is too far ahead. This passes by itself.
    case poolFull = "pool_full"
    /// Any other fault found before the transaction entered the pool.
    case invalid

    /// nil if the message proves nothing, so the node may have the transaction.
    package init?(message: String) {
        let text = ErrorText(message)
        // A development node mines a transaction and then reports its revert.
        guard !text.isRevert else { return nil }
        // Besu's "Known transaction" must come first in the message, or "unknown transaction" would match.
        if text.starts(with: "known transaction") || Self.alreadyKnown.matches(text) {
            self = .alreadyKnown
        } else if Self.nonceTooLow.matches(text) {
            self = .nonceTooLow
        } else if text.isTimeout || text.contains(anyOf: Self.inconclusive) {
            return nil
        } else if text.contains(anyOf: ["intrinsic gas too high"]) {
            // This is reth's text for a gas limit above the block's.
            self = .invalid
        } else if let fault = Self.faults.first(where: { $0.matches(text) }) {
            self = fault
        } else {
            return nil
        }
    }

    private func matches(_ text: ErrorText) -> Bool {
        Self.clients.contains { text.contains(anyOf: $0[self, default: []]) }
    }

    /// `invalid` is last, because Nethermind puts "transaction invalid" in front of a more specific cause.
    private static let faults: [Self] = [.insufficientFunds, .underpriced, .gasTooLow, .poolFull, .invalid]

    /// Older Nethermind broadcasts a transaction and then returns this error (Nethermind.TxPool/TxPool.cs).
    private static let inconclusive = ["FeeTooLowToCompete"]

    /// Each table has only the phrases that the tables above it don't have.
    private static let clients = [geth, erigon, reth, besu, nethermind, others]

    /// core/error.go, core/txpool/errors.go, validation.go and legacypool/legacypool.go. op-geth (eth/api_backend.go)
    /// and Arbitrum Nitro (execution/gethexec/tx_pre_checker.go) return the same errors.
    private static let geth: [Self: [String]] = [
        .alreadyKnown: ["already known"],
        .nonceTooLow: ["nonce too low"],
        .insufficientFunds: ["insufficient funds"],
        .underpriced: ["underpriced", "gas price below", "less than block base fee", "less than block blob gas fee"],
        .gasTooLow: ["intrinsic gas", "floor data gas"],
        .poolFull: [
            "txpool is full", "account limit exceeded", "in-flight transaction limit", "nonce too high",
            "gapped-nonce tx", "tries to replace pending",
        ],
        .invalid: [
            "exceeds block gas limit", "gas limit too high", "higher than max fee per gas", "oversized data",
            "exceeds the configured cap", "max initcode size", "invalid sender", "type not supported",
            "only replay-protected", "nonce has max value", "sender not an eoa", "address already reserved",
            "authority already reserved", "invalid blob", "too many blobs", "blob limit exceeded",
            "blobless blob transaction", "missing sidecar", "at least one authorization",
        ],
    ]

    /// txnprovider/txpool/txpoolcfg/txpoolcfg.go and rpc/jsonrpc/send_transaction.go. Erigon prefixes many ordinary
    /// rejections with "INTERNAL_ERROR". "sub-pool is full" is not listed: it comes after the transaction was pooled.
    private static let erigon: [Self: [String]] = [
        .alreadyKnown: ["ALREADY_EXISTS", "existing txn with same hash", "existing tx with same hash"],
        .underpriced: ["fee too low", "could not replace existing tx"],
        .poolFull: ["spammer"],
        .invalid: [
            "invalid chain id", "gas limit is too high", "initcode too large", "RLPTooLong",
            "type is not activated yet", "max number of blobs exceeded", "can't replace blob-tx",
        ],
    ]

    /// crates/rpc/rpc-eth-types/src/error/mod.rs and crates/transaction-pool/src/error.rs.
    private static let reth: [Self: [String]] = [
        .alreadyKnown: ["already imported"],
        .underpriced: ["priority fee below minimum"],
        .invalid: [
            "exceeds max transaction gas limit", "failed to decode signed transaction",
            "invalid transaction signature", "sender is not an EOA", "blob sidecar not found",
        ],
    ]

    /// ethereum/api/src/main/java/org/hyperledger/besu/ethereum/api/jsonrpc/internal/response/RpcErrorType.java.
    private static let besu: [Self: [String]] = [
        .insufficientFunds: ["upfront cost", "upfront gas cost"],
        .poolFull: ["nonce is too distant", "invalid transaction with a lower nonce exists"],
        .invalid: [
            "gas limit cap exceeded", "fee cap exceeded", "exceeds max fee per gas", "wrong chainId",
            "chainId not supported", "chainId is required", "invalid signature", "invalid transaction type",
            "not authorized to send transactions", "transaction size exceeds", "total blob gas too high",
            "plugin has marked the transaction",
        ],
    ]

    /// Nethermind.TxPool/TxPoolErrorMessages.cs and Nethermind.Core/Messages/TxErrorMessages.cs. Older releases return
    /// the names in Nethermind.TxPool/AcceptTxResult.cs, such as "OldNonce".
    private static let nethermind: [Self: [String]] = [
        .nonceTooLow: ["OldNonce"],
        .underpriced: ["ReplacementNotAllowed"],
        .gasTooLow: ["below floor data cost"],
        .poolFull: ["NonceGap", "nonce too far in future"],
        .invalid: [
            "transaction invalid", "gas limit reached", "GasLimitExceeded", "failed to recover sender",
            "FailedToResolveSender", "transaction cost overflow", "Int256Overflow", "SenderIsContract",
            "pending transaction type conflict", "PendingTxsOfConflictingType", "PendingTxsOfOtherType",
            "unsupported transaction type", "NotSupportedTxType", "transaction too large", "MaxTxSizeExceeded",
            "delegation authority has pending", "InvalidTxSignature", "InvalidTxChainId", "InvalidTxType",
        ],
    ]

    /// Other clients and providers, mostly from erpc's architecture/evm/error_normalizer.go.
    private static let others: [Self: [String]] = [
        .alreadyKnown: ["already in mempool", "already in the mempool", "already have transaction"],
        .nonceTooLow: ["nonce is too low", "nonce has already been used"],
        .insufficientFunds: ["insufficient balance", "cannot afford"],
    ]
}

/// Classifies the errors that say something about the node instead of the call.
package enum NodeReply {
    /// Whether a JSON-RPC error (possibly with HTTP 200) says that a provider is overloaded or unsynced, rather
    /// than answering the call. The node may still have accepted a transaction. ``RateLimit`` recognizes limits first.
    static func isOverload(code: Int?, message: String) -> Bool {
        let text = ErrorText(message)
        guard code != revertCode, !text.isRevert, !text.contains(anyOf: executionLimits) else { return false }
        guard NodeRejection(message: message) == nil else { return false }
        if text.isTimeout || text.contains(anyOf: outages) { return true }
        // Nodes use the same codes, and the same two words, for a single request that they never serve.
        let namesLimit = code.map(overloadCodes.contains) == true || text.contains(anyOf: ["limit exceeded"])
        return namesLimit && !text.contains(anyOf: requestLimits)
    }

    /// Whether an error for `eth_getBlockByNumber("finalized")` says that this node or chain has no such tag.
    ///
    /// A node that has not seen a finalized block yet returns the same errors as a chain without finality. So don't
    /// cache the result, and ignore it on a chain that is known to have the tag.
    package static func lacksFinalizedTag(code: Int?, message: String) -> Bool {
        guard !isOverload(code: code, message: message) else { return false }
        return code.map(missingTagCodes.contains) == true || ErrorText(message).contains(anyOf: missingTags)
    }

    /// Whether an error says that the node doesn't have a block or its state: it is pruned, or not synced yet.
    package static func lacksBlock(message: String) -> Bool {
        let text = ErrorText(message)
        return !text.isRevert && text.contains(anyOf: missingBlocks)
    }

    private static let revertCode = 3

    /// Alchemy's, Infura's and QuickNode's two (erpc's thirdparty/infura.go and quicknode.go).
    private static let overloadCodes = [429, -32005, -32007, -32009]

    private static let outages = [
        "under too much load", "no server available", // erpc's error_normalizer.go
        "over capacity", "backend offline", "healthy to serve traffic", // proxyd/backend.go in ethereum-optimism/infra
        "indexing is in progress", // geth
        "sync is still in progress", "not yet in sync", // Besu
        "node is syncing", // Nethermind
        "node is behind", "node is unhealthy", "minimum context slot", // Agave
        "sequencer temporarily not available", "any of the forwarding targets", // Nitro's forwarder.go
    ]

    private static let executionLimits = [
        "gas limit", "out of gas", "gas required", "out of memory", "execution aborted",
    ]

    private static let requestLimits = [
        "range", "batch size", "returned more than", "response size", "too large", "filter", "subscriptions",
    ]

    /// "Unknown block" of Erigon, Besu and Nethermind, and "invalid params" of a node that can't parse the tag.
    private static let missingTagCodes = [-39001, -32602]

    private static let missingTags = [
        "finalized block not found", "tag not supported", "hex string without 0x prefix", // geth, op-geth
        "block number not supported", // Nitro's arbitrum/apibackend.go
        "block not found: finalized", // reth
        "unknown block", // Erigon, Besu, Nethermind
        "finalized is not a supported", "malformed blocknumber", // erpc's error_normalizer.go
        "invalid block number", // dRPC's nodecore
    ]

    private static let missingBlocks = [
        "header not found", "header for hash not found", "missing trie node", "historical state", // geth
        "pruned history unavailable", "block body not found", "block body is missing", // geth
        "beyond current head", // eth_getLogs in geth and reth
        "not available due to pruning", "unknown block", // Erigon
        "block not found", "is pruned", // reth
        "world state unavailable", // Besu
        "no state available", "could not be found", // Nethermind
        "block is out of range", // proxyd
        "could not find block", "cannot query unfinalized", "after last accepted block", // erpc's IsMissingDataError
        "height is not available", "no historical rpc", "greater than latest", // erpc's IsMissingDataError
    ]
}

/// An error message as lower-case letters only, so that "nonce too low" also matches "NONCE_TOO_LOW".
package struct ErrorText {
    private let letters: String

    package init(_ message: String) { letters = message.lowercased().filter(\.isLetter) }

    /// A contract chooses its revert reason, so the rest of such a message says nothing about the node.
    package var isRevert: Bool { contains(anyOf: ["revert", "VM Exception", "VM execution error"]) }

    /// A load balancer can report one node's timeout together with another node's rejection.
    package var isTimeout: Bool { contains(anyOf: ["timeout", "timed out", "deadline exceeded"]) }

    func starts(with phrase: String) -> Bool { letters.hasPrefix(Self(phrase).letters) }

    /// Compares letters only, because clients differ in case, spaces and punctuation.
    package func contains(anyOf phrases: [String]) -> Bool { phrases.contains { letters.contains(Self($0).letters) } }
}

extension SignerError {
    package var nodeRejection: NodeRejection? { nodeMessage.flatMap(NodeRejection.init(message:)) }

    /// Whether the price is too low to replace another transaction with its nonce, in the words of geth, Erigon or
    /// Nethermind. reth and Besu use those of geth.
    package var isOfReplacement: Bool {
        let phrases = ["replacement transaction underpriced", "could not replace existing tx", "ReplacementNotAllowed"]
        return nodeMessage.map { ErrorText($0).contains(anyOf: phrases) } ?? false
    }

    /// Whether the signer or the node has found a balance too low.
    package var lacksFunds: Bool { isOf(.insufficientFunds) || nodeRejection == .insufficientFunds }

    /// Whether the node expects the transaction to fail.
    package var isOfExecution: Bool {
        let message = (nodeMessage ?? "").lowercased()
        return ["revert", "execution", "out of gas", "invalid opcode", "gas required"].contains { message.contains($0) }
    }
}

/// A node's HTTP 429, on its way to the client.
package struct SlowDown: Sendable {
    /// The HTTP status that clients get.
    package static let status = 429

    /// The value of the header `Retry-After`.
    package let retryAfter: String?

    /// - Parameter retryAfter: seconds or a date. Anything that cannot be one is left out.
    package init(retryAfter: String?) {
        guard let retryAfter, (1...40).contains(retryAfter.utf8.count),
            retryAfter.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || " ,:-".contains($0)) })
        else {
            self.retryAfter = nil
            return
        }
        self.retryAfter = retryAfter
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
package import SignerAPI
package import TextFormats

/// What to ask a node about the nonces that are not final.
package struct EVMSurveyRequest: Sendable {
    /// A transaction that may have used a nonce.
    struct Candidate: Sendable {
        let id: TransactionID
        let isCancellation: Bool
        let tokenTransfer: TokenTransfer?
    }

    /// An open nonce, and the transactions that may have taken it.
    package struct Lookup: Sendable {
        let slot: Slot
        /// The most likely first.
        let candidates: [Candidate]
    }

    /// What can have changed since the last complete survey.
    enum Focus: Equatable, Sendable {
        /// There is no such survey, or someone waits for this one.
        case everything
        case count
        /// All transactions are mined, so the count stands while the newest of their blocks does.
        case blocks
        /// A deposit's move has just been sent, and its receipt tells the count too.
        case receipt(of: TransactionID, in: Slot)
    }

    let address: EthereumAddress
    let confirmations: Int64?
    let hasFinalizedTag: Bool
    /// The journal's.
    let minedCount: Int64
    let isOnNewNode: Bool
    let isOfDeposit: Bool
    var focus = Focus.everything
    /// If the chain still ends here, nothing else is asked.
    package var unchangedHead: Int64?
    var lookups: [Lookup] = []
    /// The lowest nonce that did not fit into ``lookups``.
    var lowestLeftOut: Slot?
    /// The blocks with transactions that are not final, in their order, and the hashes in their receipts.
    var blocks: [Int64] = []
    var expectedHashes: [Int64: [UInt8]] = [:]
}

/// The chain as a node told it at the start of a survey.
package struct ChainView: Sendable {
    package let head: Int64
    /// Of the address's mined transactions.
    let count: Int64
    /// nil if the node could not tell this time.
    var lastFinalBlock: Int64?
    var isFinalizedByNode = false
    /// Both are read only if the chain may be another one.
    var genesis: [UInt8]?
    var pendingCount: Int64?
}

/// What a node says about the open nonces.
package struct EVMSurvey: Sendable {
    /// nil if the chain is unchanged, or the node has failed at once.
    package var view: ChainView?
    /// The canonical hashes of some blocks, read after ``ChainView/lastFinalBlock``.
    var blockHashes: [Int64: [UInt8]] = [:]
    /// By the blocks' hashes.
    var blockTimes: [[UInt8]: Moment] = [:]
    /// For the nonces that the chain counts.
    package var lookups: [(lookup: EVMSurveyRequest.Lookup, receipt: Receipt?)] = []
    /// The nonces of token payments without events whose blocks the node hasn't shown in full, and why. Unlike a
    /// ``failure``, that doesn't stop the account's other transactions from being resent.
    var unjudged: [Slot: SignerError] = [:]
    var isPartial = false
    /// What was found before it stays valid.
    package var failure: SignerError?

    package init(
        view: ChainView? = nil, blockHashes: [Int64: [UInt8]] = [:], blockTimes: [[UInt8]: Moment] = [:],
        lookups: [(lookup: EVMSurveyRequest.Lookup, receipt: Receipt?)] = [], isPartial: Bool = false,
        failure: SignerError? = nil
    ) {
        self.view = view
        self.blockHashes = blockHashes
        self.blockTimes = blockTimes
        self.lookups = lookups
        self.isPartial = isPartial
        self.failure = failure
    }

    /// Whether another node may have what this one lacks.
    package var needsAnotherNode: Bool {
        failure != nil || !unjudged.isEmpty || lookups.contains { $0.receipt == nil }
    }

    /// The receipt with its block's time, if this survey has read that.
    func dated(_ receipt: Receipt) -> Receipt {
        var receipt = receipt
        if let time = blockTimes[receipt.blockHash] { receipt.details.blockTime = time }
        return receipt
    }

    mutating func record(_ header: BlockHeader?, at number: Int64) {
        blockHashes[number] = header?.hash
        if let hash = header?.hash { blockTimes[hash] = header?.time }
    }
}

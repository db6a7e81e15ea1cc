// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import TextFormats

/// The calls of a Tron node that payments need. Behind a load balancer, each call can reach another node.
protocol TronCalls: ViewedNode {
    func newestBlock(solid: Bool) async throws(SignerError) -> TronBlock
    /// nil if the node doesn't have it, or it isn't solidified there.
    func solidBlock(_ number: Int64, withTransactions: Bool) async throws(SignerError) -> TronBlock?
    func account(_ address: [UInt8]) async throws(SignerError) -> TronAccount?
    func resources(of address: [UInt8]) async throws(SignerError) -> TronResources
    func prices() async throws(SignerError) -> TronPrices
    func call(_ contract: [UInt8], data: [UInt8], from sender: [UInt8]) async throws(SignerError) -> TronCallResult
    /// nil proves nothing: a node whose history is switched off has no receipts at all.
    func receipt(of id: TransactionID, solid: Bool) async throws(SignerError) -> TronReceipt?
    /// nil if the node can't list them. A missing receipt proves nothing.
    func receipts(inBlock number: Int64, solid: Bool) async throws(SignerError) -> [TransactionID: TronReceipt]?
    /// Whether it's a lite node that refuses to look up transactions.
    func isHistoryClosed() async throws(SignerError) -> Bool
}

/// A block, or only its header.
struct TronBlock: Sendable {
    let id: [UInt8]
    let number: Int64
    let time: Int64
    /// Whether each transaction has succeeded.
    var transactions: [TransactionID: Bool] = [:]
}

/// An account that exists.
struct TronAccount: Sendable {
    /// In sun.
    let balance: Int64
    let isContract: Bool
    /// False if its owner permission needs another key than the one of its address.
    var obeysOwnKey = true
}

/// What an account can still use without burning TRX.
struct TronResources: Sendable {
    var energy: Int64 = 0
    var stakedBandwidth: Int64 = 0
    var freeBandwidth: Int64 = 0
}

/// In sun.
struct TronPrices: Sendable {
    let energy: Int64
    let bandwidth: Int64
    /// For paying TRX to an account that doesn't exist.
    let activation: Int64
}

/// What a call of a contract would do.
struct TronCallResult: Sendable {
    var output: [UInt8] = []
    var energy: Int64 = 0
    var failure: String?

    /// nil unless the call returns one word.
    var number: Amount? { failure == nil && output.count == 32 ? Amount(bytes: output) : nil }
}

/// A receipt as the node gives it.
struct TronReceipt: Sendable {
    /// A TRC-20 `Transfer` event.
    struct TransferEvent: Sendable {
        let token: [UInt8]
        let sender: [UInt8]
        let recipient: [UInt8]
        let amount: Amount
    }

    let block: Int64
    let succeeded: Bool
    var transfers: [TransferEvent] = []
    var details = ReceiptDetails()
}

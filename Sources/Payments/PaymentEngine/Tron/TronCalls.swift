// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Intent
package import SignerAPI
import TextFormats

/// The calls of a Tron node that payments need. Behind a load balancer, each call can reach another node.
package protocol TronCalls: ChainCalls {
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
package struct TronBlock: Sendable {
    let id: [UInt8]
    package let number: Int64
    package let time: Int64
    /// Whether each transaction has succeeded.
    package var transactions: [TransactionID: Bool] = [:]

    package init(id: [UInt8], number: Int64, time: Int64, transactions: [TransactionID: Bool] = [:]) {
        self.id = id
        self.number = number
        self.time = time
        self.transactions = transactions
    }
}

/// An account that exists.
package struct TronAccount: Sendable {
    /// In sun.
    package let balance: Int64
    let isContract: Bool
    /// False if its owner permission needs another key than the one of its address.
    package var obeysOwnKey = true
    /// The ``TronPermission/outsiders`` of all its permissions.
    package var outsiders: [[UInt8]] = []

    package init(balance: Int64, isContract: Bool, obeysOwnKey: Bool = true) {
        self.balance = balance
        self.isContract = isContract
        self.obeysOwnKey = obeysOwnKey
    }
}

/// What an account can still use without burning TRX.
package struct TronResources: Sendable {
    var energy: Int64 = 0
    var stakedBandwidth: Int64 = 0
    var freeBandwidth: Int64 = 0

    package init(energy: Int64 = 0, stakedBandwidth: Int64 = 0, freeBandwidth: Int64 = 0) {
        self.energy = energy
        self.stakedBandwidth = stakedBandwidth
        self.freeBandwidth = freeBandwidth
    }
}

/// In sun.
package struct TronPrices: Sendable {
    package let energy: Int64
    let bandwidth: Int64
    /// For paying TRX to an account that doesn't exist.
    let activation: Int64

    package init(energy: Int64, bandwidth: Int64, activation: Int64) {
        self.energy = energy
        self.bandwidth = bandwidth
        self.activation = activation
    }
}

/// What a call of a contract would do.
package struct TronCallResult: Sendable {
    var output: [UInt8] = []
    package var energy: Int64 = 0
    package var failure: String?

    package init(output: [UInt8] = [], energy: Int64 = 0, failure: String? = nil) {
        self.output = output
        self.energy = energy
        self.failure = failure
    }

    /// nil unless the call returns one word.
    package var number: Amount? { failure == nil && output.count == 32 ? Amount(bytes: output) : nil }
}

/// A receipt as the node gives it.
package struct TronReceipt: Sendable {
    /// A TRC-20 `Transfer` event.
    package struct TransferEvent: Sendable {
        package let token: [UInt8]
        package let sender: [UInt8]
        let recipient: [UInt8]
        let amount: Amount

        package init(token: [UInt8], sender: [UInt8], recipient: [UInt8], amount: Amount) {
            self.token = token
            self.sender = sender
            self.recipient = recipient
            self.amount = amount
        }
    }

    let block: Int64
    let succeeded: Bool
    package var transfers: [TransferEvent] = []
    var details = ReceiptDetails()

    package init(
        block: Int64, succeeded: Bool, transfers: [TransferEvent] = [], details: ReceiptDetails = ReceiptDetails()
    ) {
        self.block = block
        self.succeeded = succeeded
        self.transfers = transfers
        self.details = details
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Chains
package import Intent
package import SignerAPI
package import TextFormats

/// The calls of an Ethereum node that payments need. Behind a load balancer, each call can reach another node.
package protocol EVMNode: ChainCalls {
    func head() async throws(SignerError) -> Int64
    /// nil if the node says that it doesn't have that block, or doesn't know that tag.
    func header(of block: BlockTag) async throws(SignerError) -> BlockHeader?
    func count(of address: EthereumAddress, at block: BlockTag) async throws(SignerError) -> Int64
    func balance(of address: EthereumAddress, at block: BlockTag) async throws(SignerError) -> Amount
    /// nil if the contract tells no balance.
    func balance(
        of address: EthereumAddress, in token: EthereumAddress, at block: BlockTag
    ) async throws(SignerError) -> Amount?
    func hasCode(_ address: EthereumAddress, at block: BlockTag) async throws(SignerError) -> Bool
    func gasPrice() async throws(SignerError) -> Amount
    func suggestedTip(over baseFee: Amount) async throws(SignerError) -> Amount
    func blobBaseFee() async throws(SignerError) -> Amount
    func estimateGas(
        of transaction: EthereumTransaction, from sender: EthereumAddress
    ) async throws(SignerError) -> Amount
    /// 20 random bytes, so that no one can fund the address to lower an estimate.
    func unusedAddress() -> [UInt8]
    /// nil if the node doesn't know the transaction as mined, which proves nothing.
    func receipt(of id: TransactionID) async throws(SignerError) -> NodeReceipt?
    /// Empty if the node can't list the receipts of a block.
    func receipts(inBlock number: Int64, among ids: Set<TransactionID>) async -> [NodeReceipt]
    /// Those that the address has sent in a block; nil if the node doesn't have the block.
    func tokenTransfers(
        from sender: EthereumAddress, inBlock number: Int64
    ) async throws(SignerError) -> [TransactionID: TokenTransfer]?
    /// Whether the node has the transaction, in its pool or in a block.
    func has(_ id: TransactionID) async throws(SignerError) -> Bool
    func send(_ signed: SignedBytes) async throws(SignerError)
}

/// The block about which a node is asked.
package enum BlockTag: Equatable, Sendable {
    case latest
    /// With the node's pool.
    case pending
    case finalized
    case number(Int64)
}

/// The fields of a block that the signer uses.
package struct BlockHeader: Sendable {
    package let number: Int64
    /// nil if the node doesn't tell it.
    let hash: [UInt8]?
    /// nil on a chain without EIP-1559.
    let baseFee: Amount?
    package var time: Moment?

    package init(number: Int64, hash: [UInt8]?, baseFee: Amount?, time: Moment? = nil) {
        self.number = number
        self.hash = hash
        self.baseFee = baseFee
        self.time = time
    }
}

/// A receipt as the node gives it.
package struct NodeReceipt: Sendable {
    /// An ERC-20 `Transfer` event.
    package struct TransferEvent: Sendable {
        let sender: EthereumAddress
        let transfer: TokenTransfer

        package init(sender: EthereumAddress, transfer: TokenTransfer) {
            self.sender = sender
            self.transfer = transfer
        }
    }

    let id: TransactionID
    let block: Int64
    let blockHash: [UInt8]
    let succeeded: Bool
    var transfers: [TransferEvent] = []
    /// In wei; nil if the node doesn't report it.
    var fee: Amount?

    package init(
        id: TransactionID, block: Int64, blockHash: [UInt8], succeeded: Bool, transfers: [TransferEvent] = [],
        fee: Amount? = nil
    ) {
        self.id = id
        self.block = block
        self.blockHash = blockHash
        self.succeeded = succeeded
        self.transfers = transfers
        self.fee = fee
    }
}

// MARK: - Broadcasting

extension EVMNode {
    /// Sends the bytes. The mode decides whether to ask first, or afterwards, if the node has them.
    package func broadcast(_ signed: SignedBytes, mode: Broadcast<EVMFamily>.Mode) async -> BroadcastReply {
        var wasMissing = false
        if mode == .detectingDrop || mode == .onlyIfDropped {
            // A node that can't tell, as while it builds its index, has not been found to drop it.
            wasMissing = (try? await has(signed.id)) == false
            if mode == .onlyIfDropped, !wasMissing { return BroadcastReply(nodeHasIt: true) }
        }
        var reply = BroadcastReply(error: await failure(sending: signed))
        let rejection = reply.error?.nodeRejection
        if mode == .first, reply.error != nil, rejection != .alreadyKnown {
            reply.nodeHasIt = (try? await has(signed.id)) == true
        }
        // A node that hides its pool never shows a transaction, but knows it when it gets it again.
        guard wasMissing, rejection != .alreadyKnown, rejection != .nonceTooLow else { return reply }
        reply.wasDropped = true
        // Some nodes accept the same bytes any number of times, so that acceptance says nothing.
        if reply.error == nil, await failure(sending: signed) == nil {
            reply.wasDropped = (try? await has(signed.id)) == true
        }
        return reply
    }

    private func failure(sending signed: SignedBytes) async -> SignerError? {
        do {
            try await send(signed)
            return nil
        } catch {
            return error
        }
    }
}

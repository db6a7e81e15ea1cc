// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Intent
package import NodeAccess

/// A block that can no longer change.
package struct FinalBlock: Equatable, Sendable {
    /// On Solana, its slot.
    package let number: Int64
    /// Empty on Solana, where no reading builds on an earlier one.
    package let hash: [UInt8]
    /// In milliseconds since 1970.
    package let time: Int64

    package init(number: Int64, hash: [UInt8], time: Int64) {
        self.number = number
        self.hash = hash
        self.time = time
    }
}

/// Why a chain wasn't read.
package enum ReadFailure: Error {
    /// The node has dropped those blocks for good.
    case pruned
    /// The node hasn't reached them yet.
    case lagging
    case failed(ChainReader.Failure)

    /// For people.
    package var sentence: String {
        switch self {
        case .pruned: "The node no longer has those blocks. Use a node that keeps its history."
        case .lagging: "The node hasn't reached that block yet. Wait for it to sync, or use another node."
        case .failed(let failure): failure.sentence
        }
    }
}

/// What a node has said, or why it hasn't.
package typealias ChainReading<Value: Sendable> = Result<Value, ReadFailure>

/// The transfers in the first blocks of a range.
package struct TransferScan: Sendable {
    /// The last block that was read.
    package var through: Int64
    /// Without times, and without transfers of nothing.
    package var transfers: [HoldingTransfer]
    /// The addresses with more transfers in one block than the node returns. Those transfers are missing.
    package var flooded: [Address]

    package init(through: Int64, transfers: [HoldingTransfer], flooded: [Address] = []) {
        self.through = through
        self.transfers = transfers
        self.flooded = flooded
    }
}

/// Reads the token transfers and balances of one chain. Each call does a bounded amount of work.
package protocol TransferSource: Sendable {
    /// False on Solana, where only balances show that something has happened.
    var hasEvents: Bool { get }

    /// The same chain through just one of its nodes. Numbers wrap around.
    func node(_ number: Int) -> any TransferSource

    /// The newest one. It can be older than the last, behind a load balancer or after a change of nodes.
    func finalBlock() async -> ChainReading<FinalBlock>

    /// A block at or before the final one.
    func block(_ number: Int64) async -> ChainReading<FinalBlock>

    /// What the recipients have received and the holders have sent, after one block and at most through another.
    ///
    /// Without ``hasEvents``, it finds nothing.
    func transfers(
        of tokens: [Address], to recipients: AddressFilter, from holders: AddressFilter, after first: Int64,
        through last: Int64
    ) async -> ChainReading<TransferScan>

    /// The balances at a final block, in the order of the holdings. On Solana, they can be from a later final block.
    ///
    /// Each 100 holdings share a few calls, so ask for many at a time.
    func balances(of holdings: [TokenHolding], at block: Int64) async -> [ChainReading<BlockBalance>]

    /// The balance with the blocks that aren't final yet.
    func newestBalance(of holding: TokenHolding) async -> ChainReading<Amount>

    /// The newest page of a holding's transfers after one block, or -1, and through another.
    ///
    /// - Parameter cursor: that of the page before.
    func history(
        of holding: TokenHolding, through last: Int64, after first: Int64, cursor: String?
    ) async -> ChainReading<HistoryPage>

    /// What a final transaction has done to a holding, with its true block and time. Empty if there is no such
    /// transaction, or it has failed.
    ///
    /// - Parameter block: where it's said to be, which tells a missing transaction from a pruned one.
    func transfers(
        of holding: TokenHolding, in transaction: [UInt8], near block: Int64
    ) async -> ChainReading<[HoldingTransfer]>
}

extension TransferSource {
    /// The times of final blocks, in milliseconds. A block that can't be read is left out.
    package func times(of blocks: [Int64]) async -> [Int64: Int64] {
        let found = await Array(Set(blocks)).concurrentMap(width: 4) { try? await self.block($0).get() }
        return Dictionary(found.compactMap { $0 }.map { ($0.number, $0.time) }) { one, _ in one }
    }
}

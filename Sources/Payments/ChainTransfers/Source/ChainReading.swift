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

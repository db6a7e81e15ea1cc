// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// A place on the chain that at most one transaction can take. On EVM chains, it is a nonce. On a chain whose
/// transactions expire instead, each attempt has a slot of its own.
package typealias Slot = Int64

/// The ID of a signed transaction on its chain.
package typealias TransactionID = [UInt8]

/// Where a transaction was mined, and what it did.
package struct Receipt: Equatable, Sendable {
    /// Whether a mined transaction has paid.
    package enum Result: String, Sendable {
        case paid
        case reverted
        /// The token reported no transfer, and the recipient's balance did not rise.
        case movedNothing = "moved_nothing"
        /// The token reported no transfer, but balances do not rule one out.
        case unverified
        case cancellation
    }

    package let transaction: TransactionID
    package let block: Int64
    package let blockHash: [UInt8]
    package var result: Result
    package var details = ReceiptDetails()

    package init(
        transaction: TransactionID, block: Int64, blockHash: [UInt8], result: Result,
        details: ReceiptDetails = ReceiptDetails()
    ) {
        self.transaction = transaction
        self.block = block
        self.blockHash = blockHash
        self.result = result
        self.details = details
    }
}

/// What the chain has done with a slot.
package enum SlotStatus: Equatable, Sendable {
    case open
    /// The slot is used, but the node shows none of the journal's transactions in it. This proves nothing, because
    /// nodes lag and prune.
    case unexplained
    /// A transaction of the journal is mined in it. A reorg can still undo that.
    case mined(Receipt)
    /// The same, in a finalized block.
    case final(Receipt)
    /// Finalized blocks prove that the slot stayed empty until its transactions expired.
    case expired
    /// Its transaction has expired, but the node can't prove that it was never mined.
    case unprovable(reason: String)
    /// The signer no longer follows it, so its outcome stays unknown.
    case abandoned
    /// The audit log shows it, and no node has been asked about it yet.
    case unchecked

    package var receipt: Receipt? {
        switch self {
        case .mined(let receipt), .final(let receipt): receipt
        case .open, .unexplained, .expired, .unprovable, .abandoned, .unchecked: nil
        }
    }

    /// Whether the chain can still change it.
    package var isWatched: Bool {
        switch self {
        case .open, .unexplained, .mined, .unprovable: true
        case .final, .expired, .abandoned, .unchecked: false
        }
    }
}

/// How long an attempt can be mined.
package enum AttemptLifetime: Equatable, Sendable {
    case untilSlotIsUsed
    /// It has its slot to itself, for a short time.
    case expires(requested: Moment)
}

/// One transaction for a payment. It counts from the moment its signature is requested: a refusal proves nothing,
/// because a gateway can keep the signature and broadcast it later.
package struct Attempt<Chain: ChainTypes>: Sendable {
    /// What the signer has of an attempt's signature.
    package enum Signature: Equatable, Sendable {
        /// The signer doesn't have it, but the gateway may.
        case requested
        /// The audit log shows it. The log doesn't have the signed bytes.
        case logged(TransactionID)
        /// The signer broadcasts it. The bytes are dropped once the slot is final.
        case sent(TransactionID, bytes: [UInt8]?)
    }

    package var slot: Slot
    /// nil if it was recovered from the audit log.
    package let transaction: Chain.Transaction?
    /// Whether it pays nothing, and only takes the slot away from the payment.
    package let isCancellation: Bool
    package var signature = Signature.requested
    /// Orders the sent attempts in a slot, across payments. A higher one replaces a lower one in the node's pool.
    package var rank: Int64 = 0
    package var status = SlotStatus.open
    package var lifetime = AttemptLifetime.untilSlotIsUsed

    package init(
        slot: Slot, transaction: Chain.Transaction?, isCancellation: Bool, signature: Signature = .requested,
        rank: Int64 = 0, status: SlotStatus = .open, lifetime: AttemptLifetime = .untilSlotIsUsed
    ) {
        self.slot = slot
        self.transaction = transaction
        self.isCancellation = isCancellation
        self.signature = signature
        self.rank = rank
        self.status = status
        self.lifetime = lifetime
    }

    package var expires: Bool { lifetime != .untilSlotIsUsed }

    package var id: TransactionID? {
        switch signature {
        case .requested: nil
        case .logged(let id), .sent(let id, _): id
        }
    }

    package var isSent: Bool {
        if case .sent = signature { true } else { false }
    }

    /// nil unless this very transaction is mined.
    package var receipt: Receipt? {
        guard let receipt = status.receipt, receipt.transaction == id else { return nil }
        return receipt
    }
}

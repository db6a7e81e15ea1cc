// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
package import Intent
import Networks
import Primitives
package import SignerAPI

/// One address on Solana. A mark is a block height.
package struct SolanaChain: ExpiringChain {
    package typealias Transfer = SolanaTransfer
    package typealias Transaction = SolanaTransaction

    /// What a node says before a transfer is signed.
    package struct Terms: ExpiringTerms {
        let blockhash: SolanaBlockhash
        package let block: Int64
        let lamports: UInt64
        /// In the payer's associated account.
        let tokens: UInt64
        package let isDestinationMissing: Bool
        /// What other transactions with these accounts have paid lately, in millionths of a lamport for each unit.
        package let price: UInt64
        /// Why the node's simulation has failed.
        package let failure: String?

        package var mark: Int64 { blockhash.lastValidHeight - SolanaChain.blockhashLifetime }
    }

    /// In blocks.
    package static let blockhashLifetime: Int64 = 150
    /// With room for a longer life of blockhashes.
    package static let longestLifetime: Int64 = 2 * blockhashLifetime
    /// About 20 seconds of 200 ms slots.
    package static let shortestLifetime: Int64 = 105
    /// Only a cluster that still runs TowerBFT has confirmed blocks that aren't final.
    package static let finalityPause = Duration.seconds(6)

    private static let signatureFee: UInt64 = 5000
    /// An account with fewer lamports, other than none, makes its transaction fail.
    package static let smallestBalance: UInt64 = 890_880
    /// With this price, a token transfer to a new account stays below 0.005 SOL.
    private static let highestPrice: UInt64 = 10_000_000
    private static let lowestPrice: UInt64 = 1000

    let address: [UInt8]
    /// Keeps observers of the chain from guessing ids. It must survive the loss of the journal.
    let salt: [UInt8]

    package init(address: [UInt8], salt: [UInt8]) {
        self.address = address
        self.salt = salt
    }

    package var accountDescription: String { "\(Base58.usual.encode(address)) on Solana" }

    /// An account that all transactions for this id name, and no others. Their signatures are found by it.
    package func reference(for paymentID: String) -> [UInt8] {
        SHA256.digest(Array("renclave/solana-reference/v1\0".utf8) + SHA256.digest(salt) + address + paymentID.utf8)
    }

    /// A blockhash is still accepted in the block after its last valid height.
    package static func expiry(of transaction: SolanaTransaction) -> Int64 { transaction.lastValidHeight + 1 }

    package static func id(ofUnsigned transaction: SolanaTransaction) -> TransactionID? { nil }

    package static func approvedFee(for transaction: SolanaTransaction) -> Amount {
        Amount(fee(for: transaction.transfer, price: highestPrice, withRent: true))
    }

    /// The rent is the highest for the token's program, as the enclave counts it.
    package static func fee(for transfer: SolanaTransfer, price: UInt64, withRent: Bool) -> UInt64 {
        let rent: UInt64 = transfer.token?.program == .token ? 2_039_280 : 2_282_880
        let priority = (price * UInt64(transfer.unitLimit) + 999_999) / 1_000_000
        return signatureFee + priority + (withRent && transfer.createsAccount ? rent : 0)
    }

    /// The first attempt offers at most a tenth of the highest price. Nodes report each block's lowest price, which is
    /// mostly 0, so after an expiry the price rises to a floor that doesn't depend on them.
    package static func price(atMarket market: UInt64, expiredCount: Int) -> UInt64 {
        let first = min(max(market, lowestPrice), highestPrice / 10)
        let floor = [0, highestPrice / 100, highestPrice / 10, highestPrice][min(expiredCount, 3)]
        return min(max(first << (2 * min(expiredCount, 8)), floor), highestPrice)
    }

    /// After an expiry, it offers a higher price first, and then ever lower ones.
    package func transactions(
        for draft: ExpiringDraft<Self>, on terms: Terms
    ) throws(SignerError) -> [SolanaTransaction] {
        let (transfer, first) = (draft.transfer, Self.price(atMarket: terms.price, expiredCount: 0))
        let wanted = Self.price(atMarket: terms.price, expiredCount: draft.expiredCount)
        let prices = sequence(first: wanted) { $0 > first ? max($0 / 2, first) : nil }
        let offers = prices.map { transaction(for: draft, at: $0, terms) }
        if let cheapest = offers.last, let shortage = shortage(for: cheapest, beside: draft.inFlight, terms) {
            throw shortage
        }
        guard let failure = terms.failure else {
            return offers.filter { shortage(for: $0, beside: draft.inFlight, terms) == nil }
        }
        guard transfer.token == nil, terms.isDestinationMissing, transfer.amount < Self.smallestBalance else {
            throw SignerError(expectedToFail: failure)
        }
        let smallest = Amount(Self.smallestBalance).text(decimals: 9)
        throw SignerError(
            RequestError(
                .outOfRange, "amount", "must be at least \(smallest) SOL, because the recipient's account is new"))
    }

    private func transaction(for draft: ExpiringDraft<Self>, at price: UInt64, _ terms: Terms) -> SolanaTransaction {
        let (transfer, blockhash) = (draft.transfer, terms.blockhash)
        return SolanaTransaction(
            transfer: transfer,
            message: transfer.message(
                from: address, reference: reference(for: draft.paymentID), blockhash: blockhash.hash, price: price),
            firstSlot: blockhash.slot, lastValidHeight: blockhash.lastValidHeight,
            fee: Self.fee(for: transfer, price: price, withRent: terms.isDestinationMissing),
            networkFee: Amount(Self.fee(for: transfer, price: price, withRent: false)))
    }

    private func shortage(
        for transaction: SolanaTransaction, beside inFlight: [SolanaTransaction], _ terms: Terms
    ) -> SignerError? {
        let (transfer, payer) = (transaction.transfer, Base58.usual.encode(address))
        if let token = transfer.token {
            let others = inFlight.filter { $0.transfer.token?.mint == token.mint }.map { Amount($0.transfer.amount) }
            let shortage = SignerError.shortage(
                of: payer, has: Amount(terms.tokens), needs: Amount(transfer.amount), inFlight: others.reduce(.zero, +)
            ) { "\($0.text(decimals: Int(token.decimals))) of the token \(Base58.usual.encode(token.mint))" }
            if let shortage { return shortage }
        }
        func lamports(_ each: SolanaTransaction) -> Amount {
            Amount(each.fee) + Amount(each.transfer.token == nil ? each.transfer.amount : 0)
        }
        return .shortage(
            of: payer, has: Amount(terms.lamports), needs: lamports(transaction) + Amount(Self.smallestBalance),
            inFlight: inFlight.map(lamports).reduce(.zero, +)
        ) { "\($0.text(decimals: 9)) SOL" }
    }
}

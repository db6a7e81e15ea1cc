// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import Intent
package import SignerAPI

/// One address on Tron. A mark is a block's time, in milliseconds.
package struct TronChain: ExpiringChain {
    package typealias Transfer = TronTransfer
    package typealias Transaction = TronTransaction

    /// What a node says before a transfer is signed.
    package struct Terms: ExpiringTerms {
        package let solid: TronBlock
        package let head: TronBlock
        /// nil if the account has never received TRX.
        let payer: TronAccount?
        package let recipient: TronAccount?
        let resources: TronResources
        package let prices: TronPrices
        /// nil for TRX.
        package var token: TokenTerms?
        /// The newest block when the payer's balances were read, if that was earlier.
        var balancesBlock: Int64?

        package var mark: Int64 { head.time }
        package var block: Int64 { balancesBlock ?? head.number }
    }

    /// What a node says about a token transfer.
    package struct TokenTerms: Sendable {
        let balance: Amount
        let isForNewHolder: Bool
        package let trial: TronCallResult
    }

    /// From the newest block. A proof of absence reads every block of this time.
    package static let lifetime: Int64 = 120_000
    package static let shortestLifetime: Int64 = 60_000
    package static let longestLifetime: Int64 = 300_000
    /// A transaction that is built on a block of this age still has the shortest lifetime.
    package static let oldestView = Duration.milliseconds(lifetime - shortestLifetime)
    package static let finalityPause = Duration.seconds(36)

    /// What the enclave counts beside `fee_limit`, in sun: the bandwidth, and a new account.
    private static let mostOtherFees: UInt64 = 2_000_000

    let address: Address

    package init(address: Address) {
        self.address = address
    }

    package var accountDescription: String { "\(address) on Tron" }

    package static func expiry(of transaction: TronTransaction) -> Int64 { transaction.expiration }

    package static func id(ofUnsigned transaction: TronTransaction) -> TransactionID? { transaction.id }

    /// A token's energy can rise while a payment waits.
    package static func approvedFee(for transaction: TronTransaction) -> Amount {
        Amount(transaction.feeLimit).times(2, plus: mostOtherFees)
    }

    /// A transfer takes twice the energy if its recipient's balance drops to zero before its block.
    package static func feeLimit(on terms: Terms) -> UInt64 {
        guard let token = terms.token else { return 0 }
        let energy = token.isForNewHolder ? token.trial.energy : 2 * token.trial.energy
        return UInt64((energy + energy / 5) * terms.prices.energy)
    }

    package func transactions(for draft: ExpiringDraft<Self>, on terms: Terms) throws(SignerError) -> [TronTransaction]
    {
        let (transfer, expiration) = (draft.transfer, terms.head.time + Self.lifetime)
        guard expiration - terms.solid.time <= Self.longestLifetime else {
            throw SignerError(
                .nodeUnavailable,
                """
                The node's latest solidified block is several minutes behind its newest block. Try again later, or \
                use another node.
                """)
        }
        if let payer = terms.payer, !payer.obeysOwnKey {
            throw SignerError(
                RequestError(
                    .outOfRange, "from", "is an account that another key controls, so this wallet can't pay from it",
                    hint: "check its owner permission in a block explorer, and don't fund it"))
        }
        let kind: AccountKind = terms.recipient?.isContract == true ? .contract : .wallet
        do { try kind.requirePayable(isInRules: transfer.isNamed) } catch { throw SignerError(error) }
        let feeLimit = Self.feeLimit(on: terms)
        let transaction = TronTransaction(
            transfer: transfer,
            rawData: transfer.rawData(
                from: address.bytes, reference: terms.solid, expiration: expiration, timestamp: draft.slot,
                feeLimit: feeLimit),
            referenceBlock: terms.solid.number, expiration: expiration, feeLimit: feeLimit,
            energy: terms.token?.trial.energy ?? 0, activates: transfer.token == nil && terms.recipient == nil)
        if let shortage = tokenShortage(for: transfer, beside: draft.inFlight, terms) { throw shortage }
        if let failure = terms.token?.trial.failure { throw SignerError(expectedToFail: failure) }
        // The chain would mine a call with too little energy, and burn what it has.
        let needs = Self.sun(for: [transaction], terms)
        let shortage = SignerError.shortage(
            of: address.description, has: Amount(UInt64(terms.payer?.balance ?? 0)), needs: needs,
            inFlight: Self.sun(for: draft.inFlight + [transaction], terms).reduced(by: needs)
        ) { "\($0.text(decimals: 6)) TRX" }
        if let shortage { throw shortage }
        return [transaction]
    }

    private func tokenShortage(
        for transfer: TronTransfer, beside inFlight: [TronTransaction], _ terms: Terms
    ) -> SignerError? {
        guard let token = terms.token else { return nil }
        let others = inFlight.map(\.transfer).filter { $0.token == transfer.token }.map(\.amount)
        return .shortage(
            of: address.description, has: token.balance, needs: transfer.amount, inFlight: others.reduce(.zero, +)
        ) { "\($0) units of the token" }
    }

    /// What the transactions pay and burn, once the account's energy and bandwidth are used up.
    package static func sun(for transactions: [TronTransaction], _ terms: Terms) -> Amount {
        var (resources, sun) = (terms.resources, Amount.zero)
        for transaction in transactions {
            var burned = max(0, transaction.energy - resources.energy) * terms.prices.energy
            resources.energy = max(0, resources.energy - transaction.energy)
            // All of a transaction's bandwidth comes from one source.
            if transaction.activates {
                burned += terms.prices.activation
            } else if resources.stakedBandwidth >= transaction.bandwidth {
                resources.stakedBandwidth -= transaction.bandwidth
            } else if resources.freeBandwidth >= transaction.bandwidth {
                resources.freeBandwidth -= transaction.bandwidth
            } else {
                burned += transaction.bandwidth * terms.prices.bandwidth
            }
            sun =
                sun + Amount(UInt64(burned)) + (transaction.transfer.token == nil ? transaction.transfer.amount : .zero)
        }
        return sun
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import QuotedText
import SignerAPI

// What the books of watched addresses mean for a job. The chain's coin is no deposit, so none of it applies to that.

extension SweepRoute {
    private var sweepLog: SweepLog { chain.context.sweepLog }

    /// Whether this journal has watched the job's token and seed type.
    var isWatched: Bool {
        get async throws {
            guard asset.contract != nil else { return false }
            return try await chain.context.watchedType.name()?.utf8.elementsEqual(seedType.utf8) == true
        }
    }

    /// Only the watcher's journal knows which deposits are credited.
    func requireNoOtherWatcher() async throws {
        if try await isWatched {
            guard order.movesUncredited else { return }
            throw RequestError(
                .notPermitted, field: "uncredited",
                message: "This journal watches these wallets, so it sweeps only credited deposits. Nothing was swept.",
                hint: "have the backend credit them, and omit --uncredited")
        }
        guard asset.contract != nil else { return }
        if order.movesUncredited {
            let wallets = order.deposits.compactMap { WalletSource(seedType: seedType, seedData: $0).origin }
            return await sweepLog.overrideWatchers(of: wallets)
        }
        guard try await sweepLog.showsWatcher(ofType: seedType) else { return }
        throw RequestError(
            .notPermitted, field: "uncredited",
            message: "The audit log shows that a signer watches the wallets of type \(seedType.quoted), and this "
                + "journal doesn't know which of their deposits are credited. Nothing was swept.",
            hint: "sweep through that signer; if it no longer watches, or the backend has booked all that these "
                + "wallets hold, add --uncredited")
    }

    /// With the outcomes of its earlier sweeps; nil unless the address is watched.
    func settledRecord(of deposit: Payer) async throws -> HoldingRecord? {
        guard let holding = try await holding(of: deposit) else { return nil }
        try await sweepLog.requireReading()
        return try await chain.settledRecord(of: holding, from: deposit)
    }

    /// nil unless the address is watched.
    ///
    /// - Parameter move: the one that the sweep continues.
    func cap(of deposit: Payer, for move: ReportedPayment?, balance: Amount) async throws -> SweepCap? {
        guard let holding = try await holding(of: deposit) else { return nil }
        let cap = try await chain.record(of: holding).cap(for: move?.id, balance: balance)
        guard move == nil, let parts else { return cap }
        let part = parts[deposit.address] ?? .zero
        return part < cap.amount ? SweepCap(amount: part, cause: .earlierSweep) : cap
    }

    private func holding(of deposit: Payer) async throws -> TokenHolding? {
        guard let token = asset.contract,
            try await chain.context.watchedType.covers(deposit.wallet.origin, isOwn: !deposit.isDeposit)
        else { return nil }
        return TokenHolding(chain: names.chain, address: deposit.address, token: token)
    }
}

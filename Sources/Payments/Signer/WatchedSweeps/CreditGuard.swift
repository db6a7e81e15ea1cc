// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAccess
import Intent
import PaymentEngine
import PaymentJournal
import SignerAPI

// Why no signer on a journal that has watched moves uncredited money.
//
// 1. Every signature that an engine requests passes ``requireCredit(toSign:by:on:)``, for any caller and at any
//    time. So do a rebuilt transaction and a higher price.
// 2. That permits a watched wallet's token only up to the book's amount, which is zero while any other sweep in the
//    journal or in the ``SweepLog`` has an outcome that the book lacks.
// 3. The request names a position that was taken before the log was read. So the gateway refuses it if another journal
//    has signed for the address since, and the engine's next request passes 1 again.
//
// On any other journal, 1 refuses a token's move once the log shows a watcher, unless a job has overridden that.

extension ChainService {
    func requireCredit(toSign order: SignatureOrder<Family>, by payer: Payer, on chain: ChainName) async throws {
        let isWatched = try await watches(payer, paying: order.id)
        guard isWatched || Self.isMove(order.id) else { return }
        guard let id = order.id else { throw SignerError.watchedWallet }
        let payment: Payment<Family>? = try await context.journal.read {
            (try $0.entry(withID: PaymentID(id)) as JournalEntry<Family>?)?.payment
        }
        if payment?.attempts.last?.isCancellation == true { return }
        guard let transfer = payment?.transfer else {
            if isWatched { throw SignerError.watchedWallet }
            return
        }
        try await requireCredit(for: transfer, withID: id, from: payer, on: chain)
    }

    /// A quote asks first, so that most refusals come before there is an attempt.
    func requireCredit(
        for transfer: Family.Transfer, withID id: String?, from payer: Payer, on chain: ChainName
    ) async throws {
        let (token, amount) = Self.money(of: transfer)
        let movesOnlyCoins = token == nil && Family.isPlainTransfer(transfer)
        guard !movesOnlyCoins else { return }
        guard try await watches(payer, paying: id) else {
            return try await requireNoOtherWatcher(of: payer, paying: id)
        }
        guard let token, Self.isMove(id) else { throw SignerError.watchedWallet }
        try await context.sweepLog.requireReading()
        let holding = TokenHolding(chain: chain, address: payer.address, token: chain.address(token))
        let cap = try await record(of: holding).cap(for: id)
        guard amount > cap.amount else { return }
        throw SignerError(.failed, .notPermitted, "This sweep could move uncredited money. \(cap.cause.sentence)")
    }

    private func requireNoOtherWatcher(of payer: Payer, paying id: String?) async throws {
        guard Self.isMove(id), let wallet = payer.wallet.origin, try await context.sweepLog.forbidsMove(from: wallet)
        else { return }
        throw SignerError(
            .failed, .notPermitted,
            "The audit log now shows that a signer watches this wallet, and this journal doesn't know which of its "
                + "deposits are credited. Sweep through that signer, or repeat the sweep with --uncredited.")
    }

    private static func isMove(_ id: String?) -> Bool { id.flatMap { SweepID($0) }?.topUp == 0 }

    private func watches(_ payer: Payer, paying id: String?) async throws -> Bool {
        try await context.watchedType.covers(payer.wallet.origin, isOwn: !payer.isDeposit, isFresh: Self.isMove(id))
    }
}

extension SignerError {
    static let watchedWallet = SignerError(
        .failed, .notPermitted,
        "This signer's journal watches that wallet for deposits, so only a sweep may move its tokens.",
        hint: "to move money that the backend hasn't credited, see docs/guides/sweeps.md")
}

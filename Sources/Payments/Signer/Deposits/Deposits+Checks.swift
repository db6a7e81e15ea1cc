// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import DepositBook
import Intent
import PaymentJournal
import QuotedText
import SignerAPI
import TextFormats
import Timing

// The calls of an operator about one wallet.

extension Deposits {
    /// The rounds continue a longer history.
    private static let mostTurns = 8

    func check(_ wallet: WalletToCheck) async throws -> CheckedWallet {
        let watch = try await wallets.watch()
        var named: [String?] = wallet.chain.map { [$0] } ?? parts.compactMap(\.chain.watchedName).map(\.id)
        if named.isEmpty { named = [nil] }
        var checked = CheckedWallet()
        for text in named {
            let (part, rules) = try await part(named: text)
            let address = try await watchedAddress(of: wallet.data, on: rules.chain, in: watch)
            for token in rules.tokens {
                checked.holdings.append(try await check(token, at: address, of: part, under: rules, in: watch))
            }
        }
        return checked
    }

    func accept(_ request: RemainderToAccept) async throws -> CheckedWallet {
        let watch = try await wallets.watch()
        let (part, rules) = try await part(named: request.chain)
        guard let token = rules.tokens.first(where: { $0.asset.symbol == request.symbol }) else {
            throw SignerError(.notWatched, "The signer doesn't watch \(request.symbol.quoted) on \(rules.chain).")
        }
        let address = try await watchedAddress(of: request.data, on: rules.chain, in: watch)
        let (holding, now) = (TokenHolding(chain: rules.chain, address: address, token: token.contract), clock.now)
        try await journal.write(in: watch.term) { records in
            try records.changeStatus(of: holding) { book in
                let remainder = book.status.trouble?.remainder(of: token.asset)
                guard remainder == request.remainder, book.acceptRemainder(now: now.milliseconds) else {
                    throw SignerError(
                        .depositConflict,
                        "This is not the unexplained remainder of that balance. Nothing was accepted.",
                        hint: "run renclave deposits check \(request.data.shellWord)")
                }
            }
        }
        let checked = try await check(token, at: address, of: part, under: rules, in: watch)
        return CheckedWallet { $0.holdings = [checked] }
    }

    private func watchedAddress(
        of data: String, on chain: ChainName, in watch: WatchedWallets.Watch
    ) async throws -> Address {
        let number = CustomerNumber.of(seedData: data)
        let isNumbered = number.map { $0 <= watch.highest } ?? false
        let stored = try await journal.read { try $0.wallets(on: chain.network, withData: [Array(data.utf8)]) }
        guard isNumbered || !stored.isEmpty else {
            let hint =
                number == nil
                ? "write a customer's number from 1 to \(CustomerNumber.all.upperBound) without leading zeros, or "
                    + "add the wallet to --deposits-file"
                : "its highest number is \(watch.highest), until the backend sends a higher one"
            throw SignerError(.notWatched, "The signer doesn't watch this wallet.", hint: hint)
        }
        return try await wallets.address(of: data, on: chain, in: watch)
    }

    private func check(
        _ token: WatchedToken, at address: Address, of part: Part, under rules: DepositRules,
        in watch: WatchedWallets.Watch
    ) async throws -> CheckedHolding {
        let holding = TokenHolding(chain: rules.chain, address: address, token: token.contract)
        var failure: String?
        do {
            guard !part.chain.facts.hasChangedBlock else {
                throw SignerError(.nodeRefused, "A final block has changed, so the chain isn't read.")
            }
            let round = try await part.chain.beginRound(under: rules, in: watch)
            var failures = try await part.checks.compare([holding], depth: .full, in: round)
            for _ in 0..<Self.mostTurns where failures.isEmpty {
                failures = await part.checks.continueWalks(of: holding, in: round)
            }
            failure = failures.first?.error.sentence
        } catch {
            failure = SignerError(error).sentence
        }
        var record = try await part.chain.paying.record(of: holding)
        record.terms = token.terms
        return CheckedHolding(record, of: token.asset, failure: failure)
    }
}

extension HoldingStatus.Trouble {
    /// In whole units, and negative if money is missing; nil until an explanation has failed.
    fileprivate func remainder(of asset: Currency) -> String? {
        cause == .reading ? nil : (isShortfall ? "-" : "") + difference.text(decimals: asset.decimals)
    }
}

extension CheckedHolding {
    fileprivate init(_ record: HoldingRecord, of asset: Currency, failure: String?) {
        let (holding, status) = (record.book.holding, record.book.status)
        self.init()
        chainWord = holding.chain.word
        address = holding.address.description
        symbol = asset.symbol
        explanation = failure
        guard failure == nil else { return }
        let compared = status.trouble?.balance ?? status.verified
        let amount = compared?.amount ?? .zero
        block = compared?.block
        balance = amount.text(decimals: asset.decimals)
        sweepable = record.cap().amount.text(decimals: asset.decimals)
        guard let trouble = status.trouble else {
            state = .explained
            books = balance
            return
        }
        guard trouble.cause != .reading else {
            state = .explaining
            explanation = "The signer is still reading this address's history, and continues by itself."
            return
        }
        state = .unexplained
        remainder = trouble.remainder(of: asset)
        let sum = trouble.isShortfall ? amount + trouble.difference : amount.reduced(by: trouble.difference)
        books = sum.text(decimals: asset.decimals)
        explanation =
            trouble.cause == .noHistory
            ? "The node has pruned or refuses the transfers that could explain the balance. Add a --node that has them."
            : "The transfers that the node shows don't add up to the balance. Another --node may have the rest."
    }
}

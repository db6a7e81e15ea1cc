// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import GatewayAPI
import GatewayAccess
import Intent
import Networks
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

// The I/O of stops. `Stops.swift` has the argument.

extension ChainPayments {
    func stop(_ names: [String], as wish: StopWish, of payer: Payer, on chain: ChainName) async throws {
        _ = try await ask(payer, on: chain) { records, _, _ in
            .stop(try names.map { (try records.entry(knownAs: $0) as JournalEntry<Family>).payment }, wish)
        }
    }

    func cancel(unreceived rows: [(id: PaymentID, effect: [UInt8])], of payer: Payer) async throws {
        let chain = try await context.nodes.name()
        let (caller, subject) = (context.caller, AccountName(chain: chain, address: payer.address).payer)
        let (ids, journal) = (rows.map { $0.id }, context.journal)
        func store(as status: StoredStop.Status) async throws {
            try await journal.write { records in
                for row in rows {
                    var review = Review()
                    review.add(stop: StoredStop(.cancelTerms, of: row.effect, status: status))
                    try records.addRecovered(review, of: row.id, under: subject)
                }
            }
        }
        // First, so that it also counts for another process that sends from this journal.
        journal.unusedIDs.remove(ids)
        try await store(as: .wished)
        let stops = rows.map { row in
            PaymentStop(.cancelTerms, of: row.id.text, terms: StoredStop(.cancelTerms, of: row.effect).terms)
        }
        _ = try await ask(payer, on: chain) { records, account, _ in
            .cancelUnreceived(stops, try records.decisions(on: ids, of: account.number, caller: caller, payer: subject))
        }
        try await store(as: .logged)
    }

    func takeDecisions(on ids: [PaymentID], for payer: Payer, in term: Term) async throws {
        _ = try await ask(payer) { [journal = context.journal, caller = context.caller] records, account, _ in
            _ = try journal.requireTerm(term)
            let subject = AccountName(account).payer
            return .takeDecisions(try records.decisions(on: ids, of: account.number, caller: caller, payer: subject))
        }
    }
}

extension ChainContext {
    /// - Returns: the next position; nil if the gateway gives none, or keeps no audit log.
    func log(
        _ stops: [PaymentStop], of payer: Payer, on chain: ChainName, at positions: [String]
    ) async throws -> String? {
        let claim = LogClaim(of: payer, on: chain, positions: positions)
        return try await inTurn(of: payer, under: claim) { () -> (String?, String?) in
            let exchange = try await client.record(
                stops, from: payer.wallet, on: payer.network, chainID: chain.evmID?.description, at: payer.path,
                claim: claim)
            guard exchange.answer.status == 200 else {
                throw SignerError(refused: exchange.answer, by: client.gateway.address)
            }
            var position: String?
            if case .logged(let next) = try exchange.stopOutcome { position = next }
            record(isUnfenced: position == nil)
            return (position, position)
        }
    }
}

extension Payments {
    /// `POST payments/ID/cancel`.
    func cancel(_ name: String) async throws -> PaymentReport {
        let found = try await report(on: name)
        try await withPayer(of: found) { try await $0.cancel(name, of: $1, on: found.account.chain) }
        return try await report(on: name)
    }

    /// Takes one commit and few entries of the audit log for each address.
    ///
    /// - Returns: the payments as they are afterwards, in the same order.
    func stop(_ reports: [PaymentReport], as wish: StopWish) async throws -> [PaymentReport] {
        var failure: (any Error)?
        for (_, group) in Dictionary(grouping: reports, by: { $0.account.number }).sorted(by: { $0.key < $1.key }) {
            do {
                try await withPayer(of: group[0]) { chain, payer in
                    let ids = group.compactMap { $0.payment.id }
                    try await chain.stop(ids, as: wish, of: payer, on: group[0].account.chain)
                }
            } catch {
                // The other addresses must still get their stops.
                failure = failure ?? error
            }
        }
        if let failure { throw failure }
        return try await journal.read { records in
            try reports.map { old in try old.payment.id.map { try records.report(on: $0, caller: caller) } ?? old }
        }
    }

    /// The journal tells the chain, so no node need respond.
    private func withPayer(of report: PaymentReport, _ work: (any PayingChain, Payer) async throws -> Void) async throws
    {
        let account = report.account
        var served = chains.first { $0.owns(account) }
        if served == nil { served = try await chain(named: account.chain) }
        guard let served else {
            throw SignerError(
                .unknownPayment, "That payment is on \(account.chain), but this signer has no node for that chain.",
                hint: "use the signer that serves that chain")
        }
        let payer = try await served.context.payer(of: report)
        try await served.hold(payer)
        defer { served.release(payer) }
        try await work(served, payer)
    }
}

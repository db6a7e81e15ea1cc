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

    func log(wishes stops: [PaymentStop], of payer: Payer) async throws {
        let (caller, ids) = (context.caller, stops.map { PaymentID($0.paymentID) })
        do {
            let chain = try await context.nodes.name()
            let subject = AccountName(chain: chain, address: payer.address).payer
            _ = try await ask(payer, on: chain) { records, account, _ in
                .logWithoutPayment(
                    stops, try records.decisions(on: ids, of: account.number, caller: caller, payer: subject))
            }
            try await context.journal.write { try $0.settle(wishes: stops, of: subject) }
        } catch {
            context.readings.update { $0.mayHaveWishes = true }
            throw error
        }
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

    /// From now on, the later rows of the payment's list need approvals, also in any other journal.
    func holdList(of report: PaymentReport) async throws {
        guard let list = report.payment.summary.list, let id = report.payment.id else { return }
        let (caller, subject) = (self.caller, AccountName(report.account).payer)
        guard try await !journal.read({ try $0.isHeld(list: list, caller: caller) }) else { return }
        let marks: [PaymentStop] = try await journal.write { records in
            try records.hold(list: list, caller: caller)
            let announced = try records.announcedRows(ofList: list, caller: caller).map(\.id)
            let stops = ListMark.stops(holding: list, caller: caller, rows: [id] + announced)
            try records.add(wishes: stops, of: subject)
            return stops
        }
        journal.unusedIDs.removeAll()
        // The payment is accepted either way, and a timer repeats what fails here.
        try? await withPayer(of: report) { try await $0.log(wishes: marks, of: $1) }
    }

    /// Sends the stops without a payment that the audit log doesn't have yet. The engines repeat all others.
    func logWishes() async {
        guard role == .sender, readings.status.mayHaveWishes else { return }
        let known = knownAccounts
        readings.update { $0.mayHaveWishes = known.count < accounts.count }
        for account in known {
            do {
                let subject = account.name.payer
                let stops = try await journal.read { try $0.wishes(of: subject) }
                if !stops.isEmpty { try await account.chain.log(wishes: stops, of: account.payer) }
            } catch {
                readings.update { $0.mayHaveWishes = true }
            }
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

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Intent
import NodeAccess
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

// The calls of a backend.

extension Deposits: DepositService {
    /// An address is worth more than its pending amounts.
    private static let longestWaitForPending = Duration.seconds(5)

    func address(_ selection: AddressSelection) async throws -> ProvenAddress {
        _ = try journal.requireTerm()
        let (part, rules) = try await part(named: selection.chain)
        let address = try await wallets.giveOut(selection.number, on: rules.chain, in: wallets.watch())
        let pending = await withTaskGroup(of: [PendingAmount]?.self) { group in
            group.addTask { try? await Self.pending(at: address, on: part.chain, under: rules) }
            group.addTask {
                try? await clock.pause(for: Self.longestWaitForPending)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        return ProvenAddress {
            $0.number = selection.number
            $0.data = "\(selection.number)"
            $0.chainWord = rules.chain.word
            $0.address = address.description
            $0.pending = pending
        }
    }

    /// It compares with the last round's block, so money stays pending until it can be offered.
    private static func pending(
        at address: Address, on chain: DepositChain, under rules: DepositRules
    ) async throws -> [PendingAmount]? {
        let (facts, source) = (chain.facts, chain.source(on: rules.chain))
        guard !facts.isDown else { return nil }
        let block = if let known = facts.newestFinal { known } else { try await source.finalBlock().get() }
        let holdings = rules.tokens.map { TokenHolding(chain: rules.chain, address: address, token: $0.contract) }
        let finals = await source.balances(of: holdings, at: block.number)
        var found: [PendingAmount] = []
        for (place, asset) in rules.tokens.map(\.asset).enumerated() {
            let final = try finals[place].get().amount
            let amount = try await source.newestBalance(of: holdings[place]).get().reduced(by: final)
            guard amount != .zero else { continue }
            found.append(
                PendingAmount {
                    $0.amount = asset.text(amount)
                    $0.quantity = amount.text(decimals: asset.decimals)
                    $0.symbol = asset.symbol
                })
        }
        return found
    }

    func deposits(_ selection: DepositSelection) async throws -> ListedDeposits {
        let watch = try await wallets.watch()
        if let highest = selection.highest { try await wallets.hear(highest: highest, in: watch) }
        let rows = try await journal.read { try $0.deposits(selection) }
        var page = ListedDeposits()
        if rows.count >= selection.limit { page.next = rows.last?.cursor.text }
        // A restored backend books these lists, and nothing offers their deposits again.
        let isOfCredited = [.credited, .swept].contains(selection.state)
        let isReread = isOfCredited && selection.number == nil && selection.transaction == nil
        // Only its own table tells whether it has booked an older deposit under this ID, or under its scanner's.
        let start = isReread ? wallets.options.since.milliseconds : .min
        let stored = rows.filter { $0.deposit.time >= start }
        let doubtful = rows.filter { $0.deposit.time < start }
        if !doubtful.isEmpty { page.unverified = doubtful.map(\.deposit.id.description) }
        let found = await parts.concurrentMap { part in
            await self.verdicts(on: stored, of: part, isQueue: selection.state == .received, in: watch)
        }
        let verdicts = Dictionary(found.joined()) { first, _ in first }
        for each in stored {
            let id = each.deposit.id
            if case .confirmed(let deposit)? = verdicts[id] {
                // The journal's row of that number can have named another's address.
                if selection.number == nil || deposit.number == selection.number { page.deposits.append(deposit) }
                continue
            }
            if case .postponed? = verdicts[id], isOfCredited { _ = try verdicts[id]?.required() }
            page.unverified = (page.unverified ?? []) + [id.description]
        }
        page.scans = try await scans(in: watch).map(\.scan)
        return page
    }

    /// - Parameter isQueue: whether the backend's next poll gets those that are left out.
    private func verdicts(
        on stored: [StoredDeposit], of part: Part, isQueue: Bool, in watch: WatchedWallets.Watch
    ) async -> [(DepositID, DepositVerifier.Verdict)] {
        let facts = part.chain.facts
        guard !isQueue || !facts.hasChangedBlock else { return [] }
        let own = stored.filter { $0.holding.chain == part.name && !part.verifier.lacksRelease($0) }
        let verdicts = await part.verifier.verdicts(on: own, asksNode: !isQueue || !facts.isDown, in: watch)
        return Array(zip(own.map(\.deposit.id), verdicts))
    }

    func deposit(_ id: String) async throws -> ReportedDeposit {
        let (stored, part, watch) = try await find(id)
        var deposit = try await part.verifier.verdicts(on: [stored], asksNode: true, in: watch)[0].required()
        if part.verifier.lacksRelease(stored) { deposit.state = .held }
        return deposit
    }

    func credit(_ id: String) async throws -> ReportedDeposit { try await decide(.credit, on: id) }
    func hold(_ id: String) async throws -> ReportedDeposit { try await decide(.hold, on: id) }
    func release(_ id: String) async throws -> ReportedDeposit { try await decide(.release, on: id) }

    private func decide(_ request: BookedDeposit.Request, on id: String) async throws -> ReportedDeposit {
        let (stored, part, watch) = try await find(id)
        var deposit = try await part.verifier.describe(stored, in: watch)
        if request == .release { part.verifier.noteRelease(of: stored.deposit) }
        let now = clock.now
        deposit.setState(
            of: try await journal.write(in: watch.term) { try $0.decide(request, on: id, at: now) }.deposit)
        if request == .hold { await part.sweeps.noteHold(of: stored.deposit.id, in: watch.term) }
        return deposit
    }

    private func find(_ id: String) async throws -> (StoredDeposit, Part, WatchedWallets.Watch) {
        let watch = try await wallets.watch()
        let stored = try await journal.read { try $0.deposit(named: id) }
        guard let part = parts.first(where: { $0.name == stored.holding.chain }) else {
            throw SignerError(
                .notWatched, "This deposit is on \(stored.holding.chain), for which the signer has no node.",
                hint: "add --node \(stored.holding.chain.word)=URL to the signer")
        }
        return (stored, part, watch)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import PaymentEngine
import PaymentJournal
import Primitives
import SignerAPI
import TextFormats
import Timing

/// The payments of all of the signer's chains. They share one journal, so an id names one payment among them all.
struct Payments: Sendable {
    private static let paymentsKeptInMemory: Int64 = 10_000

    /// In the order of the command line.
    let chains: [any PayingChain]
    let journal: Journal
    let readings: LogReadings
    let monitor: PaymentMonitor
    /// The name under which the signer calls the enclave; empty without a caller.
    let caller: String
    let clock: any SignerClock

    /// Each address on each chain.
    var accounts: [(chain: any PayingChain, payer: Payer)] {
        chains.flatMap { chain in chain.context.payers.map { (chain, $0) } }
    }

    /// The journal's rows of those addresses.
    func rows(in records: Records) throws -> [AccountRow] {
        try records.accounts(at: accounts.map(\.payer.address)).filter { row in chains.contains { $0.owns(row) } }
    }

    /// The same after a restart, and for a standby that takes over.
    var signerName: String {
        let lines = accounts.map { chain, payer in "\(chain.context.nodes.expectedChain?.word ?? "") \(payer.address)" }
        return Hex.encode(Array(SHA256.digest(Array(lines.sorted().joined(separator: "\n").utf8)).prefix(6)))
    }

    /// The chain with this name; nil if the signer has no node for it.
    func chain(named name: ChainName) async throws(SignerError) -> (any PayingChain)? {
        for chain in chains where chain.context.nodes.network == name.network {
            if try await chain.context.nodes.name() == name { return chain }
        }
        return nil
    }

    /// The chain in a request's field `chain`.
    func requireChain(named text: String) async throws -> any PayingChain {
        if let name = ChainName(text), let named = try await chain(named: name) { return named }
        let served = chains.map { $0.context.nodes.expectedChain?.word ?? "an EVM chain" }.joined(separator: ", ")
        throw RequestError(
            .outOfRange, field: "chain", message: "The signer has no node for that chain.",
            hint: "it has nodes for \(served)")
    }

    // MARK: Reports

    /// - Parameter name: an id, or the ID of a transaction.
    func report(on name: String) async throws -> PaymentReport {
        await withConfirmations(try await journal.read { try $0.report(on: name, caller: caller) })
    }

    func report(withID id: PaymentID) async throws -> PaymentReport? {
        try await journal.read { try $0.report(withID: id, caller: caller) }
    }

    /// No one watches a final payment, so the journal's last block can be old.
    func withConfirmations(_ report: PaymentReport) async -> PaymentReport {
        guard report.receipt != nil, report.payment.isFinal,
            let head = try? await chain(named: report.account.chain)?.head()
        else { return report }
        var report = report
        report.head = max(report.head, head)
        return report
    }

    // MARK: In the background

    /// Runs the engines until its task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for chain in chains { group.addTask { await chain.run() } }
        }
    }

    /// Each chain has its own where it calls a node, so a node that hangs holds up no other chain.
    var timers: [SignerTimer] {
        var timers = [
            TimerName.engines.timer { for chain in chains { chain.tick() } },
            TimerName.journal.timer { await journal.recheck() },
            TimerName.stops.timer { await logWishes() },
        ]
        if !journal.isDurable { timers.append(TimerName.oldPayments.timer { await forgetOldPayments() }) }
        for chain in chains {
            let takeover = Takeover(of: chain)
            timers.append(TimerName.takeover.timer { await takeover.tryIfDue() })
            timers.append(TimerName.shortPayers.timer { await chain.recheckShortPayers() })
        }
        return timers
    }

    private func forgetOldPayments() async {
        try? await journal.write { try $0.forgetEnded(keeping: Self.paymentsKeptInMemory) }
    }
}

extension ChainContext {
    func payer(_ address: Address) throws(SignerError) -> Payer {
        guard let payer = payers.first(where: { $0.address == address }) else { throw .noKey(for: address.description) }
        return payer
    }
}

extension SignerError {
    static func noKey(for address: String) -> SignerError {
        SignerError(
            .unknownAccount, "The signer has no key for \(address).",
            hint: "the signer logs its addresses at startup, and eth_accounts lists those on EVM chains; start it "
                + "with --count to use more addresses from each wallet")
    }
}

extension PaymentReport {
    /// nil if an order with this effect repeats the payment.
    func conflict(withEffect effect: [UInt8], from payer: Payer, on chain: ChainName) -> SignerError? {
        isFrom(payer, on: chain) && payment.effect == effect ? nil : conflict
    }

    func isFrom(_ payer: Payer, on chain: ChainName) -> Bool {
        account.chain == chain && account.sender == payer.address
    }

    fileprivate var conflict: SignerError { .conflict(with: payment, of: "\(account.sender) on \(account.chain)") }
}

extension Records {
    func report(withID id: PaymentID, caller: String?) throws -> PaymentReport? {
        try entry(withID: id).map { try report(on: $0, caller: caller) }
    }

    /// The error for an id that the journal has.
    func conflict(with id: PaymentID) throws -> SignerError {
        try report(withID: id, caller: nil)?.conflict ?? .tooLate
    }
}

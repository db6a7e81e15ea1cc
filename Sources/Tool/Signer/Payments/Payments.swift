// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import GatewayAccess
import Intent
import LocalServer
import Session
import TextFormats

/// The payments of all of the signer's addresses. Each address has an ``Engine`` in an ``AccountRunner``, and this
/// type turns the calls of clients into requests for them.
struct Payments: Sendable {
    private static let tickInterval = Duration.milliseconds(250)
    /// The signer before this one may still be stopping. Later, only a payment takes an address, so that an idle signer
    /// never takes one from a signer that restarts.
    private static let timeToTakeOver = Duration.seconds(60)
    /// How long a call waits for a node that has fallen behind for a moment.
    private static let timeToCatchUp = Duration.seconds(1)
    private static let paymentsKeptInMemory: Int64 = 10_000

    let services: PaymentServices
    private let waiter: ApprovalWaiter
    /// How long a call waits for a nonce.
    private let patience: Duration
    private let runners: [EthereumAddress: AccountRunner]

    init(_ services: PaymentServices, waiter: ApprovalWaiter, patience: Duration) {
        self.services = services
        self.waiter = waiter
        self.patience = patience
        let all = services.accounts.all.map { ($0.address, AccountRunner($0, services: services)) }
        runners = Dictionary(all) { first, _ in first }
    }

    var accounts: Accounts { services.accounts }
    var journal: Journal { services.journal }
    var nodes: Nodes { services.nodes }

    // MARK: Paying

    /// `eth_sendTransaction`. While it waits, it holds no nonce.
    ///
    /// - Returns: the transaction's hash.
    func send(_ order: PaymentOrder, for client: SignerRequest.Client) async throws -> [UInt8] {
        let start = ContinuousClock.now
        var lack: SignerError?
        return try await waiter.outcome(for: client) {
            let roundStart = ContinuousClock.now
            while true {
                do throws(SignerError) {
                    let retry = EngineRequest<EVMFamily>.Retry(age: .now - start, awaitsApprovals: lack != nil)
                    if case .transaction(let hash) = try await request(order, retry, for: client) { return hash }
                    throw lack ?? SignerError(.failed, .internal, "The payment has no transaction.")
                } catch {
                    if error.openRequest != nil { lack = error }
                    let limit =
                        error.isOf(.noncePending)
                        ? patience : error.isOf(.needsConfirmation) && error.isTemporary ? Self.timeToCatchUp : .zero
                    guard .now < roundStart + limit, await waiter.pause(until: .now + Self.tickInterval, for: client)
                    else { throw error }
                }
            }
        }
    }

    /// `POST payments`. If this returns, the payment is signed, has ended, or continues by itself.
    func submit(_ order: PaymentOrder) async throws -> PaymentReport {
        do throws(SignerError) {
            _ = try await request(order, .init(), for: nil)
        } catch {
            guard error.isOfNode, error.lacksFunds else { throw error }
            // People get the way out. Programs get the node's own error, which their libraries know.
            throw SignerError(
                .insufficientFunds, error.sentence, hint: "fund \(order.account.address), also for the fee")
        }
        guard let id = order.id, let report = try await report(withID: id) else {
            throw SignerError(.failed, .internal, "The journal has lost the payment.")
        }
        return await withConfirmations(report)
    }

    private func request(
        _ given: PaymentOrder, _ retry: EngineRequest<EVMFamily>.Retry, for client: SignerRequest.Client?
    ) async throws(SignerError) -> Reply {
        if given.id != nil { try requireDurableJournal() }
        do {
            return try await ask(given.account, for: client) { records, account, ledger in
                var order = given.order
                guard let id = given.id else {
                    return .pay(order, earlier: try records.finalPayment(repeatedBy: order, account, ledger), retry)
                }
                guard let earlier: JournalEntry<EVMFamily> = try records.entry(withID: id) else {
                    return .pay(order, earlier: nil, retry)
                }
                guard earlier.account == account.number else { throw try records.conflict(with: id) }
                order.id = earlier.payment.id
                return .pay(order, earlier: earlier.payment, retry)
            }
        } catch {
            return try await reply(forOtherSigner: given, after: error)
        }
    }

    /// While another signer sends for an address, this one still answers the repeats of its payments.
    private func reply(forOtherSigner given: PaymentOrder, after error: SignerError) async throws(SignerError) -> Reply
    {
        guard error.isOf(.addressInUse), let id = given.id, let report = try? await report(withID: id) else {
            throw error
        }
        if let conflict = report.conflict(with: given, on: try await nodes.chainID()) { throw conflict }
        if let first = report.payment.firstTransaction { return .transaction(first) }
        guard given.order.continues, report.isSettled || report.payment.continues(as: accounts.caller) else {
            throw error
        }
        return .recorded
    }

    /// `POST payments/ID/cancel`.
    func cancel(_ name: String) async throws -> PaymentReport {
        let (found, chainID) = (try await report(on: name), try await nodes.chainID())
        guard found.account.chainID == chainID.description else {
            throw SignerError(
                .unknownPayment, "That payment is on chain \(found.account.chainID), and this signer on \(chainID).",
                hint: "ask the signer of that chain")
        }
        _ = try await ask(accounts.account(EthereumAddress(found.account.address))) { records, _, _ in
            .cancel((try records.entry(knownAs: name) as JournalEntry<EVMFamily>).payment)
        }
        return try await report(on: name)
    }

    /// Throws what a new id would be refused with.
    func requireNewIDs(from account: Accounts.Account) async throws {
        try requireDurableJournal()
        _ = try await ask(account) { _, _, _ in .check }
    }

    /// - Returns: the discrepancy that has ended.
    func confirm(_ account: Accounts.Account, _ confirmation: Confirmation) async throws -> String? {
        guard case .confirmed(let ended?) = try await ask(account, { _, _, _ in .confirm(confirmation) }) else {
            return nil
        }
        services.monitor.log(confirmation, ending: ended)
        return ended
    }

    /// Claims the account, and sends its engine a request.
    func ask(
        _ account: Accounts.Account, for client: SignerRequest.Client? = nil,
        _ make: @escaping AccountRunner.RequestMaker
    ) async throws(SignerError) -> Reply {
        let chainID = try await nodes.chainID()
        try journal.claim(account.address, on: chainID.description)
        guard let runner = runners[account.address] else {
            throw SignerError(.unknownAccount, "The signer has no such address.")
        }
        return try await runner.ask(on: chainID, for: client, make)
    }

    func requireDurableJournal() throws(SignerError) {
        guard !journal.isDurable else { return }
        throw SignerError(
            .journalRequired, "The signer has no journal on a disk, so it cannot keep the promise of an id.",
            hint: "start it with --state and a folder that it can write")
    }

    // MARK: In the background

    /// Runs until its task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            for runner in runners.values { group.addTask { await runner.run() } }
            group.addTask { await maintain() }
            while !Task.isCancelled {
                for runner in runners.values { runner.tick() }
                try? await Task.sleep(for: Self.tickInterval)
            }
        }
    }

    private func maintain() async {
        var takeOverEnd: ContinuousClock.Instant?
        for round in 0... {
            await journal.recheck()
            if takeOverEnd.map({ .now < $0 }) ?? true, await takeOver(), takeOverEnd == nil {
                takeOverEnd = .now + Self.timeToTakeOver
            }
            for (address, needed) in services.monitor.shortages where round % 4 == 0 {
                if let balance = await services.balance(of: address) {
                    services.monitor.note(balance, of: address, needed: needed)
                }
            }
            if !journal.isDurable, round % 1000 == 0 {
                try? await journal.write { try $0.forgetEnded(keeping: Self.paymentsKeptInMemory) }
            }
            guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
        }
    }

    /// Continues the open payments of this signer's addresses, unless another signer sends for them. While the node is
    /// down, the journal tells which chain it was on, so that these payments are still reported as stuck.
    ///
    /// - Returns: whether it could read the journal, and knew the chain or did not need it.
    private func takeOver() async -> Bool {
        guard
            let busy = try? await journal.read({ records in
                try records.accounts().filter { try records.hasOpenPayments($0.number) }
            })
        else { return false }
        guard !busy.isEmpty else { return true }
        let chainID = try? await nodes.chainID()
        for row in busy where isOwn(row, on: chainID) {
            guard let address = try? EthereumAddress(row.address), let number = Amount(row.chainID, decimals: 0),
                (try? journal.claim(address, on: row.chainID)) != nil
            else { continue }
            runners[address]?.open(on: number)
        }
        return chainID != nil
    }

    /// - Parameter chainID: nil while no node has told it.
    func isOwn(_ row: AccountRow, on chainID: Amount?) -> Bool {
        guard accounts.all.contains(where: { $0.address.bytes == row.address }) else { return false }
        if let chainID { return row.chainID == chainID.description }
        return (try? row.state() as AccountState<NonceLedger>)?.family.nodes.contains(where: nodes.origins.contains)
            == true
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import LocalServer
import NodeAccess
import NodeCache
import PaymentEngine
import PaymentJournal
import SignerAPI
import Synchronization
import TextFormats

/// The payments of one chain, whatever its family.
protocol PayingChain: Sendable {
    var context: ChainContext { get }
    var shortPayers: [Address] { get }

    func resolve(
        _ transfers: [NamedTransfer], from payer: Payer
    ) async throws -> [Result<any ResolvedTransfer, SignerError>]
    /// Where it's safe, this also succeeds while the nodes are down.
    ///
    /// - Parameter later: those to resolve with it. Each has a result, or nil, unless the nodes are down.
    func accept(
        _ transfer: NamedTransfer, from payer: Payer, before later: [NamedTransfer]
    ) async throws -> (transfer: any ResolvedTransfer, later: [(any ResolvedTransfer)?])
    func head() async throws -> Int64
    /// Always asks a node, which gives way to the next one if it shows no new block.
    func probeHead() async throws -> Int64

    /// Throws what a new id would be refused with.
    func check(_ payer: Payer) async throws
    func cancel(_ name: String, of payer: Payer, on chain: ChainName) async throws
    /// Returns after one try to log the stops.
    func stop(_ names: [String], as wish: StopWish, of payer: Payer, on chain: ChainName) async throws
    /// For stops that the journal has without a payment. It throws unless the audit log has them afterwards.
    func log(wishes stops: [PaymentStop], of payer: Payer) async throws
    /// Applies to the payer's payments what the journal has imported about these IDs.
    func takeDecisions(on ids: [PaymentID], for payer: Payer, in term: Term) async throws
    /// Lets a command's signer continue these payments.
    func give(_ ids: Set<String>, to payer: Payer)
    /// Tells who else can move the payer's money; nil if the node shows no one.
    func outsideAccess(to payer: Payer) async throws -> String?
    /// - Parameter isShared: whether the person is told of ``outsideAccess(to:)``.
    /// - Returns: the discrepancy that has ended.
    func confirm(_ payer: Payer, lacking: LackingTransactions?, isShared: Bool) async throws -> String?
    /// Throws if the chain has a transaction that neither the journal nor the audit log explains.
    func compareWithChain(_ payer: Payer) async throws
    /// How many nonces the payer has used in blocks.
    func usedCount(of payer: Payer) async throws -> Int64
    /// Like ``compareWithChain(_:)``, but it waits neither for a node nor for a reading of the log.
    func explain(usedCount: Int64, of payer: Payer) async throws
    /// - Parameter lastOld: until when signatures are left unchecked.
    /// - Returns: the ids that the journal gives to other payments.
    func recover(
        _ signatures: [ImportedSignature], of payer: Payer, oldUntil lastOld: Moment?, in term: Term
    ) async throws -> [String]
    func take(_ report: LogReport, for payer: Payer, in term: Term) async throws
    /// Surveys the chain, and then turns to the next unchecked payments.
    ///
    /// - Returns: whether every outcome is as the node shows it.
    func lookUpMore(for payer: Payer) async throws -> Bool
    /// As the journal has it.
    func record(of holding: TokenHolding) async throws -> HoldingRecord

    /// A deposit address has an engine from now until its ``release(_:)``. The signer's own addresses always have one.
    func hold(_ payer: Payer) async throws
    func release(_ payer: Payer)
    /// Changes with each release of a deposit address.
    var releaseCount: Int { get }

    /// Whether the row is one of this chain's payers.
    func owns(_ row: AccountRow) -> Bool
    func blocksPayments(_ row: AccountRow) throws -> Bool
    /// Continues the row's open payments, unless another signer sends for its address.
    func takeOver(_ row: AccountRow)
    func tick()
    func recheckShortPayers() async
    /// Runs until its task is cancelled.
    func run() async
}

/// Each address has an ``Engine`` in an ``AccountRunner``, and this type turns calls into requests for them.
final class ChainPayments<Service: ChainService>: PayingChain {
    typealias Family = Service.Family

    let service: Service
    private let runners: [Address: AccountRunner<Service>]
    private let deposits: DepositRunners<Service>

    init(_ service: Service) {
        self.service = service
        let all = service.context.payers.map { ($0.address, AccountRunner($0, service: service)) }
        runners = Dictionary(all) { first, _ in first }
        deposits = DepositRunners(service)
    }

    var context: ChainContext { service.context }
    var shortPayers: [Address] { service.shortPayers }

    // MARK: Paying

    func resolve(
        _ transfers: [NamedTransfer], from payer: Payer
    ) async throws -> [Result<any ResolvedTransfer, SignerError>] {
        try await service.resolve(transfers, from: payer).map { $0.map { resolved($0, from: payer) } }
    }

    func accept(
        _ transfer: NamedTransfer, from payer: Payer, before later: [NamedTransfer]
    ) async throws -> (transfer: any ResolvedTransfer, later: [(any ResolvedTransfer)?]) {
        do {
            let results = try await resolve([transfer] + later, from: payer)
            return (try results[0].get(), results.dropFirst().map { try? $0.get() })
        } catch let error as SignerError where error.isOf(.nodeUnavailable) {
            guard let assumed = try await service.assumedTransfer(for: transfer, from: payer) else { throw error }
            return (resolved(assumed, from: payer), [])
        }
    }

    private func resolved(_ transfer: Family.Transfer, from payer: Payer) -> any ResolvedTransfer {
        ChainTransfer(transfer, from: payer, on: self)
    }

    func request(
        _ order: Order<Family>, withID id: PaymentID, from payer: Payer, _ retry: EngineRequest<Family>.Retry,
        for client: SignerRequest.Client?
    ) async throws(SignerError) -> AccountRunner<Service>.Response {
        try context.journal.requireDurable()
        let (caller, lookup) = (context.caller, IDLookup(of: id, inList: order.summary.list, caller: context.caller))
        do {
            let (runner, chain) = try await claim(payer)
            let shortcut: AccountRunner<Service>.Shortcut = (lookup, .pay(order, earlier: nil, retry))
            return try await runner.ask(on: chain, about: id.text, for: client, shortcut: shortcut) {
                records, account, _ in
                var order = order
                try records.prefetch([lookup])
                order.review = try records.completing(
                    order.review, of: id, inList: order.summary.list, caller: caller, payer: AccountName(account).payer)
                if try records.hasPayment(withID: id, outside: account.number) { throw try records.conflict(with: id) }
                guard let earlier: JournalEntry<Family> = try records.entry(withID: id) else {
                    try records.requireUnsigned(id)
                    return .pay(order, earlier: nil, retry)
                }
                // Another transaction with its ID can have been signed since, by `sign` or for another journal.
                if earlier.payment.firstTransaction == nil { try records.requireUnsigned(id) }
                order.id = earlier.payment.id
                return .pay(order, earlier: earlier.payment, retry)
            }
        } catch {
            return (try await reply(to: order, withID: id, from: payer, afterOtherSigner: error), nil)
        }
    }

    /// While another signer sends for an address, this one still answers the repeats of its payments.
    private func reply(
        to order: Order<Family>, withID id: PaymentID, from payer: Payer, afterOtherSigner error: SignerError
    ) async throws(SignerError) -> Reply {
        let caller = context.caller
        guard error.isOf(.addressInUse),
            let report = try? await context.journal.read({ try $0.report(withID: id, caller: caller) })
        else { throw error }
        let chain = try await context.nodes.name()
        if let conflict = report.conflict(withEffect: order.effect, from: payer, on: chain) { throw conflict }
        if let first = report.payment.firstTransaction { return .transaction(first) }
        let isAsOrdered = !order.review.holds || report.payment.review.requiresApprovals
        guard order.continues, report.isSettled || report.payment.continues(as: caller) && isAsOrdered else {
            throw error
        }
        return .recorded
    }

    /// Claims the account, and sends its engine a request.
    ///
    /// - Parameter known: its chain, if the journal has told that.
    func ask(
        _ payer: Payer, on known: ChainName? = nil, for client: SignerRequest.Client? = nil,
        _ make: @escaping AccountRunner<Service>.RequestMaker
    ) async throws(SignerError) -> Reply {
        let (runner, chain) = try await claim(payer, on: known)
        return try await runner.ask(on: chain, for: client, make).reply
    }

    private func claim(
        _ payer: Payer, on known: ChainName? = nil
    ) async throws(SignerError) -> (AccountRunner<Service>, ChainName) {
        // No node need respond yet. Each quote and survey checks that its node is on this chain.
        let chain = if let known { known } else { try await context.nodes.name() }
        guard let runner = runner(of: payer.address) else {
            throw SignerError(.unknownAccount, "The signer has no such address.")
        }
        try context.journal.claim(payer.address, on: chain)
        return (runner, chain)
    }

    private func runner(of address: Address) -> AccountRunner<Service>? {
        runners[address] ?? deposits.runner(of: address)
    }

    func give(_ ids: Set<String>, to payer: Payer) { runner(of: payer.address)?.give(ids) }

    func hold(_ payer: Payer) async throws {
        if payer.isDeposit { try await deposits.hold(payer) }
    }

    func release(_ payer: Payer) {
        if payer.isDeposit { deposits.release(payer) }
    }

    var releaseCount: Int { deposits.releaseCount }

    func check(_ payer: Payer) async throws {
        try context.journal.requireDurable()
        _ = try await ask(payer) { _, _, _ in .check }
        try await service.requireSoleAccess(to: payer, on: context.nodes.name())
    }

    func cancel(_ name: String, of payer: Payer, on chain: ChainName) async throws {
        _ = try await ask(payer, on: chain) { records, _, _ in
            .cancel((try records.entry(knownAs: name) as JournalEntry<Family>).payment)
        }
    }

    // MARK: The node

    func head() async throws -> Int64 {
        try await context.nodes.withFailover { node throws(SignerError) in
            try await node.shared.headForReport { () throws(SignerError) in try await service.head(of: node) }
        }
    }

    func probeHead() async throws -> Int64 {
        try await context.nodes.withFailover { node throws(SignerError) in
            let head = try await service.head(of: node)
            context.nodes.note(head: head, of: node)
            return head
        }
    }

    // MARK: Recovery

    func compareWithChain(_ payer: Payer) async throws { _ = try await ask(payer) { _, _, _ in .compareWithChain } }

    func usedCount(of payer: Payer) async throws -> Int64 { try await service.usedCount(of: payer) }

    func explain(usedCount: Int64, of payer: Payer) async throws {
        _ = try await ask(payer) { _, _, _ in .explain(usedCount: usedCount) }
    }

    func outsideAccess(to payer: Payer) async throws -> String? {
        try await service.outsideAccess(to: payer, on: context.nodes.name())
    }

    func confirm(_ payer: Payer, lacking: LackingTransactions?, isShared: Bool) async throws -> String? {
        let isUntouched = try await service.isUntouched(payer, on: claim(payer).1)
        // Its first payment must still ask, because someone may get access until then.
        if isUntouched, !isShared { return nil }
        let reply = try await ask(payer) { _, _, _ in .confirm(lacking) }
        var ended: String? = isUntouched ? "Others can move its money." : nil
        if case .confirmed(let discrepancy?) = reply { ended = discrepancy }
        if let ended { context.monitor.logConfirmation(lacking: lacking, ending: ended) }
        return ended
    }

    func take(_ report: LogReport, for payer: Payer, in term: Term) async throws {
        _ = try await ask(payer) { [journal = context.journal] _, _, _ in
            _ = try journal.requireTerm(term)
            return .take(report)
        }
    }

    func recover(
        _ imported: [ImportedSignature], of payer: Payer, oldUntil lastOld: Moment?, in term: Term
    ) async throws -> [String] {
        let chain = try await context.nodes.name()
        let signatures = try imported.map { each in
            let terms = try each.transfer.map { try Service.recovered($0, on: chain) }
            var summary = each.summary
            summary.fromWallet = payer.depositWallet
            var signature = LoggedSignature<Family>(
                id: each.id, note: each.note, time: each.time, slot: each.nonce, transaction: each.transaction,
                isCancellation: each.isCancellation, effect: terms?.effect, transfer: terms?.transfer,
                summary: summary)
            signature.isOld = lastOld?.hasReached(each.time) == true
            signature.isOfSignCall = each.isOfSignCall
            return signature
        }
        let conflicts = Conflicts()
        defer { context.doubts.recent.recordImport() }
        _ = try await ask(payer) { [service] records, row, ledger in
            _ = try service.context.journal.requireTerm(term)
            let plan = try records.plan(recovering: signatures, into: row.number, finalCount: ledger.finalCount) {
                service.isID($0, of: $1, by: payer)
            }
            conflicts.ids.withLock { $0 = plan.conflicts }
            return .recover(plan.payments, loggedSlots: Set(signatures.compactMap(\.slot)))
        }
        return conflicts.ids.withLock { $0 }
    }

    func lookUpMore(for payer: Payer) async throws -> Bool {
        guard try await ask(payer, { _, _, _ in .survey }) == .surveyed(isUpToDate: true) else { return false }
        let reply = try await ask(payer) { records, row, _ in
            let next: [Payment<Family>] = try records.uncheckedPayments(of: row.number, limit: 1000)
            return next.isEmpty ? .survey : .lookUp(next)
        }
        return reply == .surveyed(isUpToDate: true)
    }

    func record(of holding: TokenHolding) async throws -> HoldingRecord { try await service.record(of: holding) }

    // MARK: In the background

    /// While no node has told its chain, the journal tells which chain those nodes were on.
    func owns(_ row: AccountRow) -> Bool {
        guard row.chain.network == context.nodes.network, runners[row.sender] != nil else { return false }
        if let chain = context.nodes.expectedChain { return row.chain == chain }
        let ledger = (try? row.state() as AccountState<Family.Stored>)?.family
        return ledger?.nodes.contains(where: context.nodes.origins.contains) == true
    }

    func blocksPayments(_ row: AccountRow) throws -> Bool {
        let ledger = (try row.state() as AccountState<Family.Stored>).family
        return row.isRestored || ledger.blocksPayments(withIDs: context.journal.isDurable)
    }

    func takeOver(_ row: AccountRow) {
        guard (try? context.journal.claim(row.sender, on: row.chain)) != nil else { return }
        runner(of: row.sender)?.open(on: row.chain)
    }

    func tick() {
        for runner in runners.values { runner.tick() }
        deposits.tick()
    }

    func recheckShortPayers() async { await service.recheckShortPayers() }

    func run() async {
        await withDiscardingTaskGroup { group in
            for runner in runners.values {
                group.addTask(executorPreference: nextEventLoopExecutor()) { await runner.run() }
            }
            group.addTask { await self.deposits.run() }
        }
    }
}

/// Carries a result out of the runner's loop.
private final class Conflicts: Sendable {
    let ids = Mutex<[String]>([])
}

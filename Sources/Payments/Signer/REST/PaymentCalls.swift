// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import LogGaps
import NIOHTTP1
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats
import Timing

/// Answers the calls about payments, for clients and for a command in this process.
struct PaymentCalls: PaymentService {
    let payments: Payments
    let terms: PaymentTerms
    let sweeps = SweepJobs()

    /// A list counts as held only once a held payment is accepted, so a hold that no rule can serve holds nothing.
    func pay(_ order: PaymentOrder) async throws -> ReportedPayment {
        payments.monitor.activity.record()
        let report = try await terms.submit(order)
        let payment = report.reported
        if order.terms.requiresApprovals, payment.requiresApprovals, payment.isOpen {
            try await payments.holdList(of: report)
        }
        return payment
    }

    func list(_ selection: PaymentSelection) async throws -> ListedPayments {
        try await payments.journal.read { try $0.list(selection, caller: payments.caller) }
    }

    func show(_ name: String) async throws -> ReportedPayment { try await payments.report(on: name).reported }

    func cancel(_ name: String) async throws -> ReportedPayment { try await payments.cancel(name).reported }

    /// A preview must not call a row new before the audit log is read.
    func check(_ list: ListToCheck) async throws -> CheckedList {
        _ = await payments.readings.firstReport(in: payments.journal.term)
        return try await terms.check(list)
    }

    func announce(_ list: AnnouncedList) async throws -> StoredAnnouncement {
        try await payments.journal.write { try $0.announce(list, caller: payments.caller) }
        terms.upcoming.announce(list)
        return StoredAnnouncement { $0.count = Int64(list.payments.count) }
    }

    /// A row that only the audit log shows as signed must not be reported as cancelled.
    func cancel(_ list: ListToCancel) async throws -> CancelledList {
        _ = await payments.readings.firstReport(in: payments.journal.term)
        return try await ListStops(terms: terms).cancel(list)
    }

    func remove(_ rows: RemovedRows) async throws -> ListedPayments { try await ListStops(terms: terms).remove(rows) }

    func sweep(_ order: SweepOrder) async throws -> SweepProgress { try await sweeps.start(order, terms) }

    func progress(ofSweep id: String, _ selection: SweepSelection) async throws -> SweepProgress {
        try sweeps.progress(of: id, after: selection.skipped, at: payments.clock.instant)
    }

    func recover(_ step: RecoveryStep) async throws -> RecoveryProgress {
        try await Recovery(payments: payments).answer(step)
    }

    func balances() async throws -> BalanceList { BalanceList(try await terms.balances()) }

    /// It reads the audit log first. Other signers may send for some of the addresses.
    func confirm(_ order: ConfirmationOrder) async throws -> ConfirmedAddresses {
        _ = try payments.journal.requireTerm()
        var accounts: [(chain: any PayingChain, payer: Payer, access: OutsideAccess?)] = []
        for (chain, payer) in payments.accounts {
            var access: OutsideAccess?
            if let sentence = try await chain.outsideAccess(to: payer) {
                let canPay = (try? await chain.check(payer)) != nil
                access = OutsideAccess(sentence: sentence, isStopped: !canPay)
            }
            accounts.append((chain, payer, access))
        }
        let shared = accounts.compactMap { $0.access }
        try OutsideAccess.requireConsent(to: shared, in: order.accept ?? "")
        let warnings = shared.filter { !$0.isStopped }.map(\.sentence)
        let ended = try await payments.confirmLog(accepting: GapID.all(in: order.accept ?? ""))
        var confirmed: [ConfirmedAddress] = []
        var inUse: SignerError?
        for (chain, payer, access) in accounts {
            do {
                let doubt = chain.context.nodes.expectedChain.flatMap {
                    ended[AccountName(chain: $0, address: payer.address)]
                }
                let discrepancy = try await chain.confirm(payer, lacking: order.lacking, isShared: access != nil)
                let doubts = [doubt, discrepancy].compactMap(\.self)
                if !doubts.isEmpty {
                    confirmed.append(ConfirmedAddress(payer.address, doubt: doubts.joined(separator: " ")))
                }
            } catch let error as SignerError where error.isOf(.addressInUse) {
                inUse = error
            }
        }
        if let inUse, confirmed.isEmpty { throw inUse }
        return ConfirmedAddresses {
            $0.confirmed = confirmed
            $0.warnings = warnings.isEmpty ? nil : warnings
        }
    }
}

extension Payments {
    /// - Parameter accepted: the missing parts of the log that a person vouches for.
    /// - Returns: the doubt that the confirmation has ended, for each address that had one.
    @discardableResult
    func confirmLog(accepting accepted: Set<GapID>) async throws -> [AccountName: String] {
        _ = try journal.requireTerm()
        for chain in chains { _ = try await chain.context.nodes.name() }
        let before = await readings.ask(.read(after: readings.clock.instant, .nothing))
        let hasFailed = before.overall.failure != nil
        // Even an intact journal can't tell whether the log explains a nonce.
        guard let doubt = before.overall.obstacle(isRestored: hasFailed) else { return try await acceptPassedGaps() }
        guard !hasFailed else { throw doubt }
        let after = await readings.ask(.read(after: readings.clock.instant, .named(accepted))).overall
        if let obstacle = after.obstacle(isRestored: after.failure != nil) { throw obstacle }
        monitor.logConfirmation(lacking: nil, ending: doubt.sentence)
        return before.obstacles.mapValues(\.sentence)
    }

    /// A journal without a sign of a loss continues beyond a gap, but reports it until a person vouches for it.
    private func acceptPassedGaps() async throws -> [AccountName: String] {
        let accounts = knownAccounts.map(\.name)
        let gaps = try await journal.read { try $0.bookmarks(of: accounts, caller: caller) }.map(\.bookmark.gaps)
        let all = gaps.flatMap(\.self).withoutRepeats
        guard !all.isEmpty,
            await readings.ask(.read(after: readings.clock.instant, .named(Set(all.map(\.id))))).overall.isAccepted
        else { return [:] }
        let words = { (gaps: [LogGap]) in gaps.map(\.sentence).joined(separator: " ") }
        monitor.logConfirmation(lacking: nil, ending: words(all))
        return Dictionary(zip(accounts, gaps.map(words)).filter { !$0.1.isEmpty }) { first, _ in first }
    }
}

extension ConfirmedAddress {
    fileprivate init(_ address: Address, doubt: String) {
        self.init()
        self.address = address.description
        self.doubt = doubt
    }
}

/// The signer inside a command. Its errors are those that a running signer's client gets.
struct OwnSigner: PaymentService {
    let calls: any PaymentService
    let monitor: Monitor

    func pay(_ order: PaymentOrder) async throws -> ReportedPayment {
        try await make(.pay) { try await calls.pay(order) }
    }

    func list(_ selection: PaymentSelection) async throws -> ListedPayments {
        try await make(.list) { try await calls.list(selection) }
    }

    func show(_ name: String) async throws -> ReportedPayment { try await make(.show) { try await calls.show(name) } }

    func cancel(_ name: String) async throws -> ReportedPayment {
        try await make(.cancel) { try await calls.cancel(name) }
    }

    func check(_ list: ListToCheck) async throws -> CheckedList {
        try await make(.check) { try await calls.check(list) }
    }

    func announce(_ list: AnnouncedList) async throws -> StoredAnnouncement {
        try await make(.announce) { try await calls.announce(list) }
    }

    func cancel(_ list: ListToCancel) async throws -> CancelledList {
        try await make(.cancelList) { try await calls.cancel(list) }
    }

    func remove(_ rows: RemovedRows) async throws -> ListedPayments {
        try await make(.removeRows) { try await calls.remove(rows) }
    }

    func sweep(_ order: SweepOrder) async throws -> SweepProgress {
        try await make(.sweep) { try await calls.sweep(order) }
    }

    func progress(ofSweep id: String, _ selection: SweepSelection) async throws -> SweepProgress {
        try await make(.sweepProgress) { try await calls.progress(ofSweep: id, selection) }
    }

    func confirm(_ order: ConfirmationOrder) async throws -> ConfirmedAddresses {
        try await make(.confirm) { try await calls.confirm(order) }
    }

    func recover(_ step: RecoveryStep) async throws -> RecoveryProgress {
        try await make(.recover) { try await calls.recover(step) }
    }

    func balances() async throws -> BalanceList { try await make(.balances) { try await calls.balances() } }

    private func make<Value>(_ call: SignerCall, _ work: () async throws -> Value) async throws -> Value {
        try await monitor.watch(call.label, work).mapError(SignerRefusal.init).get()
    }
}

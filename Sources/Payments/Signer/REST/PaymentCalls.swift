// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Contract
import NIOHTTP1
import NodeAccess
import PaymentEngine
import PaymentJournal
import SignerAPI
import TextFormats

/// Answers the calls about payments, for clients and for a command in this process.
struct PaymentCalls: PaymentService {
    let payments: Payments
    let terms: PaymentTerms
    let follower: LogFollower?

    func pay(_ order: PaymentOrder) async throws -> ReportedPayment { try await terms.submit(order).reported }

    func list(_ selection: PaymentSelection) async throws -> ListedPayments {
        try await payments.journal.read { try $0.list(selection, caller: payments.caller) }
    }

    func show(_ name: String) async throws -> ReportedPayment { try await payments.report(on: name).reported }

    func cancel(_ name: String) async throws -> ReportedPayment { try await payments.cancel(name).reported }

    func check(_ list: ListToCheck) async throws -> CheckedList { try await terms.check(list) }

    func announce(_ list: AnnouncedList) async throws -> StoredAnnouncement {
        try await payments.journal.write { try $0.announce(list, caller: payments.caller) }
        return StoredAnnouncement { $0.count = Int64(list.payments.count) }
    }

    func recover(_ step: RecoveryStep) async throws -> RecoveryProgress {
        try await Recovery(payments: payments).answer(step)
    }

    func balances() async throws -> BalanceList { BalanceList(try await terms.balances()) }

    /// Other signers may send for some of the addresses.
    func confirm(_ order: ConfirmationOrder) async throws -> ConfirmedAddresses {
        let lacking = order.lacking
        let term = try payments.journal.requireTerm()
        var confirmed: [ConfirmedAddress] = []
        for address in try await follower?.confirm(lacking: lacking, accepting: order.accept, in: term) ?? [] {
            let doubt = "The database was restored or has failed over."
            confirmed.append(ConfirmedAddress(address, doubt: doubt))
        }
        var inUse: SignerError?
        // These must be waited out, and the other addresses needn't wait with them.
        var awaitsExpiry = false
        for (chain, payer) in payments.accounts {
            do {
                guard let doubt = try await chain.confirm(payer, .byOperator(lacking: lacking), in: term) else {
                    continue
                }
                confirmed.append(ConfirmedAddress(payer.address, doubt: doubt))
            } catch let error as SignerError where error.isOf(.addressInUse) {
                inUse = error
            } catch let error as SignerError where error.circumstance == .awaitsExpiry {
                awaitsExpiry = true
            }
        }
        if awaitsExpiry { throw SignerError.awaitsExpiry }
        if let inUse, confirmed.isEmpty { throw inUse }
        let key = try await payments.bookmarkKey()
        // An operator who had nothing to confirm hasn't been shown any gap.
        if inUse == nil, !confirmed.isEmpty {
            try await payments.journal.write(in: term) { try $0.acknowledgeGaps(key) }
        }
        return ConfirmedAddresses { $0.confirmed = confirmed }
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
    let calls: PaymentCalls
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

    func confirm(_ order: ConfirmationOrder) async throws -> ConfirmedAddresses {
        try await make(.confirm) { try await calls.confirm(order) }
    }

    func recover(_ step: RecoveryStep) async throws -> RecoveryProgress {
        try await make(.recover) { try await calls.recover(step) }
    }

    func balances() async throws -> BalanceList { try await make(.balances, calls.balances) }

    private func make<Value>(_ call: SignerCall, _ work: () async throws -> Value) async throws -> Value {
        try await monitor.watch(call.label, work).mapError(SignerRefusal.init).get()
    }
}

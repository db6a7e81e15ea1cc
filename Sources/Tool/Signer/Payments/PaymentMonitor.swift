// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Logging
import Session
import Synchronization
import TextFormats

/// Tells operators what becomes of payments, in the log and as metrics.
final class PaymentMonitor: Sendable {
    private static let countedStates: [StateName] = [.waiting, .sent, .stuck, .outcomeUnknown]

    private let logger: Logger
    private let monitor: Monitor
    /// What each wallet that cannot pay needs, in wei.
    private let needs = Mutex<[EthereumAddress: Amount]>([:])

    init(_ monitor: Monitor) {
        self.monitor = monitor
        logger = monitor.logger
    }

    var shortages: [EthereumAddress: Amount] { needs.withLock { $0 } }

    /// - Parameter onlyIfShort: true if `needed` is for one transaction, and says nothing about an earlier shortage.
    func note(_ balance: Amount, of address: EthereumAddress, needed: Amount, onlyIfShort: Bool = false) {
        let isShort = balance < needed
        guard isShort || !onlyIfShort else { return }
        let wasShort = needs.withLock { exchange(&$0[address], with: isShort ? needed : nil) != nil }
        guard isShort != wasShort else { return }
        logger.log(
            level: isShort ? .warning : .info, isShort ? "a wallet cannot pay its fees" : "a wallet can pay again",
            metadata: ["address": "\(address)", "balance_wei": "\(balance)", "needed_wei": "\(needed)"])
    }

    // MARK: The log

    /// The call that signs a payment, or is refused, has its own line.
    func log(_ change: Book<EVMFamily>.Change) {
        let (payment, state) = (change.payment, change.payment.state)
        guard let before = change.stateBefore, before != state.name, before != .waiting || state.name != .sent else {
            return
        }
        let level: Logger.Level =
            switch state.name {
            case .waiting, .sent, .mined, .cancelled: .info
            case .rejected where payment.id == nil: .debug
            case .rejected, .stuck, .failed, .replaced, .outcomeUnknown: .warning
            }
        guard level >= logger.logLevel else { return }
        let transaction = payment.attempts.lazy.compactMap(\.receipt).first?.transaction ?? payment.firstTransaction
        var metadata: Logger.Metadata = [:]
        metadata["nonce"] = payment.attempts.last.map { "\($0.slot)" }
        metadata["id"] = payment.id.map { "\($0)" }
        metadata["transaction_id"] = transaction.map { "0x\(Hex.encode($0))" }
        metadata["cause"] = state.explanation.map { "\($0.cut(toScalars: 300))" }
        logger.log(level: level, "a payment is \(state.name.rawValue)", metadata: metadata)
    }

    func log(_ notice: Notice, of address: EthereumAddress) {
        switch notice {
        case .replacementSigned(let id, let nonce, let transaction, let isCancellation):
            var metadata: Logger.Metadata = ["nonce": "\(nonce)", "transaction_id": "0x\(Hex.encode(transaction))"]
            metadata["id"] = id.map { "\($0)" }
            logger.info(isCancellation ? "sends a cancellation" : "sends a bump", metadata: metadata)
        case .frozen(let outstanding):
            let hashes = outstanding.map { "0x\(Hex.encode($0))" }.joined(separator: " ")
            logger.warning(
                "signing is frozen, so nothing is broadcast; transactions that are already signed can still be mined",
                metadata: ["address": "\(address)", "count": "\(outstanding.count)", "transaction_ids": "\(hashes)"])
        case .unfrozen: logger.info("signing is no longer frozen", metadata: ["address": "\(address)"])
        case .surveyFailed(let sentence):
            logger.warning("payments cannot be watched", metadata: ["error": "\(sentence)"])
        }
    }

    /// Logs a new discrepancy between the journal and the chain.
    func log(_ family: EVMFamily, after before: NonceLedger, isDurable: Bool) {
        let ledger = family.stored
        if let missing = ledger.missing, missing != before.missing {
            logger.warning(
                "payments are refused until renclave payments confirm",
                metadata: ["cause": "\(family.words(for: missing))"])
        }
        let isNew = ledger.discrepancy != before.discrepancy || ledger.suspects.isEmpty != before.suspects.isEmpty
        if isNew, isDurable, let cause = family.discrepancySentence {
            logger.warning(
                "ids are refused until renclave payments confirm",
                metadata: ["cause": "\(cause)", "hint": "renclave payments recover finds them in the audit log"])
        }
    }

    func log(_ confirmation: Confirmation, ending cause: String) {
        switch confirmation {
        case .byOperator(let lacking):
            logger.warning(
                "an operator has confirmed the journal",
                metadata: ["reset": "\(lacking == .reset)", "cause": "\(cause)"])
        case .byAuditLog: logger.warning("the journal is recovered from the audit log", metadata: ["cause": "\(cause)"])
        }
    }

    // MARK: Metrics

    /// Brings the metrics up to date. If the journal cannot be read, its last figures stay.
    func measure(_ payments: Payments) async {
        await payments.journal.recheck()
        let (chainID, isDurable) = (payments.nodes.knownChainID, payments.journal.isDurable)
        let found = try? await payments.journal.read { records in
            let own = try records.accounts().filter { payments.isOwn($0, on: chainID) }
            let blocked = try own.filter { row in
                let ledger = (try row.state() as AccountState<NonceLedger>).family
                return row.isRestored || ledger.missing != nil || ledger.needsConfirmation && isDurable
            }
            let counts = try Self.countedStates.map { state in
                try own.reduce(0) { try $0 + records.countOfPayments(in: state, of: $1.number) }
            }
            return (blocked: blocked.map(\.address), counts: counts)
        }
        monitor.set(
            "renclave_signer_journal_usable", to: payments.journal.isUsable ? 1 : 0,
            help: "0 while sending has stopped, because the journal is damaged, newer or full.")
        for (state, count) in zip(Self.countedStates, found?.counts ?? []) {
            monitor.set(
                "renclave_signer_payments", ("state", state.rawValue), to: count,
                help: "The payments in the journal that are open, or whose outcome is unknown.")
        }
        let shortages = shortages
        for address in payments.accounts.all.map(\.address) {
            let label = ("address", address.description)
            monitor.set(
                "renclave_signer_lacks_fees", label, to: shortages[address] == nil ? 0 : 1,
                help: "1 while the wallet cannot pay the fee of a transaction.")
            guard let blocked = found?.blocked else { continue }
            monitor.set(
                "renclave_signer_needs_confirmation", label, to: blocked.contains(address.bytes) ? 1 : 0,
                help: "1 while ids are refused, because the journal does not fit the chain.")
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Logging
import Session
import TextFormats

/// Tells operators what becomes of payments, in the log and as metrics.
final class PaymentMonitor: Sendable {
    private static let countedStates: [StateName] = [.waiting, .sent, .stuck, .outcomeUnknown]

    let logger: Logger
    private let monitor: Monitor

    init(_ monitor: Monitor) {
        self.monitor = monitor
        logger = monitor.logger
    }

    // MARK: The log

    func log(signed transaction: TransactionID, in slot: Slot, by payer: Payer, on chain: ChainName) {
        var metadata: Logger.Metadata = [
            "from": "\(payer.address)", "transaction_id": "\(chain.text(of: transaction))",
        ]
        metadata["nonce"] = chain.evmID.map { _ in "\(slot)" }
        logger.info("signed a transaction", metadata: metadata)
    }

    /// The call that signs a payment, or is refused, has its own line.
    func log(_ change: Book<some ChainTypes>.Change, on chain: ChainName) {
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
        metadata["nonce"] = payment.attempts.last.flatMap { $0.expires ? nil : "\($0.slot)" }
        metadata["id"] = payment.id.map { "\($0)" }
        metadata["transaction_id"] = transaction.map { "\(chain.text(of: $0))" }
        metadata["cause"] = state.explanation.map { "\($0.cut(toScalars: 300))" }
        logger.log(level: level, "payment state: \(state.name.rawValue)", metadata: metadata)
    }

    func log(_ notice: Notice, of account: AccountRow) {
        let address = account.sender
        switch notice {
        case .replacementSigned(let id, let nonce, let transaction, let isCancellation):
            var metadata: Logger.Metadata = ["nonce": "\(nonce)", "transaction_id": "0x\(Hex.encode(transaction))"]
            metadata["id"] = id.map { "\($0)" }
            logger.info(isCancellation ? "sending a cancellation" : "sending a fee bump", metadata: metadata)
        case .frozen(let outstanding):
            let hashes = outstanding.map(account.chain.text(of:)).joined(separator: " ")
            logger.warning(
                """
                signing is frozen, so nothing is being broadcast; transactions that are already signed can still \
                be mined
                """,
                metadata: ["address": "\(address)", "count": "\(outstanding.count)", "transaction_ids": "\(hashes)"])
        case .unfrozen: logger.info("signing is no longer frozen", metadata: ["address": "\(address)"])
        case .surveyFailed(let sentence):
            logger.warning("cannot check the status of payments", metadata: ["error": "\(sentence)"])
        }
    }

    func log(_ confirmation: Confirmation, ending cause: String) {
        switch confirmation {
        case .byOperator(let lacking):
            logger.warning(
                "an operator has confirmed the journal, which resolves an earlier problem",
                metadata: ["reset": "\(lacking == .reset)", "resolved_problem": "\(cause)"])
        case .byAuditLog:
            logger.warning(
                "the journal has been recovered from the audit log, which resolves an earlier problem",
                metadata: ["resolved_problem": "\(cause)"])
        }
    }

    // MARK: Metrics

    /// Brings the metrics up to date. If the journal cannot be read, its last figures stay.
    func measure(_ payments: Payments, webhook: EventWebhook?) async {
        await payments.journal.recheck()
        let found = try? await payments.journal.read { records in
            let own = try records.accounts().filter { row in payments.chains.contains { $0.owns(row) } }
            let blocked = try own.filter { row in
                try payments.chains.contains { try $0.owns(row) && $0.blocksPayments(row) }
            }
            let counts = try Self.countedStates.map { state in
                try own.reduce(0) { try $0 + records.countOfPayments(in: state, of: $1.number) }
            }
            return (blocked: blocked.map(\.sender), counts: counts)
        }
        monitor.set(
            "renclave_signer_journal_usable", to: payments.journal.isUsable ? 1 : 0,
            help:
                "0 while sending is stopped because the journal is damaged, from a newer release, full or unreachable.")
        monitor.set(
            "renclave_signer_standby", to: payments.journal.isUsable && payments.journal.term == nil ? 1 : 0,
            help: "1 while another signer is sending from the PostgreSQL journal.")
        for (state, count) in zip(Self.countedStates, found?.counts ?? []) {
            monitor.set(
                "renclave_signer_payments", ("state", state.rawValue), to: count,
                help: "The number of payments in the journal that are open or have an unknown outcome.")
        }
        if let backlog = await webhook?.backlog() {
            monitor.set(
                "renclave_signer_undelivered_events", to: backlog,
                help: "The number of events that the webhook hasn't acknowledged yet.")
        }
        let short = payments.chains.flatMap(\.shortPayers)
        for address in Set(payments.accounts.map(\.payer.address)) {
            let label = ("address", address.description)
            monitor.set(
                "renclave_signer_lacks_fees", label, to: short.contains(address) ? 1 : 0,
                help: "1 while the wallet cannot pay a transaction fee.")
            guard let blocked = found?.blocked else { continue }
            monitor.set(
                "renclave_signer_needs_confirmation", label, to: blocked.contains(address) ? 1 : 0,
                help: "1 while payments with an ID are refused because the journal is out of sync with the chain.")
        }
    }
}

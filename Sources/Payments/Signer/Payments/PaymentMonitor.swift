// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import Logging
import PaymentEngine
import PaymentJournal
import QuotedText
import Session
import SignerAPI
import Synchronization
import TextFormats

/// Tells operators in the log what becomes of payments.
struct PaymentMonitor: Sendable {
    /// Counts requests for payments and signed transactions, so that long work can give way to them.
    final class Activity: Sendable {
        private let total = Atomic(0)

        var count: Int { total.load(ordering: .relaxed) }

        func record() { total.add(1, ordering: .relaxed) }
    }

    /// For such work, after a turn with activity.
    static let pauseForPayments = Duration.milliseconds(250)

    let logger: Logger
    let activity = Activity()

    func log(signed transaction: TransactionID, in slot: Slot, by payer: Payer, on chain: ChainName) {
        var metadata: Logger.Metadata = [
            "from": "\(payer.address)", "transaction_id": "\(chain.text(of: transaction))",
        ]
        metadata["nonce"] = chain.evmID.map { _ in "\(slot)" }
        activity.record()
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
        metadata["request"] = payment.refusal?.request.map { "\($0)" }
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

    func logConfirmation(lacking: LackingTransactions?, ending cause: String) {
        logger.warning(
            "an operator has confirmed the journal, which resolves an earlier problem",
            metadata: ["reset": "\(lacking == .reset)", "resolved_problem": "\(cause)"])
    }
}

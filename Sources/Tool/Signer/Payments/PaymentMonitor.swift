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
    private static let countedStates: [PaymentState] = [.waiting, .sent, .stuck, .outcomeUnknown]

    let logger: Logger
    private let monitor: Monitor
    /// What each wallet that cannot pay needs, in wei.
    private let needs = Mutex<[EthereumAddress: Amount]>([:])

    init(_ monitor: Monitor) {
        self.monitor = monitor
        logger = monitor.logger
    }

    var shortages: [EthereumAddress: Amount] { needs.withLock { $0 } }

    func note(_ balance: Amount, of address: EthereumAddress, needed: Amount) {
        let isShort = balance < needed
        let wasShort = needs.withLock { exchange(&$0[address], with: isShort ? needed : nil) != nil }
        guard isShort != wasShort else { return }
        logger.log(
            level: isShort ? .warning : .info, isShort ? "a wallet cannot pay its fees" : "a wallet can pay again",
            metadata: ["address": "\(address)", "balance_wei": "\(balance)", "needed_wei": "\(needed)"])
    }

    /// For a payment whose state has changed.
    ///
    /// - Parameter hash: of the mined transaction, which may be a bump.
    func log(_ payment: Payment, as hash: [UInt8]? = nil) {
        let level: Logger.Level =
            switch payment.state {
            case .waiting, .sent, .mined, .cancelled: .info
            case .rejected, .stuck, .failed, .replaced, .outcomeUnknown: .warning
            }
        var metadata: Logger.Metadata = ["nonce": "\(payment.nonce)"]
        metadata["id"] = payment.identifier.map { "\($0)" }
        metadata["transaction_id"] = (hash ?? payment.firstHash).map { "0x\(Hex.encode($0))" }
        metadata["cause"] = payment.explanation.map { "\($0.cut(toScalars: 300))" }
        logger.log(level: level, "a payment is \(payment.state.rawValue)", metadata: metadata)
    }

    func log(_ replacement: StoredTransaction, of payment: Payment) {
        var metadata: Logger.Metadata = [
            "nonce": "\(payment.nonce)", "transaction_id": "0x\(Hex.encode(replacement.hash))",
        ]
        metadata["id"] = payment.identifier.map { "\($0)" }
        logger.info(replacement.cancels ? "sends a cancellation" : "sends a bump", metadata: metadata)
    }

    /// Brings the metrics up to date. If the journal cannot be read, its last figures stay.
    func measure(_ payments: Payments) async {
        await payments.journal.recheck()
        let addresses = payments.accounts.all.map(\.address)
        let (chain, origin) = (payments.chain.knownNumber, payments.node.origin)
        let found = try? await payments.journal.read { records in
            let own = try records.senders(on: chain, orOfNode: origin).filter { addresses.contains($0.address) }
            return (senders: own, counts: try Self.countedStates.map { try records.countOfPayments(in: $0, of: own) })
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
        for address in addresses {
            let label = ("address", address.description)
            monitor.set(
                "renclave_signer_lacks_fees", label, to: shortages[address] == nil ? 0 : 1,
                help: "1 while the wallet cannot pay the fee of a transaction.")
            guard let senders = found?.senders else { continue }
            let isInDoubt = senders.contains {
                $0.address == address && ($0.lack != nil || $0.doubt != nil && payments.journal.isDurable)
            }
            monitor.set(
                "renclave_signer_needs_confirmation", label, to: isInDoubt ? 1 : 0,
                help: "1 while ids are refused, because the journal does not fit the chain.")
        }
    }
}

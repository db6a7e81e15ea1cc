// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import Contract
import GatewayAPI
import Intent
import Networks
import Protocol
import SignedOperations
import SignerAPI
import TextFormats

/// Collects from an audit log the transactions that a signer's addresses have signed, in the form that its
/// `POST payments/recover` takes.
struct LoggedPayments: Sendable {
    /// One address on one chain.
    struct Account: Sendable {
        let network: Network
        fileprivate let chainID: String
        /// In its usual form.
        let address: String

        /// - Parameter chainID: as the signer names the chain. The log has it only for EVM chains.
        init(network: Network, chainID: String, address: String) {
            self.network = network
            self.chainID = chainID
            self.address = address
        }

        fileprivate func matches(_ payer: PayingAccount) -> Bool {
            payer.chain == network.name && payer.address == address && payer.chainID ?? chainID == chainID
        }
    }

    let accounts: [Account]
    /// The times of its oldest and its newest entry, in milliseconds since 1970.
    private(set) var period: ClosedRange<Int64>?
    private var extract = LogExtract()
    private var reader = SignatureReader()

    init(accounts: [Account]) {
        self.accounts = accounts
    }

    /// Removes what it has collected so far.
    mutating func take() -> LogExtract { exchange(&extract, with: LogExtract()) }

    /// Whether it is about a transaction of one of the accounts.
    private func concerns(_ entry: AuditEntry) -> Bool {
        LoggedEntry(entry).payer.map { payer in accounts.contains { $0.matches(payer) } } ?? false
    }

    /// The places among ``accounts`` of those whose payments a checkpoint with this entry may omit. It keeps only the
    /// first entry that names an address, also as the recipient.
    func accounts(namedIn entry: AuditEntry) -> [Int] {
        let (payer, recipient) = (LoggedEntry(entry).payer, entry.event.facts.toWallet?.text("address"))
        return accounts.indices.filter { accounts[$0].address == recipient || payer.map(accounts[$0].matches) == true }
    }

    /// Takes the next verified entry.
    mutating func add(_ entry: AuditEntry) {
        let event = entry.event
        period = min(period?.lowerBound ?? .max, event.time)...max(period?.upperBound ?? .min, event.time)
        // A rejection names no address.
        if event.kind == .rejection || event.kind == .wait && concerns(entry) { addRequest(event) }
        if let signature = reader.add(LoggedEntry(entry)) { add(signature) }
    }

    /// Keeps repeats and replacements too, because the chain can execute any attempt.
    private mutating func add(_ signature: SignedOperation) {
        let entry = signature.entry
        guard let payer = entry.payer, let hash = entry.transactionID else { return }
        guard let account = accounts.first(where: { $0.matches(payer) }) else { return }
        let nonce = account.network == .ethereum ? entry.nonce : nil
        // Without a nonce, a transaction matters only for its id.
        guard account.network == .ethereum ? nonce != nil : entry.paymentID != nil else { return }
        let payment = Self.plainPayment(in: signature.actions, on: account.network)
        let cancels = signature.purpose == .cancellation
        let shown = payment ?? entry.movements.first { $0.action != .fee }
        let plain = cancels ? nil : payment
        extract.signatures.append(
            RecoveredSignature { logged in
                logged.chainID = account.chainID
                logged.from = account.address
                logged.id = entry.paymentID
                logged.note = entry.note
                logged.time = entry.time
                logged.nonce = nonce.flatMap { Amount("\($0)", decimals: 0) }
                logged.transaction = hash
                logged.isCancellation = cancels
                logged.to = shown?.owner ?? shown?.recipient
                logged.credited = plain?.recipient
                logged.recipientName = shown?.name
                logged.amount = shown?.money
                logged.units = plain?.amount
                logged.token = plain?.asset.flatMap { $0 == Movement.coin ? nil : $0 }
            })
    }

    private mutating func addRequest(_ event: AuditEvent) {
        let facts = event.facts
        guard let id = facts.paymentID else { return }
        // A high fee or a missing grant is no hold.
        let cause = facts.because.flatMap { try? WaitingCause(JSONNode(parsing: $0.compact()).object()) }
        guard event.kind == .rejection || cause?.isPassing != true else { return }
        extract.requests.append(
            RecoveredRequest {
                $0.id = id
                $0.caller = event.decision.caller
                $0.note = facts.note
                $0.rejectedBy = facts.rejectedBy
                $0.rejectionReason = facts.rejectionReason
                $0.time = event.time
            })
    }

    /// nil unless the transaction only pays the coin, or only calls a token's `transfer`.
    private static func plainPayment(in actions: [Movement], on network: Network) -> Movement? {
        guard let last = actions.last, last.action == .pay else { return nil }
        let movesTokenItself = network.family.tokens == .byInstruction && last.asset != Movement.unnamedToken
        if actions.count == 1 { return last.asset == Movement.coin || movesTokenItself ? last : nil }
        let call = actions[0]
        let isTransfer = call.tokenMethod == .transfer && call.units == nil
        return actions.count == 2 && isTransfer && call.recipient == last.asset ? last : nil
    }
}

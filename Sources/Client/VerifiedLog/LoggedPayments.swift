// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import AuditReader
package import Networks
import Protocol
import SignedOperations
package import TextFormats

/// Collects from an audit log the transactions that a signer's addresses have signed, in the form that its
/// `POST payments/recover` takes.
package struct LoggedPayments: Sendable {
    /// One address on one chain.
    package struct Account: Sendable {
        package let network: Network
        fileprivate let chainID: String
        /// In its usual form.
        package let address: String

        /// - Parameter chainID: as the signer names the chain. The log has it only for EVM chains.
        package init(network: Network, chainID: String, address: String) {
            self.network = network
            self.chainID = chainID
            self.address = address
        }

        fileprivate func matches(_ payer: PayingAccount) -> Bool {
            payer.chain == network.name && payer.address == address && payer.chainID ?? chainID == chainID
        }
    }

    package let accounts: [Account]
    /// Of the newest entry, in milliseconds since 1970.
    package private(set) var lastTime: Int64?
    /// Whether it has left out ids on Solana or Tron, because their address is not one of `accounts`.
    package private(set) var hasOtherPayers = false
    private var signatures: [JSONValue] = []
    private var requests: [JSONValue] = []
    private var reader = SignatureReader()

    package init(accounts: [Account]) {
        self.accounts = accounts
    }

    /// Removes what it has collected so far.
    package mutating func take() -> (signatures: [JSONValue], requests: [JSONValue]) {
        (exchange(&signatures, with: []), exchange(&requests, with: []))
    }

    /// Takes the next verified entry.
    package mutating func add(_ entry: AuditEntry) {
        let event = entry.event
        lastTime = max(lastTime ?? 0, event.time)
        if event.kind == .rejection || event.kind == .wait { addRequest(event) }
        if let signature = reader.add(LoggedEntry(entry)) { add(signature) }
    }

    /// Keeps repeats and replacements too, because the chain can execute any attempt.
    private mutating func add(_ signature: SignedOperation) {
        let entry = signature.entry
        guard let payer = entry.payer, let hash = entry.transactionID else { return }
        guard let account = accounts.first(where: { $0.matches(payer) }) else {
            let expires = ["solana", "tron"].contains(payer.chain)
            hasOtherPayers = hasOtherPayers || expires && entry.paymentID != nil
            return
        }
        let nonce = account.network == .ethereum ? entry.nonce : nil
        // Without a nonce, a transaction matters only for its id.
        guard account.network == .ethereum ? nonce != nil : entry.paymentID != nil else { return }
        let payment = Self.plainPayment(in: signature.actions, on: account.network)
        let cancels = signature.purpose == .cancellation
        let shown = payment ?? entry.movements.first { $0.action != .fee }
        let plain = cancels ? nil : payment
        let json = JSONValue.fields([
            "chain_id": .string(account.chainID), "from": .string(account.address),
            "id": entry.paymentID.map(JSONValue.string),
            "note": entry.note.map(JSONValue.string),
            "time_ms": .number(entry.time), "nonce": nonce.map { .string("\($0)") }, "transaction_id": .string(hash),
            "cancels": .bool(cancels), "to": (shown?.owner ?? shown?.recipient).map(JSONValue.string),
            "credited": plain?.recipient.map(JSONValue.string),
            "name": shown?.name.map(JSONValue.string),
            "amount": shown?.money.map(JSONValue.string), "units": plain?.units.map(JSONValue.string),
            "token": plain?.asset.flatMap { $0 == Movement.coin ? nil : .string($0) },
        ])
        signatures.append(json)
    }

    private mutating func addRequest(_ event: AuditEvent) {
        let facts = event.facts
        guard let id = facts.paymentID else { return }
        let json = JSONValue.fields([
            "id": .string(id), "caller": event.decision.caller.map(JSONValue.string),
            "note": facts.note.map(JSONValue.string), "rejected_by": facts.rejectedBy.map(JSONValue.string),
            "rejection_reason": facts.rejectionReason.map(JSONValue.string), "time_ms": .number(event.time),
        ])
        requests.append(json)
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

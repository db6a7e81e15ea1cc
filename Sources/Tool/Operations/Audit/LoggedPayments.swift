// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Intent
package import Networks
import Protocol
package import TextFormats

/// Collects from an audit log the transactions that a signer's addresses have signed, in the form that its
/// `POST payments/recover` takes.
package struct LoggedPayments: Sendable {
    /// One address on one chain.
    package struct Account: Sendable {
        fileprivate let network: Network
        fileprivate let chainID: String
        /// In its usual form.
        package let address: String

        /// - Parameter chainID: as the signer names the chain. The log has it only for EVM chains.
        package init(network: Network, chainID: String, address: String) {
            self.network = network
            self.chainID = chainID
            self.address = address
        }

        fileprivate func pays(_ movement: Movement) -> Bool {
            movement.chain == network.name && movement.payer == address && movement.chainID ?? chainID == chainID
        }
    }

    package let accounts: [Account]
    /// Of the newest entry, in milliseconds since 1970.
    package private(set) var lastTime: Int64?
    /// Whether it has left out ids on Solana or Tron, because their address is not one of `accounts`.
    package private(set) var hasOtherPayers = false
    /// Without a nonce, each has a number of its own.
    private var signatures: [(nonce: UInt64, time: Int64, json: JSONValue)] = []
    private var requests: [(isRejected: Bool, time: Int64, json: JSONValue)] = []
    /// Whether earlier entries have the first actions of the next signature.
    private var hasMoreActions = false

    package init(accounts: [Account]) {
        self.accounts = accounts
    }

    /// How many signatures it has.
    package var count: Int { signatures.count }

    /// Takes the next verified entry.
    package mutating func add(_ entry: AuditEntry) {
        let (event, facts) = (entry.event, entry.event.facts)
        lastTime = max(lastTime ?? 0, event.time)
        if event.kind == .rejection || event.kind == .wait { addRequest(event) }
        let isLong = hasMoreActions
        if event.kind != .approval { hasMoreActions = event.kind == .actions }
        let movements = entry.movements
        guard event.kind == .signature, let first = movements.first, let hash = facts.transaction else { return }
        guard let account = accounts.first(where: { $0.pays(first) }) else {
            let expires = ["solana", "tron"].contains(first.chain)
            hasOtherPayers = hasOtherPayers || expires && facts.paymentID != nil
            return
        }
        let nonce = account.network == .ethereum ? facts.replacementKey.flatMap(Self.nonce) : nil
        // Without a nonce, a transaction matters only for its id.
        guard account.network == .ethereum ? nonce != nil : facts.paymentID != nil else { return }
        let actions = movements.filter { $0.action != "fee" }
        let payment = isLong ? nil : Self.plainPayment(in: actions, on: account.network)
        let cancels = actions.count == 1 && actions[0].paysNothingToItself
        let shown = payment ?? actions.first
        let plain = cancels ? nil : payment
        let json = JSONValue.fields([
            "chain_id": .string(account.chainID), "from": .string(account.address),
            "id": facts.paymentID.map(JSONValue.string),
            "note": facts.note.map(JSONValue.string),
            "time_ms": .number(event.time), "nonce": nonce.map { .string("\($0)") }, "transaction_id": .string(hash),
            "cancels": .bool(cancels), "to": (shown?.owner ?? shown?.receiver).map(JSONValue.string),
            "credited": plain?.receiver.map(JSONValue.string),
            "name": shown?.name.map(JSONValue.string),
            "amount": shown?.money.map(JSONValue.string), "units": plain?.amount.map { .string($0.description) },
            "token": plain?.asset.flatMap { $0 == "coin" ? nil : .string($0) },
        ])
        signatures.append((nonce ?? UInt64(count), event.time, json))
    }

    private mutating func addRequest(_ event: AuditEvent) {
        let facts = event.facts
        guard let id = facts.paymentID else { return }
        let json = JSONValue.fields([
            "id": .string(id), "caller": event.decision.caller.map(JSONValue.string),
            "note": facts.note.map(JSONValue.string), "rejected_by": facts.rejectedBy.map(JSONValue.string),
            "rejection_reason": facts.rejectionReason.map(JSONValue.string),
        ])
        requests.append((event.kind == .rejection, event.time, json))
    }

    /// All rejections of payments, and the requests that people can still reject.
    package func requestPages(of size: Int, at now: Moment) -> [[JSONValue]] {
        let kept = requests.filter { $0.isRejected || $0.time + Limits.approvalMilliseconds > now.milliseconds }
        return stride(from: 0, to: kept.count, by: size).map { kept[$0...].prefix(size).map(\.json) }
    }

    /// In the order of the nonces. No page ends between two signatures for one nonce.
    package func pages(of size: Int) -> [[JSONValue]] {
        var pages: [[JSONValue]] = []
        var last: UInt64?
        for signature in signatures.sorted(by: { ($0.nonce, $0.time) < ($1.nonce, $1.time) }) {
            if pages.last.map({ $0.count >= size && signature.nonce != last }) ?? true { pages.append([]) }
            pages[pages.count - 1].append(signature.json)
            last = signature.nonce
        }
        return pages
    }

    /// nil unless the transaction only pays the coin, or only calls a token's `transfer`.
    private static func plainPayment(in actions: [Movement], on network: Network) -> Movement? {
        guard let last = actions.last, last.action == "pay" else { return nil }
        let movesTokenItself = network.family.tokens == .byInstruction && last.asset != "token"
        if actions.count == 1 { return last.asset == "coin" || movesTokenItself ? last : nil }
        let call = actions[0]
        let isTransfer = call.action == "call" && call.method == TokenMethod.transfer.rawValue && call.amount == nil
        return actions.count == 2 && isTransfer && call.receiver == last.asset ? last : nil
    }

    /// A replacement key has the network's name, a zero, the chain id after its length, the address and the nonce.
    package static func nonce(in key: [UInt8]) -> UInt64? {
        let rest = key.drop { $0 != 0 }.dropFirst()
        guard let length = rest.first, rest.count > Int(length) + 20 else { return nil }
        let nonce = Amount(bytes: Array(rest.dropFirst(1 + Int(length) + 20)))
        return nonce.bitCount <= 61 ? nonce.low : nil
    }
}

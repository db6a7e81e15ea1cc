// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Intent
import Networks
import Protocol
package import TextFormats

/// Collects from an audit log the transactions that some addresses have signed on one EVM chain, in the form that
/// `POST payments/recover` of a signer takes.
package struct LoggedPayments: Sendable {
    /// With their checksums.
    package let addresses: [String]
    /// Of the newest entry, in milliseconds since 1970.
    package private(set) var lastTime: Int64?
    private let chainID: String
    private var signatures: [(nonce: UInt64, time: Int64, json: JSONValue)] = []
    /// Whether earlier entries have the first actions of the next signature.
    private var hasMoreActions = false

    /// - Parameter chainID: in decimal digits.
    package init(chainID: String, addresses: [String]) {
        self.chainID = chainID
        self.addresses = addresses
    }

    /// How many signatures it has.
    package var count: Int { signatures.count }

    /// Takes the next verified entry.
    package mutating func add(_ entry: AuditEntry) {
        let (event, facts) = (entry.event, entry.event.facts)
        lastTime = max(lastTime ?? 0, event.time)
        let isLong = hasMoreActions
        if event.kind != .approval { hasMoreActions = event.kind == .actions }
        let movements = entry.movements
        guard event.kind == .signature, let first = movements.first, first.chain == Network.ethereum.name,
            first.chainID == chainID, let from = first.payer, addresses.contains(from), let hash = facts.transaction,
            let nonce = facts.replacementKey.flatMap(Self.nonce)
        else { return }
        let actions = movements.filter { $0.action != "fee" }
        let payment = isLong ? nil : Self.plainPayment(in: actions)
        let cancels = actions.count == 1 && actions[0].paysNothingToItself
        let shown = payment ?? actions.first
        let plain = cancels ? nil : payment
        let json = JSONValue.fields([
            "from": .string(from), "id": facts.paymentID.map(JSONValue.string),
            "note": facts.note.map(JSONValue.string),
            "time_ms": .number(event.time), "nonce": .string("\(nonce)"), "transaction_id": .string(hash),
            "cancels": .bool(cancels), "to": shown?.receiver.map(JSONValue.string),
            "name": shown?.name.map(JSONValue.string),
            "amount": shown?.money.map(JSONValue.string), "units": plain?.amount.map { .string($0.description) },
            "token": plain?.asset.flatMap { $0 == "coin" ? nil : .string($0) },
        ])
        signatures.append((nonce, event.time, json))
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
    private static func plainPayment(in actions: [Movement]) -> Movement? {
        guard let last = actions.last, last.action == "pay" else { return nil }
        if actions.count == 1 { return last.asset == "coin" ? last : nil }
        let call = actions[0]
        let isTransfer = call.action == "call" && call.method == TokenMethod.transfer.rawValue && call.amount == nil
        return actions.count == 2 && isTransfer && call.receiver == last.asset ? last : nil
    }

    /// A replacement key has the network's name, a zero, the chain id after its length, the address and the nonce.
    private static func nonce(in key: [UInt8]) -> UInt64? {
        let rest = key.drop { $0 != 0 }.dropFirst()
        guard let length = rest.first, rest.count > Int(length) + 20 else { return nil }
        let nonce = Amount(bytes: Array(rest.dropFirst(1 + Int(length) + 20)))
        return nonce.bitCount <= 61 ? nonce.low : nil
    }
}

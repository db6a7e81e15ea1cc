// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
import Contract
package import Intent
import TextFormats

/// All of a holding's book except its deposits.
package struct HoldingStatus: Equatable, Sendable {
    /// A balance that the transfers don't add up to.
    package struct Trouble: Equatable, Sendable {
        /// Why they don't.
        package enum Cause: String, Sendable {
            /// The first explanation is still reading.
            case reading
            case mismatch
            /// The node has pruned the blocks that could explain it.
            case noHistory = "no_history"
        }

        /// That of the last explanation.
        package internal(set) var cause = Cause.reading
        /// The last one that didn't add up.
        package internal(set) var balance: BlockBalance
        /// In milliseconds since 1970.
        package internal(set) var since: Int64
        /// The number of explanations that have failed.
        package internal(set) var failures = 0
        /// Between the balance and all known transfers, which is what an operator accepts. Zero while `reading`.
        package internal(set) var difference = Amount.zero
        /// Whether the balance is the smaller one.
        package internal(set) var isShortfall = false
        /// Whether an operator has accepted this difference.
        package internal(set) var isAccepted = false
    }

    /// The last balance that added up.
    package internal(set) var verified: BlockBalance?
    /// While there is one, no deposit is offered or swept.
    package internal(set) var trouble: Trouble?
    /// When the next explanation is needed, in milliseconds since 1970.
    package internal(set) var dueAt: Int64?
    /// Unexplained money that an operator has accepted. It may be someone's deposit, so it is never swept.
    package internal(set) var remainder = Amount.zero
    /// Unlisted dust after the last deposit.
    var dust = Amount.zero
    /// Unlisted dust has no transfer of this size.
    var minimum = Amount.zero
    /// No outflow up to this block concerns the book's money.
    var origin: Int64 = -1
    /// The block at which an operator last accepted a difference.
    var acceptedAt: Int64 = -1
    /// The booked outflows after `origin`, and those that it's reopened for, oldest first.
    var outflows: [Outflow] = []
    /// The blocks in which rounds have seen transfers that aren't booked yet.
    var noticed: ClosedRange<Int64>?

    /// That of a holding which the journal doesn't have.
    package init() {}

    /// Whether an outflow is possible, as far as the book knows.
    package var holdsMoney: Bool { verifiedAmount != .zero || trouble != nil || noticed != nil }

    var verifiedAmount: Amount { verified?.amount ?? .zero }
    var verifiedBlock: Int64 { verified?.block ?? -1 }

    /// Whether an explanation must read blocks again that were verified without an outflow.
    var isReopened: Bool { noticed.map { $0.lowerBound <= verifiedBlock } ?? false }

    /// Whether dust may now count as deposits.
    func isOutdated(by terms: BookTerms) -> Bool { terms.minimum < minimum && verifiedAmount != .zero }

    func hasBooked(_ transaction: [UInt8], in block: Int64) -> Bool {
        block <= origin || outflows.contains { $0.transaction == transaction }
    }

    /// The outflows of the sweeps that have an outcome, unless the book lists them.
    func unlistedOutflows(of sweeps: [LoggedSweep]) -> [Outflow] {
        let listed = Set(outflows.map(\.transaction))
        return sweeps.filter { listed.isDisjoint(with: $0.transactions) }.compactMap(\.outflow)
    }
}

// MARK: - In the journal

extension HoldingStatus {
    /// As JSON.
    package var stored: String {
        func number(_ value: Int64?) -> JSONValue { value.map { .string(String($0)) } ?? .null }
        func amount(_ value: Amount) -> JSONValue { .string(value.description) }
        func balance(_ value: BlockBalance) -> JSONValue {
            ["block": number(value.block), "amount": amount(value.amount)]
        }
        let troubled = trouble.map { trouble -> JSONValue in
            [
                "cause": .string(trouble.cause.rawValue), "balance": balance(trouble.balance),
                "since_ms": number(trouble.since), "failures": number(Int64(trouble.failures)),
                "difference": amount(trouble.difference), "shortfall": .bool(trouble.isShortfall),
                "accepted": .bool(trouble.isAccepted),
            ]
        }
        let listed = outflows.map { outflow -> JSONValue in
            [
                "transaction": .string(Hex.encode(outflow.transaction)), "block": number(outflow.block),
                "amount": amount(outflow.amount),
            ]
        }
        let body: JSONValue = [
            "verified": verified.map(balance) ?? .null, "trouble": troubled ?? .null, "due_ms": number(dueAt),
            "remainder": amount(remainder), "dust": amount(dust), "minimum": amount(minimum), "origin": number(origin),
            "accepted_at": number(acceptedAt), "outflows": .array(listed), "noticed_from": number(noticed?.lowerBound),
            "noticed_through": number(noticed?.upperBound),
        ]
        return String(decoding: body.compact(), as: UTF8.self)
    }

    /// - Throws: if the text is damaged.
    package init(stored: String) throws {
        let body = try JSONNode(parsing: Array(stored.utf8), name: "holding").object()
        verified = try body["verified"]?.balance()
        trouble = try body["trouble"]?.trouble()
        dueAt = try body["due_ms"]?.storedNumber()
        remainder = try body.required("remainder").amount()
        dust = try body.required("dust").amount()
        minimum = try body.required("minimum").amount()
        origin = try body.required("origin").storedNumber()
        acceptedAt = try body.required("accepted_at").storedNumber()
        outflows = try body.required("outflows").elements(atMost: HoldingBook.mostOutflows).map { node in
            let balance = try node.balance()
            let transaction = try node.object().required("transaction").hex()
            return Outflow(transaction: transaction, block: balance.block, amount: balance.amount)
        }
        guard let first = try body["noticed_from"]?.storedNumber() else { return }
        let last = try body.required("noticed_through").storedNumber()
        guard first <= last else { throw body.node.refusal(.outOfRange, "has its blocks in the wrong order") }
        noticed = first...last
    }
}

extension JSONNode {
    fileprivate func storedNumber() throws -> Int64 {
        guard let number = Int64(try string()), (-1..<1 << 60).contains(number) else {
            throw refusal(.outOfRange, "must be a whole number")
        }
        return number
    }

    fileprivate func balance() throws -> BlockBalance {
        let body = try object()
        return try BlockBalance(block: body.required("block").storedNumber(), amount: body.required("amount").amount())
    }

    fileprivate func trouble() throws -> HoldingStatus.Trouble {
        let body = try object()
        guard let cause = HoldingStatus.Trouble.Cause(rawValue: try body.required("cause").string()) else {
            throw refusal(.outOfRange, "has an unknown cause")
        }
        return try HoldingStatus.Trouble(
            cause: cause, balance: body.required("balance").balance(), since: body.required("since_ms").storedNumber(),
            failures: max(0, Int(body.required("failures").storedNumber())),
            difference: body.required("difference").amount(), isShortfall: body.required("shortfall").truth(),
            isAccepted: body.required("accepted").truth())
    }
}

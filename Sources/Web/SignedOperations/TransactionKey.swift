// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Crypto
import FoundationEssentials
import TextFormats

/// The same for every signature of one transaction. A chain executes a transaction once, however often it is signed.
///
/// The transaction ID alone isn't enough: a Bitcoin transaction has the same one on a test network, with another
/// wallet, and with false input amounts. Names and symbols are left out, because new rules can change them.
/// Gateways of different releases compare these keys, so the formula can't change.
package struct TransactionKey: Hashable, Sendable {
    /// A short hash, because a log can have millions.
    private let value: UInt128

    /// nil if the entry identifies neither a transaction nor a request. Such a signature always counts.
    package init?(of entry: LoggedEntry) {
        guard let identifier = entry.transactionID ?? entry.operation else { return nil }
        let intent = entry.intent
        var facts: [JSONValue?] = [
            .string(identifier), entry.json.member("wallet_id"), intent?.member("chain"), intent?.member("chain_id"),
        ]
        for movement in entry.actionsJSON + [intent?.member("fee") ?? .null] {
            for name in ["action", "to", "asset", "amount"] { facts.append(movement.member(name)) }
        }
        value = Digest(bytes: JSONValue.array(facts.map { $0 ?? .null }).compact()).firstHalf
    }

    /// 32 hexadecimal digits.
    package var text: String { Hex.encode((0..<16).reversed().map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }) }
}

/// Tells a transaction's first signature from its repeats.
package struct SeenTransactions: Sendable {
    private var keys: Set<TransactionKey> = []

    package init() {}

    /// Records a signature, and returns whether it is the first of its transaction.
    package mutating func insert(_ signature: SignedOperation) -> Bool {
        guard let key = TransactionKey(of: signature.entry) else { return true }
        return keys.insert(key).inserted
    }
}

/// A SHA-256 hash that is stored without an allocation.
struct Digest: Hashable, Sendable {
    fileprivate let firstHalf: UInt128
    private let secondHalf: UInt128

    fileprivate init(bytes: [UInt8]) {
        let hash = Array(SHA256.hash(data: bytes))
        firstHalf = hash[..<16].reduce(0) { $0 << 8 | UInt128($1) }
        secondHalf = hash[16...].reduce(0) { $0 << 8 | UInt128($1) }
    }

    init(_ texts: [String?]) {
        self.init(bytes: JSONValue.array(texts.map { $0.map(JSONValue.string) ?? .null }).compact())
    }
}

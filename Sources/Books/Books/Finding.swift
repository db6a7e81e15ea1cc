// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import TextFormats

/// Something that keeps a reconciliation from being clean.
package struct Finding: Equatable, Sendable {
    /// How serious it is.
    package enum Kind: Sendable {
        case unexplained
        /// It wasn't checked, and a later run may succeed.
        case interrupted
        /// Some addresses weren't checked. The state file keeps their places, and the next run continues from there.
        case deferred
        /// Money may have left without a signature, and only a person can tell.
        case doubtful
        /// It wasn't checked, and no later run can do better.
        case uncheckable
    }

    package let kind: Kind
    package let sentence: String
    /// As the command line names it; nil if it concerns the logs or the rules.
    package var chain: String?
    package var transaction: String?

    package init(_ kind: Kind, _ sentence: String, chain: String? = nil, transaction: String? = nil) {
        self.kind = kind
        self.sentence = sentence
        self.chain = chain
        self.transaction = transaction
    }

    /// Whether the next run may leave it behind.
    func isSettled(acknowledged: Bool) -> Bool {
        kind == .uncheckable || kind == .deferred || kind != .interrupted && acknowledged
    }

    /// For people.
    package var line: String { "\(kind == .unexplained ? "UNEXPLAINED" : "NOT CHECKED"): \(sentence)" }

    /// For programs.
    package var json: JSONValue {
        .fields([
            "kind": .string(kind == .unexplained ? "unexplained" : "not_checked"), "text": .string(sentence),
            "chain": chain.map(JSONValue.string), "transaction_id": transaction.map(JSONValue.string),
        ])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Intent
import Primitives
import Protocol
import TextFormats

/// Joins the entries of each signature, and finds those that repeat an earlier one. A chain executes a transaction
/// once, however often it is signed.
package struct FirstSignatures: Sendable {
    /// An entry, with those of its movements that are wanted.
    package typealias Part = (entry: AuditEntry, movements: [Movement])

    /// What an entry completes.
    package enum Outcome: Sendable {
        case nothing
        case first([Part])
        case repeated
    }

    /// The first parts of a signature, which wait for the entry that has the id of its transaction.
    private var parts: [Part] = []
    /// Short hashes, because a log can have millions.
    private var seen: Set<UInt128> = []

    package init() {}

    /// Takes the next entry of a log.
    ///
    /// - Parameter movements: nil if the entry is not wanted.
    package mutating func add(_ entry: AuditEntry, _ movements: [Movement]?) -> Outcome {
        if let movements { parts.append((entry, movements)) }
        guard entry.event.kind != .actions else { return .nothing }
        defer { parts = [] }
        guard entry.event.kind == .signature, !parts.isEmpty else { return .nothing }
        guard let identity = Self.identity(of: entry) else { return .first(parts) }
        return seen.insert(identity).inserted ? .first(parts) : .repeated
    }

    /// An id alone is not enough: a transaction of Bitcoin has the same one on a test network, with another wallet,
    /// and with false amounts of its inputs. Names and symbols are left out, because new rules can change them.
    private static func identity(of entry: AuditEntry) -> UInt128? {
        let event = entry.event
        // Typed data, and a transaction that others must still sign, have no id.
        let identifier = event.facts.transaction ?? event.decision.operation.map { Hex.encode($0) }
        // Entries of earlier releases have no amounts that could count twice.
        guard let identifier, event.facts.intent != nil else { return nil }
        var facts: [String?] = [identifier, event.facts.wallet.map { Hex.encode($0) }]
        for movement in entry.movements {
            facts += [movement.place, movement.action, movement.receiver, movement.asset, movement.amount?.description]
        }
        let text = facts.map { $0 ?? "" }.joined(separator: "\0")
        return SHA256.digest(Array(text.utf8)).prefix(16).reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
    }
}

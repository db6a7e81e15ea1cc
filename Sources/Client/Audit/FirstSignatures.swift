// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import AuditLog
import Primitives
import Protocol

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
        // Typed data, and a transaction that others must still sign, have no id.
        let identifier = entry.event.facts.transaction.map { Array($0.utf8) } ?? entry.event.decision.operation
        // Entries of earlier releases have no amounts that could count twice.
        guard let identifier, entry.event.facts.intent != nil else { return .first(parts) }
        let hash = SHA256.digest(identifier).prefix(16).reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
        return seen.insert(hash).inserted ? .first(parts) : .repeated
    }
}

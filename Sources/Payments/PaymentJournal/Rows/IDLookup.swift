// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import SignerAPI
import Synchronization

/// All that the journal is asked before an order with an ID reaches its engine.
package struct IDLookup: Sendable {
    fileprivate let id: PaymentID
    fileprivate let list: String?
    private let caller: String

    package init(of id: PaymentID, inList list: String?, caller: String) {
        self.id = id
        self.list = list
        self.caller = caller
    }

    fileprivate var queries: [Statement] {
        let own = Records.queries(ofID: id) + [Records.query(ofSigned: id), Records.query(ofReviews: id)]
        guard let list else { return own }
        return own + [
            Records.query(ofStoppedList: list, caller: caller), Records.query(ofMarkedList: list, caller: caller),
        ]
    }
}

extension Records {
    fileprivate static func query(ofSigned id: PaymentID) -> Statement {
        Statement("SELECT 1 FROM signed_ids WHERE id = ? LIMIT 1", [id.text])
    }

    /// Whether a signature that is no attempt of a payment has the ID.
    package func hasSigned(_ id: PaymentID) throws -> Bool { try !database.run(Self.query(ofSigned: id)).isEmpty }

    /// Fetches what these lookups will read, and the payments with these effects.
    package func prefetch(_ lookups: [IDLookup], effects: [[UInt8]] = []) throws {
        try database.prefetch { lookups.flatMap(\.queries) + effects.map(Self.query(ofEffect:)) }
    }

    /// Whether the lookup finds nothing at all.
    package func isUnused(_ lookup: IDLookup) throws -> Bool {
        try lookup.queries.allSatisfy { try database.run($0).isEmpty }
    }

    /// Makes the transaction fail with ``IDTaken`` if such a signature has the ID.
    package func requireNoSignature(withID id: PaymentID) throws {
        try database.queue(Self.query(ofSigned: id).expecting(.noRows, else: .idTaken))
    }

    /// Makes the transaction fail with ``IDTaken`` unless the lookup finds nothing at all.
    package func requireUnused(_ lookup: IDLookup) throws {
        for query in lookup.queries { try database.queue(query.expecting(.noRows, else: .idTaken)) }
    }
}

/// The IDs that were unused when a list was checked. Such a row needs no round trip before its first commit. It's only
/// a hint: that commit repeats the lookup, with ``Records/requireUnused(_:)``.
package final class UnusedIDs: Sendable {
    private static let mostKept = 2 * ListToCheck.mostRows

    private let lists = Mutex<[String: String]>([:])

    /// Keeps the IDs of a check, each with its list.
    package func add(_ lookups: [IDLookup]) {
        lists.withLock { lists in
            if lists.count + lookups.count > Self.mostKept { lists = [:] }
            for lookup in lookups { lists[lookup.id.text] = lookup.list ?? "" }
        }
    }

    /// Whether it has the ID for this list. Afterwards, it doesn't have the ID.
    package func take(_ lookup: IDLookup) -> Bool {
        lists.withLock { $0.removeValue(forKey: lookup.id.text) } == lookup.list ?? ""
    }

    /// For IDs that are being used otherwise.
    package func remove(_ ids: [PaymentID]) { lists.withLock { for id in ids { $0[id.text] = nil } } }

    /// After a list was rejected, a hint was wrong, or a term has ended.
    package func removeAll() { lists.withLock { $0 = [:] } }
}

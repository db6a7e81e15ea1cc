// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// The inbox's entries with their indexes, so that the cost of one request doesn't depend on how many others wait.
struct InboxTable: Sendable {
    /// An entry with its sizes. It's a class because scans would otherwise copy each entry.
    final class Row: Sendable {
        let entry: InboxEntry
        /// Of its JSON.
        let size: InboxSize
        /// The same without approvals, which aren't the caller's doing.
        let requestSize: InboxSize

        init(_ entry: InboxEntry) {
            var bare = entry
            bare.isStale = false
            self.entry = bare
            size = InboxSize(count: 1, bytes: bare.json.count)
            bare.approvals = []
            requestSize = entry.approvals.isEmpty ? size : InboxSize(count: 1, bytes: bare.json.count)
        }
    }

    /// What entries can be looked up by. None of these ever changes for an entry.
    enum Index: Hashable, Sendable {
        case key([UInt8])
        case payment(Payment)
        /// Of any caller.
        case paymentID(String)
    }

    /// A caller's requests for one run, or for any.
    struct Origin: Hashable, Sendable {
        let caller: String
        let run: [UInt8]?
    }

    private var byIdentifier: [[UInt8]: (row: Row, revision: UInt64)] = [:]
    /// The oldest first.
    private var indexed: [Index: [Row]] = [:]
    private var nextExpiry = Int64.max
    /// The entries that have changed or made room since ``takeUnsaved()``.
    private var unsaved: Set<[UInt8]> = []
    private(set) var size = InboxSize()
    /// Of the open requests that haven't lost the grant.
    private(set) var openSizes: [Origin: InboxSize] = [:]
    /// Each change gets the next one. The first is random, so a revision from before a restart is outside the range.
    private(set) var revisions: ClosedRange<UInt64>

    init() {
        let first = UInt64.random(in: 1..<(1 << 63))
        revisions = first...first
    }

    // MARK: Reading

    /// In no order.
    var rows: [Row] { byIdentifier.values.map(\.row) }

    func row(_ identifier: [UInt8]) -> Row? { byIdentifier[identifier]?.row }

    /// The oldest first.
    func entries(with index: Index) -> [InboxEntry] { indexed[index]?.map(\.entry) ?? [] }

    /// The requests with a payment's ID, by its caller or from its address.
    func entries(of payment: CallersPayment) -> [InboxEntry] {
        entries(with: .paymentID(payment.identifier)).filter { payment.isSame(as: $0.callersPayment) }
    }

    func newest(with index: Index) -> InboxEntry? { indexed[index]?.last?.entry }

    /// The next changes after a revision, until they reach a size. For an unknown revision, every entry is a change.
    func changes(after known: UInt64, untilBytes limit: Int) -> (entries: [InboxEntry], revision: UInt64) {
        let start = revisions.contains(known) ? known : revisions.lowerBound
        var (entries, bytes) = ([InboxEntry](), 0)
        for change in byIdentifier.values.filter({ $0.revision > start }).sorted(by: { $0.revision < $1.revision }) {
            entries.append(change.row.entry)
            bytes += change.row.size.bytes
            if bytes >= limit { return (entries, change.revision) }
        }
        return (entries, revisions.upperBound)
    }

    // MARK: Changing

    /// Adds or replaces an entry, whether or not there is room.
    mutating func put(_ row: Row) {
        let entry = row.entry
        remove(entry.identifier)
        revisions = revisions.lowerBound...revisions.upperBound + 1
        byIdentifier[entry.identifier] = (row, revisions.upperBound)
        for index in entry.indexes {
            let previous = indexed[index]?.lastIndex { $0.entry.precedes(entry) }
            indexed[index, default: []].insert(row, at: previous.map { $0 + 1 } ?? 0)
        }
        size += row.size
        if let origin = entry.openOrigin { openSizes[origin, default: .zero] += row.requestSize }
        nextExpiry = min(nextExpiry, entry.text.validUntil)
    }

    mutating func remove(_ identifier: [UInt8]) {
        unsaved.insert(identifier)
        guard let row = byIdentifier.removeValue(forKey: identifier)?.row else { return }
        for index in row.entry.indexes {
            indexed[index]?.removeAll { $0 === row }
            if indexed[index]?.isEmpty == true { indexed[index] = nil }
        }
        size -= row.size
        guard let origin = row.entry.openOrigin else { return }
        let left = openSizes[origin, default: .zero] - row.requestSize
        openSizes[origin] = left == .zero ? nil : left
    }

    mutating func removeExpired(at now: Int64) {
        guard nextExpiry <= now else { return }
        for row in rows where row.entry.text.validUntil <= now { remove(row.entry.identifier) }
        nextExpiry = rows.map(\.entry.text.validUntil).min() ?? .max
    }

    /// The changes since the last call.
    mutating func takeUnsaved() -> StoredInbox {
        let changed = exchange(&unsaved, with: [])
        return StoredInbox(
            entries: changed.compactMap { row($0) }.oldestFirst, removed: Array(changed).filter { row($0) == nil })
    }
}

extension [InboxTable.Row] {
    var oldestFirst: [InboxEntry] { sorted { $0.entry.precedes($1.entry) }.map(\.entry) }
}

extension InboxEntry {
    fileprivate var indexes: [InboxTable.Index] {
        let always: [InboxTable.Index] = [.key(key), .payment(payment)]
        return text.paymentID.map { always + [.paymentID($0)] } ?? always
    }

    /// nil unless it counts toward its caller's share while its run lasts.
    var openOrigin: InboxTable.Origin? {
        isOpen && !hasLostGrant ? InboxTable.Origin(caller: text.caller, run: text.flexible?.run) : nil
    }
}

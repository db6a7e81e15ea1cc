// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI

/// A number of entries, and the bytes of their JSON.
struct InboxSize: AdditiveArithmetic, Sendable {
    static let zero = InboxSize()

    var count = 0
    var bytes = 0

    static func + (left: Self, right: Self) -> Self {
        Self(count: left.count + right.count, bytes: left.bytes + right.bytes)
    }

    static func - (left: Self, right: Self) -> Self {
        Self(count: left.count - right.count, bytes: left.bytes - right.bytes)
    }

    func share(of limit: Self) -> Double {
        max(Double(count) / Double(limit.count), Double(bytes) / Double(limit.bytes))
    }

    func fits(in limit: Self) -> Bool { count <= limit.count && bytes <= limit.bytes }
}

/// Decides whether an entry fits in the inbox, and which entries make room for it.
struct InboxRoom: Sendable {
    /// With a warning added to each entry, `GET /inbox` stays below the 16 MiB that the tool reads.
    static let total = InboxSize(count: 6144, bytes: 14 << 20)
    /// New requests leave room for approvals.
    static let forRequests = InboxSize(count: total.count, bytes: 12 << 20)
    /// Half, so that a stolen key blocks no other caller.
    static let forOneCaller = InboxSize(count: forRequests.count / 2, bytes: forRequests.bytes / 2)
    /// The part of both limits that lists can't use, so that no list blocks an urgent payment.
    static let reserve = InboxSize(count: 256, bytes: 512 << 10)
    /// Making room scans the inbox, so it frees enough for the next requests too.
    private static let slack = InboxSize(count: 64, bytes: 128 << 10)

    /// Why an entry can leave, from the smallest loss to the greatest.
    private enum Loss: Comparable {
        case replaced
        case outdated
        case decided
        case ended
        case staleWithApprovalsOrWarning
    }

    /// The runs that responded at the last look; nil before it.
    var runs: Set<[UInt8]>?
    var rules = RulesInForce.unknown

    /// How much open requests take of the nearest limit, from 0 to 1. Other entries make room.
    func usedShare(of table: InboxTable) -> Double {
        let open = table.openSizes.filter { !hasEnded($0.key.run) }.map { ($0.key.caller, $0.value) }
        let byCaller = Dictionary(open, uniquingKeysWith: +).values
        let total = byCaller.reduce(InboxSize.zero, +).share(of: Self.forRequests)
        return byCaller.reduce(total) { max($0, $1.share(of: Self.forOneCaller)) }
    }

    /// The entries that must leave for a new one; nil if it doesn't fit.
    func evictions(forNew new: InboxTable.Row, in table: InboxTable) -> [InboxTable.Row]? {
        var room = self
        if let run = new.entry.text.flexible?.run { room.runs?.insert(run) }
        let reserve = new.entry.list == nil ? InboxSize.zero : Self.reserve
        guard let own = room.evictionsOfCaller(of: new, in: table, limit: Self.forOneCaller - reserve) else {
            return nil
        }
        let size = own.reduce(table.size + new.size) { $0 - $1.size }
        let others = Self.evictions(reducing: size, to: Self.forRequests - reserve, by: \.size) {
            let gone = Set(own.map(\.entry.identifier))
            return room.spares(in: table, for: new.entry).filter { !gone.contains($0.entry.identifier) }
        }
        return others.map { own + $0 }
    }

    /// The same for an entry that was admitted earlier, and has grown or comes from the disk.
    func evictions(forAdmitted row: InboxTable.Row, in table: InboxTable) -> [InboxTable.Row]? {
        let before = table.row(row.entry.identifier)?.size ?? .zero
        return Self.evictions(reducing: table.size - before + row.size, to: Self.total, by: \.size) {
            spares(in: table, for: row.entry)
        }
    }

    /// An outdated entry can open again, so it counts for its caller until it leaves.
    private func evictionsOfCaller(of new: InboxTable.Row, in table: InboxTable, limit: InboxSize) -> [InboxTable.Row]?
    {
        func counts(_ origin: InboxTable.Origin?) -> Bool {
            origin?.caller == new.entry.text.caller && !hasEnded(origin?.run)
        }
        guard counts(new.entry.openOrigin) else { return [] }
        let size = table.openSizes.filter { counts($0.key) }.values.reduce(new.requestSize, +)
        return Self.evictions(reducing: size, to: limit, by: \.requestSize) {
            spares(in: table, for: new.entry).filter { counts($0.entry.openOrigin) }
        }
    }

    private static func evictions(
        reducing size: InboxSize, to limit: InboxSize, by measure: (InboxTable.Row) -> InboxSize,
        spares: () -> [InboxTable.Row]
    ) -> [InboxTable.Row]? {
        guard !size.fits(in: limit) else { return [] }
        var (left, evicted) = (size, [InboxTable.Row]())
        for spare in spares() where !left.fits(in: limit - slack) {
            left -= measure(spare)
            evicted.append(spare)
        }
        return left.fits(in: limit) ? evicted : nil
    }

    /// The entries that can leave, in the order in which they do.
    private func spares(in table: InboxTable, for new: InboxEntry) -> [InboxTable.Row] {
        let spares = table.rows.compactMap { row -> (row: InboxTable.Row, loss: Loss)? in
            guard row.entry.identifier != new.identifier else { return nil }
            let loss = loss(of: row.entry) { $0 == new.payment ? new : table.newest(with: .payment($0)) }
            return loss.map { (row, $0) }
        }
        return spares.sorted { $0.loss == $1.loss ? $0.row.entry.precedes($1.row.entry) : $0.loss < $1.loss }.map(\.row)
    }

    /// nil if the entry must stay.
    private func loss(of entry: InboxEntry, newest: (Payment) -> InboxEntry?) -> Loss? {
        guard entry.isUndecided else { return entry.warnsOfSilentRun ? .staleWithApprovalsOrWarning : .decided }
        let hasEnded = entry.hasLostGrant || hasEnded(entry.text.flexible?.run)
        guard hasEnded || entry.isWithdrawn || rules.outdate(entry) else { return nil }
        let mayBeSigned = hasEnded && entry.count() >= entry.text.needed
        if let successor = newest(entry.payment), entry.precedes(successor), successor.rejection == nil {
            let needsWarning = mayBeSigned || entry.warning != nil
            if successor.warning != nil || !needsWarning { return .replaced }
        }
        // Nothing else could warn the approvers of its payment's next request.
        guard !mayBeSigned else { return nil }
        guard entry.approvals.isEmpty, entry.warning == nil else { return .staleWithApprovalsOrWarning }
        return hasEnded ? .ended : .outdated
    }

    private func hasEnded(_ run: [UInt8]?) -> Bool {
        guard let run, let runs else { return false }
        return !runs.contains(run)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import EnclaveCore
import Intent
import Protocol
import Rules
import TextFormats
import Wallets

/// Decides when a run with the key writes its counts, and what it writes.
struct GrantKeeper: Sendable {
    /// A caller may repeat these after a restart, and they do not count again.
    private static let rememberedOperations = 64
    private static let rewriteAfter = TimeSpan(milliseconds: 60_000)

    /// What each budget may still sign without a write. The disk always has at least this as its reserve.
    private var room: [Budget.Identity: WholeUnits] = [:]
    /// The oldest first.
    private var recentOperations: [InlineDigest]
    /// Of a grant that this machine has lost.
    private var lostCounts: Ledger?
    private var lastSeen: Clocks
    private var writtenAt: Uptime

    /// Begins when the key arrives.
    ///
    /// - Parameter grant: gets the one of the record, if that has one.
    init(restoring record: CountsRecord, above floor: RulesFloor, into grant: inout Grant?, _ now: Clocks) {
        lastSeen = now
        writtenAt = now.uptime
        recentOperations = record.counts.operationNames.suffix(Self.rememberedOperations)
        let ledger = record.ledger(at: now.uptime)
        guard let stored = record.grant else {
            lostCounts = ledger
            return
        }
        grant = Grant(
            terms: stored.terms, endsAt: now.uptime + stored.endsIn, lowestVersion: floor.lowestVersion, ledger: ledger)
    }

    /// Whether the record must be written again to stay fresh.
    func isDue(_ record: CountsRecord, _ now: Clocks) -> Bool {
        let wallHasMoved = max(now.wall - record.time, record.time - now.wall)
        return now.uptime - writtenAt >= Self.rewriteAfter || wallHasMoved >= Self.rewriteAfter
    }

    /// Members may have replaced the grant of a machine that stood still. In a paused virtual machine, only the wall
    /// clock shows that.
    ///
    /// - Returns: whether the grant was dropped.
    mutating func dropIfSuspended(_ grant: inout Grant?, _ now: Clocks) -> Bool {
        let pause = max(now.uptime - lastSeen.uptime, now.wall - lastSeen.wall)
        lastSeen = now
        guard pause > .freshState, let lost = grant.take() else { return false }
        lostCounts = lost.ledger
        return true
    }

    mutating func applyLostCounts(to grant: inout Grant?, _ now: Clocks) {
        guard let own = grant?.ledger, let lost = lostCounts.take() else { return }
        let higher = CarriedCounts.higher(
            CarriedCounts(own, operations: [], at: now.uptime), CarriedCounts(lost, operations: [], at: now.uptime))
        grant?.ledger = higher.ledger(at: now.uptime)
    }

    /// Takes a payment from the reserve. If that is too small, it writes the payment and a new reserve.
    mutating func cover(
        _ reservation: Ledger.Reservation, of budgets: [Budget], in grant: Grant?, _ now: Clocks,
        with writer: inout StateWriter
    ) throws(EnclaveError) {
        recentOperations.append(reservation.operation)
        if recentOperations.count > Self.rememberedOperations { recentOperations.removeFirst() }
        let charges = reservation.charges
        if charges.allSatisfy({ $0.amount <= room[$0.budget, default: .zero] }) {
            for charge in charges { room[charge.budget] = room[charge.budget]?.reduced(by: charge.amount) }
            return
        }
        var reserve = room
        for budget in budgets where charges.contains(where: { $0.budget == budget.identity }) {
            reserve[budget.identity] = budget.onePercent
        }
        try write(grant, reserving: reserve, now, with: &writer)
    }

    mutating func write(
        _ grant: Grant?, reserving reserve: [Budget.Identity: WholeUnits] = [:], _ now: Clocks,
        with writer: inout StateWriter
    ) throws(EnclaveError) {
        var record = CountsRecord()
        record.time = max(Moment(milliseconds: 0), now.wall)
        record.reserve = reserve
        if let grant {
            // A grant from a peer has the true counts.
            lostCounts = nil
            record.grant = CountsRecord.StoredGrant(terms: grant.terms, endsIn: max(.zero, grant.endsAt - now.uptime))
            record.counts = CarriedCounts(grant.ledger, operations: Array(Set(recentOperations)), at: now.uptime)
        } else if let lostCounts {
            record.counts = CarriedCounts(lostCounts, operations: [], at: now.uptime)
        }
        // After a failed write, the disk may have either reserve.
        room = [:]
        writer.counts = record
        try writer.flush()
        room = reserve
        writtenAt = now.uptime
    }
}

extension Budget {
    /// Of the limit, rounded down to the asset's smallest unit.
    fileprivate var onePercent: WholeUnits {
        let exact = WholeUnits(limit.smallestUnits, decimals: limit.decimals + 2)
        let decimals = assets.map(\.decimals).max() ?? limit.decimals
        return WholeUnits(exact.amount(decimals: decimals), decimals: decimals)
    }
}

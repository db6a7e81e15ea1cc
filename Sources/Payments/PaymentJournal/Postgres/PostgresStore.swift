// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging

/// A journal in PostgreSQL, which several signers can share. Only the one with the advisory lock writes.
///
/// The lock belongs to the very session that commits. So a signer that has lost it cannot commit, however late it
/// notices, and a term never outlasts that session.
final class PostgresStore: JournalStore {
    /// After a restart of the server, the last sender goes first, because only it knows the last commit.
    private static let headStartOfSender = Duration.seconds(3)

    private enum Role {
        case disconnected(JournalFault)
        case standby(JournalLocks, until: ContinuousClock.Instant)
        case sender(JournalLocks, JournalHistory.Mark, Takeover)
    }

    private(set) var continuity = Continuity.intact
    var reachesGateway = true
    private let url: PostgresURL
    private let logger: Logger
    private var role = Role.disconnected(.disconnected("there is no connection yet"))
    /// The newest commit that this process has made or seen.
    private var witnessed: JournalHistory.Mark?
    /// This process's term, until it learns of a later one.
    private var tenure: Takeover.Tenure?
    private var key = SignerKey.random(in: JournalLocks.keys)
    private var wasStandby = false

    init(_ url: PostgresURL, logger: Logger) {
        self.url = url
        self.logger = logger
    }

    var term: Term? {
        if case .sender(_, let mark, _) = role { mark.term } else { nil }
    }

    /// Fails at once without a connection. Only ``check(afterFault:)`` waits for a new one.
    func transaction<Value>(writes: Bool, _ work: (Records) throws -> Value) throws -> Value {
        try disconnectingAfterFaults {
            switch role {
            case .disconnected(let fault): throw fault
            case .sender(let locks, var mark, let takeover) where writes:
                let database = locks.database
                let value = try database.transaction(writes: true) {
                    try JournalHistory(database: database).countCommit(after: mark)
                    return try work(Records(database: database))
                }
                mark.commits += 1
                role = .sender(locks, mark, takeover)
                witnessed = mark
                tenure?.mark = mark
                return value
            case .sender(let locks, _, _), .standby(let locks, _):
                return try locks.database.transaction(writes: false) { try work(Records(database: locks.database)) }
            }
        }
    }

    /// It is also the sign of life that keeps the session.
    func check(afterFault: Bool) throws {
        let obstacle = try disconnectingAfterFaults { () throws -> JournalFault? in
            if case .disconnected = role {
                let database = try PostgresDatabase.open(url, writes: true)
                try PostgresSchema.createIfMissing(in: database)
                role = .standby(JournalLocks(database), until: .now + (wasStandby ? Self.headStartOfSender : .zero))
            }
            switch role {
            case .disconnected(let fault): return fault
            case .standby(let locks, let end):
                return try standBy(with: locks, mayTakeOver: end <= .now, afterFault: afterFault)
            case .sender(let locks, let mark, let takeover):
                try continueTerm(with: locks, at: mark, after: takeover)
                return nil
            }
        }
        if let obstacle { throw obstacle }
    }

    private func continueTerm(
        with locks: JournalLocks, at mark: JournalHistory.Mark, after takeover: Takeover
    )
        throws
    {
        let database = locks.database
        guard try database.run("SELECT 1 WHERE current_setting('transaction_read_only')::boolean").isEmpty else {
            throw JournalFault.disconnected("the database is read-only")
        }
        guard try JournalHistory(database: database).newestMark() == mark else { throw JournalFault.changedByOthers }
        let peers = try locks.peers()
        tenure?.standbys = peers.keys.subtracting([key])
        if continuity == .failedOver(.awaitsStandbys) {
            continuity = takeover.continuity(withStandbys: peers.keys)
        }
        guard yields(to: peers) else { return }
        tenure = nil
        try locks.announce(key, isCandidate: false)
        try locks.releaseSenderLock()
        role = .standby(locks, until: .now)
        logger.warning("this signer cannot reach its gateway, so it has left the journal lock to a standby that can")
    }

    private func yields(to peers: JournalLocks.Peers) -> Bool { !reachesGateway && peers.hasCandidate }

    /// - Returns: what keeps every signer from writing. The session then stays open for reads.
    private func standBy(with locks: JournalLocks, mayTakeOver: Bool, afterFault: Bool) throws -> JournalFault? {
        try witness(JournalHistory(database: locks.database))
        let peers = try locks.peers()
        let wantsLock = mayTakeOver && !peers.hasSender && !yields(to: peers)
        var obstacle = peers.blockage
        if obstacle == nil, afterFault || wantsLock, try !locks.database.hasRoom(for: PostgresSchema.testOfRoom) {
            obstacle = .full
        }
        try locks.announce(key, isCandidate: reachesGateway && obstacle == nil)
        if let obstacle { return obstacle }
        if wantsLock, try locks.takeSenderLock() {
            try beginTerm(with: locks, standbys: peers.keys.subtracting([key]))
        } else if !exchange(&wasStandby, with: true) {
            logger.info("this signer is a standby; it takes over automatically if the active signer stops")
        }
        return nil
    }

    /// Compares the journal with what this process remembers.
    private func witness(_ history: JournalHistory) throws {
        if let mark = witnessed, try !history.includes(mark) {
            // The old key would tell the sender that this process misses nothing.
            key = SignerKey.random(in: JournalLocks.keys)
            tenure = nil
            try history.markAsOutdated()
            witnessed = nil
        }
        witnessed = try history.newestMark() ?? witnessed
        if witnessed?.term != tenure?.mark.term { tenure = nil }
    }

    private func beginTerm(with locks: JournalLocks, standbys: Set<SignerKey>) throws {
        // A newer release may have migrated the journal since this session began.
        try PostgresSchema.requireOwn(locks.database)
        let (mark, finding) = try JournalHistory(database: locks.database).beginTerm()
        let takeover = Takeover(finding: finding, previous: tenure)
        role = .sender(locks, mark, takeover)
        continuity = takeover.continuity(withStandbys: standbys)
        tenure = Takeover.Tenure(mark: mark, standbys: standbys)
        witnessed = mark
        wasStandby = false
        logger.info("this signer has acquired the journal lock and is now the sender")
    }

    /// Closing the session also hands the lock to a signer that may fare better.
    private func disconnectingAfterFaults<Value>(_ work: () throws -> Value) throws -> Value {
        do {
            return try work()
        } catch let fault as JournalFault {
            role = .disconnected(fault)
            throw fault
        }
    }
}

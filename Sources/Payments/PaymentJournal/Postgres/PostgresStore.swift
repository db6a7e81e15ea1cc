// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Logging
import Timing

/// A journal in PostgreSQL, which several signers can share. Only the one with the advisory lock writes.
///
/// The lock belongs to the very session that commits. So a signer that has lost it cannot commit, however late it
/// notices, and a term never outlasts that session.
final class PostgresStore: JournalStore {
    /// After a restart of the server, the last sender goes first, because only it knows the last commit.
    private static let headStartOfSender = Duration.seconds(3)

    private enum Role {
        case disconnected(JournalFault)
        case standby(JournalLocks, until: Instant)
        case sender(JournalLocks, JournalHistory.Mark)
    }

    var reachesGateway = true
    private let url: PostgresURL
    /// Of the signer's addresses.
    private let keys: [Int64]
    private let clock: any SignerClock
    private let logger: Logger
    private var role = Role.disconnected(.disconnected("there is no connection yet"))
    /// The newest commit that this process has made or seen.
    private var witnessed: JournalHistory.Mark?
    private var wasStandby = false

    init(_ url: PostgresURL, for addresses: [[UInt8]] = [], clock: any SignerClock, logger: Logger) {
        self.url = url
        keys = addresses.map(JournalLocks.key)
        self.clock = clock
        self.logger = logger
    }

    var term: Term? { mark?.term }

    var mark: JournalMark? {
        if case .sender(_, let mark) = role { mark } else { nil }
    }

    /// Fails at once without a connection. Only ``check(afterFault:)`` waits for a new one.
    func transaction<Value>(writes: Bool, _ work: (Records) throws -> Value) throws -> Value {
        try disconnectingAfterFaults {
            switch role {
            case .disconnected(let fault): throw fault
            case .sender(let locks, var mark) where writes:
                let database = locks.database
                let value = try database.transaction(writes: true) {
                    try JournalHistory(database: database).countCommit(after: mark)
                    return try work(Records(database: database))
                }
                mark.commits += 1
                role = .sender(locks, mark)
                witnessed = mark
                return value
            case .sender(let locks, _):
                return try locks.database.readAsOnlyWriter { try work(Records(database: locks.database)) }
            case .standby(let locks, _):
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
                let delay = wasStandby ? Self.headStartOfSender : .zero
                role = .standby(JournalLocks(database), until: clock.instant + delay)
            }
            switch role {
            case .disconnected(let fault): return fault
            case .standby(let locks, let end):
                return try standBy(with: locks, mayTakeOver: end <= clock.instant, afterFault: afterFault)
            case .sender(let locks, let mark):
                try continueTerm(with: locks, at: mark)
                return nil
            }
        }
        if let obstacle { throw obstacle }
    }

    private func continueTerm(with locks: JournalLocks, at mark: JournalHistory.Mark) throws {
        let database = locks.database
        let readOnly = Statement("SELECT 1 WHERE current_setting('transaction_read_only')::boolean")
        try database.readAsOnlyWriter {
            try database.prefetch { [readOnly, JournalHistory.newestMarkQuery] }
            guard try database.run(readOnly).isEmpty else {
                throw JournalFault.disconnected("the database is read-only")
            }
            guard try JournalHistory(database: database).newestMark() == mark else {
                throw JournalFault.changedByOthers
            }
        }
        guard !reachesGateway, try yields(to: locks.peers()) else { return }
        try locks.announce(keys, isCandidate: false)
        try locks.releaseSenderLock()
        role = .standby(locks, until: clock.instant)
        logger.warning("this signer cannot reach its gateway, so it has left the journal lock to a standby that can")
    }

    private func yields(to peers: JournalLocks.Peers) -> Bool { !reachesGateway && peers.hasCandidate }

    /// - Returns: what keeps every signer from writing. The session then stays open for reads.
    private func standBy(with locks: JournalLocks, mayTakeOver: Bool, afterFault: Bool) throws -> JournalFault? {
        try witness(JournalHistory(database: locks.database))
        let peers = try locks.peers()
        let wantsLock = mayTakeOver && !peers.hasSender && !yields(to: peers)
        // As a standby, it would take the lock at the sender's next restart, and leave that one's wallets unserved.
        let isForeign = !keys.isEmpty && !peers.senderKeys.isEmpty && peers.senderKeys.isDisjoint(with: keys)
        var obstacle = isForeign ? .otherWallets : peers.blockage
        if obstacle == nil, afterFault || wantsLock, try !locks.database.hasRoom(for: PostgresSchema.testOfRoom) {
            obstacle = .full
        }
        try locks.announce(keys, isCandidate: reachesGateway && obstacle == nil)
        if let obstacle { return obstacle }
        if wantsLock, try locks.takeSenderLock() {
            try beginTerm(with: locks)
        } else if !exchange(&wasStandby, with: true) {
            logger.info("this signer is a standby; it takes over automatically if the active signer stops")
        }
        return nil
    }

    /// Compares the journal with what this process remembers.
    private func witness(_ history: JournalHistory) throws {
        if let mark = witnessed, try !history.includes(mark) {
            try history.markAsOutdated()
            witnessed = nil
        }
        witnessed = try history.newestMark() ?? witnessed
    }

    private func beginTerm(with locks: JournalLocks) throws {
        // A newer release may have migrated the journal since this session began.
        try PostgresSchema.requireOwn(locks.database)
        let mark = try JournalHistory(database: locks.database).beginTerm()
        role = .sender(locks, mark)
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

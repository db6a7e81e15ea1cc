// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// The advisory locks of one session. They elect the sender, and show the signers to each other without a write.
final class JournalLocks {
    /// What the locks of the other sessions show.
    struct Peers {
        /// Those of the sender's first addresses.
        var senderKeys: Set<Int64> = []
        var hasSender = false
        /// Whether one of them reaches its gateway, and could send.
        var hasCandidate = false
        /// Set if the sender's session has outlasted the time for which its signer waits.
        var blockage: JournalFault?
    }

    private enum Purpose: Int64 {
        case sender, schema, candidate
    }

    /// A lock's second number is a ``Purpose``, or the key of an address.
    private static let keys: Range<Int64> = 256..<2_147_483_648
    /// Locks use the server's shared memory.
    private static let mostKeys = 32
    /// The first number of each lock: "rncl".
    private static let space = 0x726E_636C
    private static let survey = """
        SELECT objid::bigint AS key, coalesce(wait_event = 'SyncRep', false) AS awaits_replica, pid,
            greatest(extract(epoch FROM clock_timestamp() - state_change), 0)::bigint AS seconds
        FROM pg_locks LEFT JOIN pg_stat_activity USING (pid)
        WHERE locktype = 'advisory' AND classid = \(space) AND objsubid = 2 AND granted AND pid <> pg_backend_pid()
            AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        """

    let database: PostgresDatabase
    private var shared: Set<Int64> = []

    init(_ database: PostgresDatabase) { self.database = database }

    /// It lasts until the end of the transaction.
    static func lockSchema(in database: PostgresDatabase) throws(JournalFault) {
        try database.run("SELECT pg_advisory_xact_lock(\(space), \(Purpose.schema.rawValue))")
    }

    func takeSenderLock() throws(JournalFault) -> Bool {
        try !database.run("SELECT 1 WHERE pg_try_advisory_lock(\(Self.space), \(Purpose.sender.rawValue))").isEmpty
    }

    func releaseSenderLock() throws(JournalFault) {
        try database.run("SELECT pg_advisory_unlock(\(Self.space), \(Purpose.sender.rawValue))")
    }

    static func key(of address: [UInt8]) -> Int64 {
        let number = address.suffix(7).reduce(0) { $0 << 8 | Int64($1) }
        return keys.lowerBound + number % Int64(keys.count)
    }

    /// Replaces what this session shows to its peers.
    func announce(_ keys: [Int64], isCandidate: Bool) throws(JournalFault) {
        let wanted = Set(keys.prefix(Self.mostKeys) + (isCandidate ? [Purpose.candidate.rawValue] : []))
        for each in shared.subtracting(wanted) {
            try database.run("SELECT pg_advisory_unlock_shared(\(Self.space), ?)", [each])
        }
        for each in wanted.subtracting(shared) {
            try database.run("SELECT pg_advisory_lock_shared(\(Self.space), ?)", [each])
        }
        shared = wanted
    }

    func peers() throws(JournalFault) -> Peers {
        var peers = Peers()
        var (keys, sender) = ([Int64: Set<Int64>](), Int64?.none)
        for row in try database.run(Self.survey) {
            let (key, process): (Int64, Int64) = try (row["key"], row["pid"])
            switch Purpose(rawValue: key) {
            case .sender:
                sender = process
                peers.hasSender = true
                peers.blockage = try Self.blockage(by: row)
            case .candidate: peers.hasCandidate = true
            case .schema: break
            case nil: keys[process, default: []].insert(key)
            }
        }
        peers.senderKeys = sender.flatMap { keys[$0] } ?? []
        return peers
    }

    /// No timeout ends a wait for a replica. Ending that session would reveal a commit that a failover can still lose,
    /// and the next one would wait too, so it's only reported.
    private static func blockage(by sender: Row) throws(JournalFault) -> JournalFault? {
        let limit = Int64(PostgresDatabase.timeLimitSeconds)
        let seconds: Int64 = try sender["seconds"]
        let awaitsReplica: Bool = try sender["awaits_replica"]
        if awaitsReplica, seconds >= limit { return .unreplicated }
        guard seconds >= 2 * limit else { return nil }
        let process: Int64 = try sender["pid"]
        return .disconnected("an abandoned session has its lock; end it with SELECT pg_terminate_backend(\(process))")
    }
}

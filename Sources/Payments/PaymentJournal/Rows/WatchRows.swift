// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import ChainNaming
package import Networks
package import TextFormats

/// What a journal remembers of watching deposits.
package struct StoredWatch: Equatable, Sendable {
    package let seedType: String
    package let began: Moment
    /// The highest number that a backend has ever named.
    package let highest: Int64
    /// The highest one up to that with a deposit, other than dust; 0 without any.
    package let highestFunded: Int64
    /// The last `highest` of a backend's poll.
    package let heard: Int64?
    package let heardAt: Moment?
}

/// A watched wallet's address on one network. Nothing in it is verified.
package struct StoredWallet: Equatable, Sendable {
    /// Counts the wallets of all networks from 1, in the order in which they were added.
    package let row: Int64
    package let network: Network
    /// Counts the wallets of its network from 0, without gaps.
    package let position: Int64
    /// Its seed data.
    package let data: [UInt8]
    package let address: [UInt8]
    /// The signature of its `AddressProof`.
    package let proof: [UInt8]

    /// It follows from the seed data, so the proof covers it.
    package var number: Int64? { Self.number(in: data) }

    /// nil unless the seed data is a customer's number.
    package static func number(in data: [UInt8]) -> Int64? {
        CustomerNumber.of(seedData: String(decoding: data, as: UTF8.self))
    }
}

extension StoredWallet {
    fileprivate init(_ stored: Row) throws {
        guard let network = Network(named: try stored["network"]) else {
            throw JournalFault.damaged("the column network has an invalid value")
        }
        try self.init(
            row: stored["number"], network: network, position: stored["position"], data: stored["data"],
            address: stored["address"], proof: stored["proof"])
    }
}

extension Records {
    // MARK: The watch

    /// nil unless a signer with `--deposits-since` has used this journal.
    package func watch() throws -> StoredWatch? {
        guard let row = try database.run("SELECT * FROM deposit_watch WHERE number = 1").first else { return nil }
        return try StoredWatch(
            seedType: row["seed_type"], began: row["began_ms"], highest: row["highest"],
            highestFunded: row["highest_funded"], heard: row["heard"], heardAt: row["heard_ms"])
    }

    /// nil until the journal has watched an address. From then on, only credited money of this type may be swept.
    package func watchedSeedType() throws -> String? {
        let sql = "SELECT seed_type FROM deposit_watch WHERE highest > 0 OR EXISTS (SELECT 1 FROM deposit_wallets)"
        return try database.run(sql).first.map { try $0["seed_type"] }
    }

    /// Changes nothing if the journal has watched an address, so compare the seed type of the result.
    package func beginWatch(of seedType: String, at now: Moment) throws -> StoredWatch {
        if try watchedSeedType() == nil {
            try database.queue(
                """
                INSERT INTO deposit_watch VALUES (1, ?, ?, 0, 0, NULL, NULL)
                ON CONFLICT (number) DO UPDATE SET seed_type = excluded.seed_type
                """, [seedType, now])
        }
        guard let watch = try watch() else { throw JournalFault.damaged("the row of deposit_watch is missing") }
        return watch
    }

    /// Never lowers it.
    package func raiseHighest(to number: Int64) throws {
        try database.queue("UPDATE deposit_watch SET highest = ?1 WHERE highest < ?1", [number])
    }

    /// Records a backend's poll, which also raises the highest number.
    package func noteHeard(highest: Int64, at now: Moment) throws {
        try raiseHighest(to: highest)
        try database.queue("UPDATE deposit_watch SET heard = ?, heard_ms = ?", [highest, now])
    }

    /// For a deposit that has arrived at this address.
    func noteFunded(_ address: [UInt8]) throws {
        let customer = "(SELECT max(customer) FROM deposit_wallets WHERE address = ?1)"
        try database.queue(
            "UPDATE deposit_watch SET highest_funded = \(customer) "
                + "WHERE \(customer) BETWEEN highest_funded AND highest",
            [address])
    }

    // MARK: Each chain's position

    /// nil before the chain's first round.
    package func scan(of chain: ChainName) throws -> String? {
        try database.run("SELECT body FROM deposit_scans WHERE chain_id = ?", [chain.id]).first.map { try $0["body"] }
    }

    /// Belongs in the transaction that stores what the round has found.
    package func store(scan body: String, of chain: ChainName) throws {
        try database.queue(
            "INSERT INTO deposit_scans VALUES (?, ?) ON CONFLICT (chain_id) DO UPDATE SET body = excluded.body",
            [chain.id, body])
    }

    // MARK: Wallets

    /// Adds a wallet after the others, or replaces the address and the proof of the one with this seed data.
    package func storeWallet(data: [UInt8], on network: Network, address: [UInt8], proof: [UInt8]) throws {
        try database.queue(
            """
            INSERT INTO deposit_wallets VALUES (
                (SELECT coalesce(max(number), 0) + 1 FROM deposit_wallets), ?1,
                (SELECT coalesce(max(position), -1) + 1 FROM deposit_wallets WHERE network = ?1), ?2, ?3, ?4, ?5, NULL)
            ON CONFLICT (data, network) DO UPDATE
            SET customer = excluded.customer, address = excluded.address, proof = excluded.proof
            """, [network.name, data, StoredWallet.number(in: data), address, proof])
    }

    /// Also the position of the next one.
    package func countOfWallets(on network: Network) throws -> Int64 {
        let sql = "SELECT coalesce(max(position), -1) + 1 AS count FROM deposit_wallets WHERE network = ?"
        return try database.run(sql, [network.name]).first?["count"] ?? 0
    }

    /// In the order of their positions. Keep the range short, because each has its proof.
    package func wallets(on network: Network, positions: Range<Int64>) throws -> [StoredWallet] {
        try database.run(
            "SELECT * FROM deposit_wallets WHERE network = ? AND position >= ? AND position < ? ORDER BY position",
            [network.name, positions.lowerBound, positions.upperBound]
        ).map(StoredWallet.init)
    }

    /// Those that the journal has, in any order.
    package func wallets(on network: Network, atPositions positions: [Int64]) throws -> [StoredWallet] {
        try rows("SELECT * FROM deposit_wallets WHERE network = ? AND position", [network.name], among: positions)
            .map(StoredWallet.init)
    }

    /// Of all networks, in the order of their rows.
    package func wallets(afterRow row: Int64, limit: Int) throws -> [StoredWallet] {
        try database.run("SELECT * FROM deposit_wallets WHERE number > ? ORDER BY number LIMIT ?", [row, Int64(limit)])
            .map(StoredWallet.init)
    }

    /// Those that the journal has, in any order.
    package func wallets(on network: Network, withData data: [[UInt8]]) throws -> [StoredWallet] {
        try rows("SELECT * FROM deposit_wallets WHERE data", among: data).map(StoredWallet.init)
            .filter { $0.network == network }
    }

    /// On any network.
    package func hasWallet(withData data: [UInt8]) throws -> Bool {
        try !database.run("SELECT 1 FROM deposit_wallets WHERE data = ? LIMIT 1", [data]).isEmpty
    }

    /// In any order. If two claim one address, at most one proof is valid.
    package func wallets(on network: Network, at addresses: [[UInt8]]) throws -> [StoredWallet] {
        try rows("SELECT * FROM deposit_wallets WHERE address", among: addresses).map(StoredWallet.init)
            .filter { $0.network == network }
    }

    /// Records that a backend has asked for a stored wallet's address.
    package func noteRequest(ofWallet data: [UInt8], on network: Network, at now: Moment) throws {
        // The expression keeps PostgreSQL from searching the index of all of the network's positions.
        let sql = "UPDATE deposit_wallets SET requested_ms = ? WHERE data = ? AND network || '' = ?"
        try database.queue(sql, [now, data, network.name])
    }

    /// The positions of the wallets that a backend has asked for since this time, in any order.
    package func positionsOfWallets(on network: Network, requestedSince time: Moment) throws -> [Int64] {
        let sql = """
            SELECT position FROM deposit_wallets INDEXED BY requested_wallets WHERE network = ? AND requested_ms >= ?
            """
        return try database.run(sql, [network.name, time]).map { try $0["position"] }
    }
}

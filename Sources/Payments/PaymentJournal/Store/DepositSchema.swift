// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// What version 13 adds, in both stores: the tables of a signer that watches deposits.
///
/// They already exist if an older dump was loaded into a newer journal. They are kept then, because they hold nothing
/// that rests on its payments.
enum DepositSchema {
    /// A wallet's `position` counts those of its network from 0, and `customer` follows from its `data`. Addresses
    /// aren't unique, so that a forged row can't keep the true one out.
    private static let watch = """
        CREATE TABLE deposit_watch (
            number bigint PRIMARY KEY, seed_type text NOT NULL, began_ms bigint NOT NULL, highest bigint NOT NULL,
            highest_funded bigint NOT NULL, heard bigint, heard_ms bigint);
        CREATE TABLE deposit_wallets (
            number bigint PRIMARY KEY, network text NOT NULL, position bigint NOT NULL, data bytea NOT NULL,
            customer bigint, address bytea NOT NULL, proof bytea NOT NULL, requested_ms bigint,
            UNIQUE (network, position), UNIQUE (data, network));
        CREATE INDEX wallets_by_address ON deposit_wallets (address);
        CREATE INDEX requested_wallets ON deposit_wallets (network, requested_ms) WHERE requested_ms IS NOT NULL;
        CREATE TABLE deposit_scans (chain_id text NOT NULL PRIMARY KEY, body text NOT NULL);
        """

    /// The columns after `status` follow from the book, and are there for queries. Each index is partial, because
    /// PostgreSQL would otherwise plan to find one holding in it while the table is small.
    private static let holdings = """
        CREATE TABLE holdings (
            chain_id text NOT NULL, address bytea NOT NULL, token bytea NOT NULL, status text NOT NULL,
            holds_money boolean NOT NULL, due_ms bigint, trouble text, movable bytea,
            PRIMARY KEY (chain_id, address, token));
        CREATE INDEX holdings_with_money ON holdings (chain_id, token, address) WHERE holds_money;
        CREATE INDEX due_holdings ON holdings (chain_id, due_ms) WHERE due_ms IS NOT NULL;
        CREATE INDEX troubled_holdings ON holdings (chain_id, trouble) WHERE trouble IS NOT NULL;
        CREATE INDEX holdings_by_movable ON holdings (chain_id, token, movable, address) WHERE movable IS NOT NULL;
        """

    /// `since_ms` is when a deposit got its present state. It's 0 for a hold that a restore has put in doubt.
    private static let deposits = """
        CREATE TABLE deposits (
            id bytea NOT NULL PRIMARY KEY, chain_id text NOT NULL, address bytea NOT NULL, token bytea NOT NULL,
            hash bytea NOT NULL, block bigint NOT NULL, time_ms bigint NOT NULL, senders text NOT NULL,
            amount text NOT NULL, state text NOT NULL, since_ms bigint NOT NULL, unswept text NOT NULL,
            dust_before text NOT NULL, sweep_hash bytea, sweep_id text, is_open boolean NOT NULL);
        CREATE INDEX deposits_in_order ON deposits (time_ms, block, id);
        CREATE INDEX deposits_in_state ON deposits (state, time_ms, block, id);
        CREATE INDEX deposits_by_address ON deposits (address, time_ms, block, id);
        CREATE INDEX deposits_by_hash ON deposits (hash);
        CREATE INDEX open_deposits ON deposits (chain_id, address, token) WHERE is_open;
        CREATE INDEX unfinished_deposits ON deposits (chain_id, state, since_ms) WHERE \(unfinished);
        """

    /// What the audit log shows of sweeps from deposit addresses.
    private static let sweeps = """
        CREATE TABLE logged_sweeps (
            chain_id text NOT NULL, address text NOT NULL, hash text NOT NULL, id text NOT NULL, body text NOT NULL,
            is_imported boolean NOT NULL, PRIMARY KEY (chain_id, address, hash, id));
        CREATE TABLE ended_sweeps (id text NOT NULL PRIMARY KEY, block bigint NOT NULL);
        """

    /// SQLite uses a partial index only for a query that repeats its condition.
    static let unfinished = "state IN ('received', 'held', 'credited')"

    static let tables: String = (watch + holdings + deposits + sweeps)
        .replacing("CREATE TABLE", with: "CREATE TABLE IF NOT EXISTS")
        .replacing("CREATE INDEX", with: "CREATE INDEX IF NOT EXISTS")
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import Intent
import TextFormats

/// What a run has read of one holding.
struct Figures: Equatable, Sendable {
    var balance: Amount
    /// Only with the coins of an EVM address.
    var nonce: Int64?
    /// Whether that address has no code.
    var isPlain = false
}

extension ChainState {
    /// nil without a balance.
    func figures(of holding: Holding) -> Figures? {
        guard let balance = balances[holding] else { return nil }
        guard holding.asset == Flow.coin else { return Figures(balance: balance) }
        let address = holding.address
        return Figures(balance: balance, nonce: nonces[address], isPlain: plainAccounts.contains(address))
    }

    mutating func set(_ figures: Figures, of holding: Holding) {
        balances[holding] = figures.balance
        if let nonce = figures.nonce { nonces[holding.address] = nonce }
        if figures.isPlain { plainAccounts.insert(holding.address) }
    }
}

/// The end of an hourly run, and what has changed since the saved run before it.
struct SavedRun: Sendable {
    /// Whether the runs have searched Tron's blocks for TRX that left. The best case comes first.
    enum Search: Comparable, Sendable {
        case complete
        /// Before format 38, runs compared only the balances.
        case byBalance
        case incomplete
    }

    let block: BlockMark
    /// A holding that this run couldn't read has nil.
    var changes: [Holding: Figures?] = [:]
    var search = Search.complete
    /// The Tron blocks in which one of the keys has sent a transaction that isn't in the log.
    var coinBlocks: Set<Int64> = []
    /// When the search began for each new Tron address.
    var watchedSince: [String: Int64] = [:]

    /// Takes over what a run that is no longer kept has saved.
    mutating func absorb(_ earlier: SavedRun) {
        changes.merge(earlier.changes) { own, _ in own }
        search = max(search, earlier.search)
        coinBlocks.formUnion(earlier.coinBlocks)
        watchedSince.merge(earlier.watchedSince) { min($0, $1) }
    }
}

extension SavedRun {
    /// Before format 38, a change had only an address and its TRX.
    init(_ run: JSONBody) throws {
        self.init(block: try BlockMark(number: run.required("block").whole(), time: run.required("time_ms").whole()))
        for change in try run.required("changes").list().map({ try $0.object() }) {
            let asset = try change["asset"]?.string() ?? Flow.coin
            let holding = Holding(address: try change.required("address").string(), asset: asset)
            let (nonce, isPlain) = (try change["nonce"]?.whole(), try change["plain"]?.truth() == true)
            let balance = try change["balance"]?.amount()
            changes.updateValue(balance.map { Figures(balance: $0, nonce: nonce, isPlain: isPlain) }, forKey: holding)
        }
        if let isSearched = try run["searched"]?.truth() {
            search = isSearched ? .complete : .incomplete
        } else {
            search = .byBalance
        }
        coinBlocks = Set(try (run["coin_blocks"]?.list() ?? []).map { try $0.whole() })
        for entry in try (run["watched"]?.list() ?? []).map({ try $0.object() }) {
            watchedSince[try entry.required("address").string()] = try entry.required("since_ms").whole()
        }
    }

    var json: JSONValue {
        let sorted = changes.sorted { ($0.key.address, $0.key.asset) < ($1.key.address, $1.key.asset) }
        let blocks = coinBlocks.sorted().map { JSONValue.number($0) }
        let watched = watchedSince.sorted { $0.key < $1.key }.map { address, time -> JSONValue in
            ["address": .string(address), "since_ms": .number(time)]
        }
        return .fields([
            "block": .number(block.number), "time_ms": .number(block.time),
            "changes": .array(sorted.map { Self.json(of: $0.key, $0.value) }),
            "searched": Self.member(.bool(search == .complete), if: search != .byBalance),
            "coin_blocks": Self.member(.array(blocks), if: !blocks.isEmpty),
            "watched": Self.member(.array(watched), if: !watched.isEmpty),
        ])
    }

    private static func json(of holding: Holding, _ figures: Figures?) -> JSONValue {
        .fields([
            "address": .string(holding.address),
            "asset": member(.string(holding.asset), if: holding.asset != Flow.coin),
            "balance": figures.map { JSONValue.string($0.balance.description) },
            "nonce": (figures?.nonce).map { JSONValue.number($0) },
            "plain": member(.bool(true), if: figures?.isPlain == true),
        ])
    }

    private static func member(_ value: JSONValue, if isPresent: Bool) -> JSONValue? {
        isPresent ? .some(value) : .none
    }
}

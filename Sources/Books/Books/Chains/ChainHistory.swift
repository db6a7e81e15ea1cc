// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Contract
import Intent
import NodeAccess
import TextFormats

/// One asset of one address.
struct Holding: Hashable, Sendable {
    let address: String
    let asset: String

    static func coin(of address: String) -> Holding { Holding(address: address, asset: Flow.coin) }
}

/// The balances and nonces after a block, as far as they are known.
struct ChainState: Sendable {
    var block: BlockMark
    var balances: [Holding: Amount] = [:]
    var nonces: [String: Int64] = [:]
    /// The EVM addresses that are known to have no code.
    var plainAccounts: Set<String> = []
    /// The holdings whose check stopped at an earlier block. Their balances and nonces are those of that block.
    var behind: [Holding: BlockMark] = [:]
    /// The holdings that are watched, although their balance isn't known.
    var unknown: Set<Holding> = []

    var holdings: Set<Holding> { unknown.union(balances.keys) }

    /// The oldest position of any holding.
    var earliest: BlockMark { behind.values.min { ($0.number, $0.time) < ($1.number, $1.time) } ?? block }

    /// The last block through which a holding was checked.
    func position(of holding: Holding) -> BlockMark { behind[holding] ?? block }
}

/// What to ask a chain about.
struct ChainScope: Sendable {
    /// Where the check starts.
    enum Start: Sendable {
        /// With the first block of this second.
        case time(Int64)
        /// With this block.
        case block(Int64)
        /// After an earlier run.
        case after(ChainState)
    }

    var chain: ChainName
    var addresses: Set<String>
    /// Contracts or mints. All others are ignored, such as spam.
    var tokens: Set<String>
    var log: ChainLog
    var start: Start
    /// The first millisecond after the period; nil to check up to ``finalized``.
    var until: Int64?
    /// Read before the logs, so that these have every signature in it.
    var finalized: BlockMark
    var slices = SavedSlices()
    var savedRuns = SavedRuns()
    /// Whether a later run continues from this one's end.
    var isContinued = false
    /// When the rules first named each wallet whose key may have been used elsewhere before.
    var adoptions: [String: Int64] = [:]
    /// What earlier runs tell about the ends of a past period.
    var known = KnownEnds()

    var earlier: ChainState? {
        if case .after(let state) = start { state } else { nil }
    }

    var holdings: [Holding] {
        addresses.sorted().flatMap { address in
            ([Flow.coin] + tokens.sorted()).map { Holding(address: address, asset: $0) }
        }
    }

    /// A transfer of nothing moves nothing. Thieves use such transfers to plant look-alike addresses.
    func concerns(_ flow: Flow) -> Bool {
        guard flow.amount != .zero, flow.asset == Flow.coin || tokens.contains(flow.asset) else { return false }
        return [flow.from, flow.to].contains { $0.map(addresses.contains) == true }
    }

    func bytes(of address: String) throws(ChainReader.Failure) -> [UInt8] {
        guard let bytes = chain.address(written: address)?.bytes else {
            throw ChainReader.Failure("\(address) is not an address on \(chain).")
        }
        return bytes
    }
}

/// A finalized transaction that concerns one of the addresses.
struct Execution: Sendable {
    let id: String
    let block: Int64
    /// Of its block; nil until that is known.
    var time: Int64?
    var succeeded = true
    /// One of the addresses, if its key has signed the transaction.
    var signer: String?
    var nonce: Int64?
    /// What ``signer`` has paid. On Solana, it includes the rent of new token accounts.
    var fee = Amount.zero
    var flows: [Flow] = []
    /// What a deposit transaction of the OP Stack has minted; nil for any other transaction.
    var deposit: Amount?

    /// Those whose balance it can change, also those of strangers.
    var holdings: [Holding] {
        let moved = flows.flatMap { flow in
            [flow.from, flow.to].compactMap(\.self).map { Holding(address: $0, asset: flow.asset) }
        }
        return moved + (signer.map { [Holding.coin(of: $0)] } ?? [])
    }
}

/// What a chain says about a period.
struct ChainHistory: Sendable {
    var opening: ChainState
    var closing: ChainState
    var executions: [Execution] = []
    /// Whether nodes can't list the coins that arrive, so that only the balances tell their sum.
    var derivesIncomingCoins = true
    /// The addresses that are contracts, such as a Safe. No key signs for them.
    var contracts: Set<String> = []
    var past = EarlierUse()
    var gaps = Gaps()
    /// What only this family of chains can find. The books report the gaps.
    var findings: [Finding] = []

    /// Leaves out the transactions that earlier runs have counted for every holding that they concern.
    mutating func dropCountedExecutions() {
        let opening = opening
        executions.removeAll { execution in
            execution.block <= opening.block.number
                && execution.holdings.allSatisfy { execution.block <= opening.position(of: $0).number }
        }
    }
}

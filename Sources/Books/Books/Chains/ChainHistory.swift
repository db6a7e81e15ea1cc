// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Contract
import Intent
import NodeAccess
import TextFormats

/// A finalized block.
struct BlockMark: Equatable, Sendable {
    /// On Solana, its slot.
    let number: Int64
    /// Milliseconds since 1970.
    let time: Int64
}

/// One asset of one address.
struct Holding: Hashable, Sendable {
    let address: String
    let asset: String
}

/// The balances and nonces after a block, as far as they are known.
struct ChainState: Sendable {
    var block: BlockMark
    var balances: [Holding: Amount] = [:]
    var nonces: [String: Int64] = [:]
    /// The EVM addresses that are known to have no code.
    var plainAccounts: Set<String> = []
    /// The addresses whose nonce couldn't be read. They have the nonce up to which they were checked.
    var behind: Set<String> = []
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

    let chain: ChainName
    let addresses: Set<String>
    /// Contracts or mints. All others are ignored, such as spam.
    let tokens: Set<String>
    let log: ChainLog
    let start: Start
    /// The first millisecond after the period; nil to check up to ``finalized``.
    let until: Int64?
    /// Read before the logs, so that these have every signature in it.
    let finalized: BlockMark
    var slices = SavedSlices()
    var savedRuns = SavedRuns()
    /// Whether a later run continues from this one's end.
    var isContinued = false
    /// When the rules first named each wallet whose key may have been used elsewhere before.
    var adoptions: [String: Int64] = [:]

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

    /// The blocks before and at the end of the period, for a chain whose blocks are numbered without gaps.
    func blocks(at block: (Int64) async throws -> BlockMark) async throws -> (before: BlockMark, last: BlockMark) {
        /// It steps back from the end, so that it asks for no block that is much older than it needs.
        func last(before time: Int64) async throws -> BlockMark {
            var (early, late, step) = (finalized, finalized, Int64(1))
            while early.time >= time, early.number > 0 {
                late = early
                early = try await block(max(0, early.number - step))
                step *= 2
            }
            while late.number - early.number > 1 {
                let middle = try await block((early.number + late.number) / 2)
                if middle.time < time { early = middle } else { late = middle }
            }
            return early
        }
        let end = if let until { try await last(before: until) } else { finalized }
        switch start {
        case .after(let state):
            guard state.block.number <= end.number else { throw ChainReader.Failure.behind }
            return (state.block, end)
        case .block(let first): return (first > end.number ? end : try await block(max(0, first - 1)), end)
        case .time(let time):
            let before = try await last(before: time - time % 1000)
            return (before.number < end.number ? before : end, end)
        }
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
}

/// What a chain says about a period.
struct ChainHistory: Sendable {
    var opening: ChainState
    var closing: ChainState
    var executions: [Execution] = []
    /// Whether nodes can't list the coins that arrive, so that only the balances tell their sum.
    var derivesIncomingCoins = true
    /// Whether its balances come from blocks that can have payments which were signed after the check began.
    var hasLaterBalances = false
    /// The addresses that are contracts, such as a Safe. No key signs for them.
    var contracts: Set<String> = []
    var past = EarlierUse()
    /// What the node didn't tell about single addresses.
    var gaps = StateGaps()
    var findings: [Finding] = []
}

/// Reads the history of one family of chains. Whatever it can't read is an error, never an empty result.
protocol HistoryReader: Sendable {
    func finalized() async throws -> BlockMark
    /// Throws a ``PartialHistory`` if it fails after it has found transactions.
    func history(of scope: ChainScope) async throws -> ChainHistory
}

extension ChainReader.Failure {
    static var unreadable: Self { Self("The node sent a response that can't be read.") }

    static var behind: Self {
        Self(
            """
            The node hasn't reached the block where the last reconciliation stopped. Wait for it to sync, or use \
            another node.
            """)
    }

    static func lacksState(of block: String) -> Self {
        var failure = lacks("the state of \(block)")
        (failure.lacksState, failure.isRefusal) = (true, true)
        return failure
    }

    static func lacks(_ what: String) -> Self {
        Self("The node doesn't have \(what). Use a node that keeps its history.")
    }
}

extension Collection where Element: Sendable, Index == Int {
    /// Like `map`, with a few calls at a time.
    func concurrentMap<Value: Sendable>(
        _ transform: @escaping @Sendable (Element) async throws -> Value
    ) async throws -> [Value] {
        var values: [Value] = []
        values.reserveCapacity(count)
        for start in stride(from: startIndex, to: endIndex, by: 8) {
            try await withThrowingTaskGroup(of: (Int, Value).self) { group in
                for (place, element) in self[start...].prefix(8).enumerated() {
                    group.addTask { (place, try await transform(element)) }
                }
                var some: [(place: Int, value: Value)] = []
                for try await pair in group { some.append(pair) }
                values += some.sorted { $0.place < $1.place }.map(\.value)
            }
        }
        return values
    }
}

extension JSONNode {
    /// A number in any form that nodes use. It is small enough for sums, and for seconds as milliseconds.
    func whole() throws -> Int64 { Int64(try amount(bits: 52).low) }

    /// Nodes send at most 32 MiB.
    func list() throws -> [JSONNode] { try elements(atMost: 1 << 20) }
}

extension JSONValue {
    static func quantity(_ number: Int64) -> JSONValue { .string("0x" + String(number, radix: 16)) }

    static func data(_ bytes: [UInt8]) -> JSONValue { .string("0x" + Hex.encode(bytes)) }
}

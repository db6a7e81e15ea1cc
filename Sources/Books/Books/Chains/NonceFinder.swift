// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import NodeAccess
import TextFormats

/// Finds the block in which an address has used a nonce.
struct NonceFinder {
    /// Without old states, it reads at most so many whole blocks. That is over two hours of Base.
    private static let mostBlocks: Int64 = 4096

    private let address: String
    /// The block before those that it searches.
    let first: Int64
    private let last: Int64
    private let states: EVMStates
    /// By their nonces; nil until the blocks have been read.
    private var sent: [Int64: Int64]?

    /// It searches the blocks of the address's period that the node still has.
    init(address: String, in history: ChainHistory, scope: ChainScope, call: @escaping EVMQueries.Call) {
        let coin = Holding.coin(of: address)
        self.address = address
        first = (history.gaps.lost[coin] ?? history.opening.position(of: coin)).number
        last = history.closing.block.number
        states = EVMStates(scope: scope, call: call)
    }

    /// A nonce from before those blocks gives the first of them, or nil. An authorization's nonce can give nil too.
    mutating func block(using nonce: Int64) async throws -> Int64? {
        if let sent { return sent[nonce] }
        do {
            var (early, late) = (first, last)
            while late - early > 1 {
                let middle = (early + late) / 2
                if try await states.nonce(of: address, at: middle) > nonce { late = middle } else { early = middle }
            }
            return late
        } catch let failure as ChainReader.Failure where failure.lacksState {
            guard last - first <= Self.mostBlocks else { throw failure }
            sent = try await transactionsInBlocks()
            return sent?[nonce]
        }
    }

    /// An ordinary node keeps its blocks for much longer than their states.
    private func transactionsInBlocks() async throws -> [Int64: Int64] {
        let (sender, call) = (try states.scope.bytes(of: address), states.call)
        let found = try await states.scope.slices.map("blocks", Array(first + 1...last)) { number in
            guard let block = try await call("eth_getBlockByNumber", [.quantity(number), true])?.object() else {
                throw ChainReader.Failure.lacks("the transactions of block \(number)")
            }
            return try block.required("transactions").list().map { try $0.object() }
                .filter { try $0.required("from").hex() == sender }.map { (try $0.required("nonce").whole(), number) }
        }
        return Dictionary(found.joined()) { one, _ in one }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import NodeAccess

/// The work of a ``NodeSource`` on one node of one family of chains. The node has reached each block it's given.
protocol FamilyReader: Sendable {
    func finalBlock() async throws -> FinalBlock
    func block(_ number: Int64) async throws -> FinalBlock

    func scan(
        _ tokens: [Address], to recipients: AddressFilter, from holders: AddressFilter, in blocks: ClosedRange<Int64>
    ) async throws -> TransferScan

    /// Of up to 100 holdings.
    func balances(of holdings: [TokenHolding], at block: Int64) async throws -> [ChainReading<BlockBalance>]
    func newestBalance(of holding: TokenHolding) async throws -> Amount
    func history(of holding: TokenHolding, in blocks: ClosedRange<Int64>, cursor: String?) async throws -> HistoryPage

    /// They may be in a block that isn't final.
    func transfers(
        of holding: TokenHolding, in transaction: [UInt8], near block: Int64
    ) async throws -> [HoldingTransfer]

    /// The other reads that watching needs, each to be tried once.
    func trials(of tokens: [Address], at block: Int64) -> [SourceTrial]
}

/// How many calls one reader has under way. Payments share the node.
let readingWidth = 8

extension ReadFailure {
    /// Only a reader can tell that something is pruned, because a backend that lags uses the same words.
    init(_ error: any Error) {
        if let unread = error as? ReadFailure {
            self = unread
        } else if let failure = error as? ChainReader.Failure {
            self = failure.isLag ? .lagging : .failed(failure)
        } else {
            self = .failed(.unreadable)
        }
    }

    var failure: ChainReader.Failure? {
        if case .failed(let failure) = self { failure } else { nil }
    }

    /// Whether other calls would probably fail too.
    var concernsNode: Bool { failure.map { !$0.isRefusal || $0.isRateLimit || $0.lacksState } ?? true }

    /// Runs the work, and keeps its error.
    static func catching<Value: Sendable>(_ work: () async throws -> Value) async -> ChainReading<Value> {
        do { return .success(try await work()) } catch { return .failure(ReadFailure(error)) }
    }
}

extension Array where Element: Sendable {
    /// Reads each element, so that one's failure hides no other. It gives up once the node fails several in a row.
    func readings<Value: Sendable>(
        _ read: @escaping @Sendable (Element) async throws -> Value
    ) async -> [ChainReading<Value>] {
        var all: [ChainReading<Value>] = []
        while all.count < count {
            let wave = await self[all.count...].prefix(readingWidth).concurrentMap { element in
                await ReadFailure.catching { try await read(element) }
            }
            all += wave
            if let last = wave.last, wave.allSatisfy({ $0.unread?.concernsNode == true }) {
                all += repeatElement(last, count: count - all.count)
            }
        }
        return all
    }
}

extension Result where Failure == ReadFailure {
    var unread: ReadFailure? {
        if case .failure(let unread) = self { unread } else { nil }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import Intent
import Networks
import NodeAccess
import TextFormats

/// The balances and nonces at both ends of a past period, as far as the saved runs give them. A reader asks its node
/// only for the rest.
struct KnownEnds: Sendable {
    private var atStart: [Holding: Figures] = [:]
    private var atEnd: [Holding: Figures] = [:]
    /// What the statement must say about these figures.
    private(set) var remarks: [String] = []

    func opening(at block: BlockMark) -> ChainState { Self.state(atStart, after: block) }

    func closing(at block: BlockMark) -> ChainState { Self.state(atEnd, after: block) }

    private static func state(_ all: [Holding: Figures], after block: BlockMark) -> ChainState {
        var state = ChainState(block: block)
        for (holding, figures) in all { state.set(figures, of: holding) }
        return state
    }
}

extension KnownEnds {
    /// For a period that ends with a saved run.
    init(closing state: ChainState) {
        self.init()
        for holding in state.balances.keys { atEnd[holding] = state.figures(of: holding) }
    }

    /// Reads the blocks between each end and the saved runs around it. It knows nothing unless the period has an end,
    /// and the node has no state from its start.
    init(of scope: ChainScope, from reader: any HistoryReader) async {
        self.init()
        guard let until = scope.until, !scope.savedRuns.blocks.isEmpty else { return }
        let start: Boundary
        switch scope.start {
        case .time(let time): start = .time(time - time % 1000)
        case .block(let number): start = .block(number)
        case .after: return
        }
        if start.isAfter(scope.finalized) { return }
        let earlier = scope.savedRuns.blocks.last(where: start.isAfter)
        if let node = reader as? EVMHistory, await node.hasState(ofBlock: earlier?.number ?? 1, in: scope) { return }
        atStart = await figures(at: start, named: "start", scope, reader)
        if until <= scope.finalized.time { atEnd = await figures(at: .time(until), named: "end", scope, reader) }
        if let time = scope.savedRuns.endOfRunsWithoutSearch, time > earlier?.time ?? 0 {
            remarks.append(
                "\(scope.chain): Until \(Moment(milliseconds: time).text), the hourly runs checked TRX only by its "
                    + "balance, so a deposit can hide a smaller theft of TRX.")
        }
    }

    private mutating func figures(
        at boundary: Boundary, named end: String, _ scope: ChainScope, _ reader: any HistoryReader
    ) async -> [Holding: Figures] {
        var all: [Holding: Figures] = [:]
        var undated: [String] = []
        for margin in Margin.all(around: boundary, in: scope) {
            do {
                for (holding, outcome) in try await margin.outcomes(from: reader) {
                    switch outcome {
                    case .exact(let figures): all[holding] = figures
                    case .undated(let figures):
                        all[holding] = figures
                        undated.append(holding.address)
                    case .unknown: break
                    }
                }
            } catch {
                let cause = (error as? ChainReader.Failure ?? .unreadable).sentence
                let sentence = "\(scope.chain): The blocks around the \(end) of the period couldn't be read. \(cause)"
                if !remarks.contains(sentence) { remarks.append(sentence) }
            }
        }
        if let first = undated.min() {
            let others = undated.count > 1 ? " and \((undated.count - 1).counting("other", "others"))" : ""
            remarks.append(
                "\(scope.chain): The hourly runs don't show whether some coins reached \(first)\(others) before or "
                    + "after the \(end) of the period. They are counted in exactly one of the two periods.")
        }
        return all
    }
}

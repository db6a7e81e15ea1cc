// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import TextFormats

/// The TRX balances that earlier runs have read. Nodes keep none, so a past period has no other source.
struct SavedRuns: Sendable {
    private struct Run {
        let block: BlockMark
        /// The balances that differ from those of the run before, by address.
        var changes: [String: Amount]
    }

    /// TRX that arrives between the end of a period and the next run counts for that period, so the run must be near.
    private static let longestDelay: Int64 = 2 * 3_600_000
    /// Long enough for a yearly audit.
    private static let retention: Int64 = 550 * 86_400_000

    private var runs: [Run] = []
    /// The places of the runs that changed each address.
    private var places: [String: [Int]] = [:]

    init() {}

    init(_ json: JSONNode?) throws {
        for run in try (json?.list() ?? []).map({ try $0.object() }) {
            var changes: [String: Amount] = [:]
            for change in try run.required("changes").list().map({ try $0.object() }) {
                changes[try change.required("address").string()] = try change.required("balance").amount()
            }
            let block = try BlockMark(number: run.required("block").whole(), time: run.required("time_ms").whole())
            append(Run(block: block, changes: changes))
        }
    }

    private mutating func append(_ run: Run) {
        for address in run.changes.keys { places[address, default: []].append(runs.count) }
        runs.append(run)
    }

    private func balance(of address: String, inRun place: Int) -> Amount? {
        places[address]?.last { $0 <= place }.flatMap { runs[$0].changes[address] }
    }

    /// Adds the end of a run, and folds expired runs into the oldest that stays.
    mutating func add(_ state: ChainState) {
        if let last = runs.last, last.block.number >= state.block.number { return }
        var changes: [String: Amount] = [:]
        for (holding, amount) in state.balances where holding.asset == Flow.coin {
            if balance(of: holding.address, inRun: runs.count) != amount { changes[holding.address] = amount }
        }
        var kept = runs + [Run(block: state.block, changes: changes)]
        while kept[0].block.time < state.block.time - Self.retention {
            let expired = kept.removeFirst()
            kept[0].changes.merge(expired.changes) { newer, _ in newer }
        }
        self = SavedRuns()
        for run in kept { append(run) }
    }

    func hasRun(in blocks: Range<Int64>) -> Bool { runs.contains { blocks.contains($0.block.number) } }

    /// Works back from the first run at or after a block; nil if none is near, or it didn't check the address.
    func balance(of address: String, after block: BlockMark, undoing executions: [Execution]) -> Amount? {
        guard let place = runs.firstIndex(where: { $0.block.number >= block.number }),
            runs[place].block.time - block.time <= Self.longestDelay, let saved = balance(of: address, inRun: place)
        else { return nil }
        let between = executions.filter { $0.block > block.number && $0.block <= runs[place].block.number }
        let turnover = Turnover(of: Holding(address: address, asset: Flow.coin), in: between)
        return (saved + turnover.outgoing).reduced(by: turnover.incoming)
    }

    /// nil without runs.
    var json: JSONValue? {
        let list = runs.map { run -> JSONValue in
            let changes = run.changes.sorted { $0.key < $1.key }.map { address, amount -> JSONValue in
                ["address": .string(address), "balance": .string(amount.description)]
            }
            return ["block": .number(run.block.number), "time_ms": .number(run.block.time), "changes": .array(changes)]
        }
        return list.isEmpty ? .none : .some(.array(list))
    }
}

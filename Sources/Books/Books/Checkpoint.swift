// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import Glibc
import Intent
import QuotedText
package import Session
import TextFormats

/// Where the last reconciliation stopped: the file of `--state`.
package struct Checkpoint: Sendable {
    /// What it keeps of one chain.
    struct Chain: Sendable {
        let state: ChainState
        let usedAuthorizations: Set<String>
        var runs = SavedRuns()
        var paid = PaidIDs()
    }

    private static let marker = "renclave_reconcile"
    private static let mostBytes = 1 << 30

    /// The fingerprint of the quorum key.
    private let quorumKey: [UInt8]
    /// By the word of each chain.
    var chains: [String: Chain] = [:]
    /// The findings about the logs that need not be reported again. Every run reads all logs.
    /// Each is the text of a ``StoredFinding``.
    private var reported: Set<String> = []

    /// Reads a file, unless this is the first run. A damaged one is an error, because a new start would skip blocks.
    package init(file path: String, quorumKey: [UInt8]) throws(CommandFailure) {
        self.quorumKey = quorumKey
        // The path is copied for the call.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 || errno == ENOENT else { throw .system("\(path) cannot be read", errno) }
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        let isOwn: Bool
        do {
            let file = try JSONNode(parsing: FileDescriptor(number: descriptor).read(limit: Self.mostBytes)).object()
            _ = try file.required(Self.marker).number(in: 1...2)
            isOwn = try file.required("quorum_key").hex() == quorumKey
            reported = Set(try file.required("reported").list().map { try $0.string() })
            for chain in try file.required("chains").list().map({ try $0.object() }) {
                chains[try chain.required("chain").string()] = try Self.chain(in: chain)
            }
        } catch {
            throw .failed(
                "\(path.quoted) is damaged, or is from a newer release.",
                hint: "Restore the file, or delete it and set the starting point with --since.")
        }
        guard isOwn else {
            throw .failed("\(path.quoted) belongs to another quorum.", hint: "Pass a new file to --state.")
        }
    }

    private static func block(in object: JSONBody) throws -> BlockMark {
        try BlockMark(number: object.required("block").whole(), time: object.required("time_ms").whole())
    }

    private static func chain(in object: JSONBody) throws -> Chain {
        var state = ChainState(block: try block(in: object))
        for entry in try object.required("holdings").list().map({ try $0.object() }) {
            let holding = try Holding(
                address: entry.required("address").string(), asset: entry.required("asset").string())
            state.balances[holding] = try entry["balance"]?.amount()
            if state.balances[holding] == nil { state.unknown.insert(holding) }
            if let nonce = entry["nonce"] { state.nonces[holding.address] = try nonce.whole() }
            if try entry["plain"]?.truth() == true { state.plainAccounts.insert(holding.address) }
            guard let behind = entry["behind"] else { continue }
            // The first version has only `true`, for an EVM address whose nonce tells where it stopped.
            let unknownBlock = BlockMark(number: 0, time: state.block.time)
            state.behind[holding] = try behind.kind == .boolean ? unknownBlock : block(in: behind.object())
        }
        let used = Set(try object.required("used").list().map { try $0.string() })
        return try Chain(
            state: state, usedAuthorizations: used, runs: SavedRuns(object["runs"]), paid: PaidIDs(object["paid"]))
    }

    private static func json(of holding: Holding, in state: ChainState) -> JSONValue {
        let isCoin = holding.asset == Flow.coin
        let behind = state.behind[holding].map { block -> JSONValue in
            // On Solana, a period that starts with slot 0 has no slot before it.
            ["block": .number(max(0, block.number)), "time_ms": .number(max(0, block.time))]
        }
        return .fields([
            "address": .string(holding.address), "asset": .string(holding.asset),
            "balance": state.balances[holding].map { .string($0.description) }, "behind": behind,
            "plain": isCoin && state.plainAccounts.contains(holding.address) ? JSONValue.bool(true) : nil,
            "nonce": isCoin ? state.nonces[holding.address].map { .number($0) } : nil,
        ])
    }

    /// Whether an earlier run has settled this finding.
    func remembers(_ finding: Finding) -> Bool { reported.contains(finding.sentence) }

    /// Keeps later runs from reporting these findings.
    mutating func remember(_ findings: [Finding]) { reported.formUnion(findings.map(\.sentence)) }

    /// The content of the file.
    package var bytes: [UInt8] {
        let list = chains.sorted { $0.key < $1.key }.map { word, chain -> JSONValue in
            let state = chain.state
            let holdings = state.holdings.sorted { ($0.address, $0.asset) < ($1.address, $1.asset) }
            return .fields([
                "chain": .string(word), "block": .number(state.block.number), "time_ms": .number(state.block.time),
                "used": .array(chain.usedAuthorizations.sorted().map(JSONValue.string)),
                "runs": chain.runs.json, "paid": chain.paid.json,
                "holdings": .array(holdings.map { Self.json(of: $0, in: state) }),
            ])
        }
        let file = JSONValue.fields([
            Self.marker: 2, "quorum_key": .hex(quorumKey), "reported": .array(reported.sorted().map(JSONValue.string)),
            "chains": .array(list),
        ])
        return file.compact() + [UInt8(ascii: "\n")]
    }
}

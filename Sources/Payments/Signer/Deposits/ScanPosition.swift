// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainTransfers
import Contract
import DepositBook
import PaymentJournal
import TextFormats

/// How far one chain has been read, as the journal has it.
struct ScanPosition: Equatable, Sendable {
    /// How far one token's balances have been read. The wallets count by their positions in the journal.
    struct Token: Equatable, Sendable {
        /// So many wallets have had their first comparison.
        var readCount = 0
        var cycle: BalanceCycle
    }

    /// The last block whose events are booked, or noted in their holdings.
    var last: FinalBlock
    /// The last such block at which a round found transfers. Its hash vouches for all of them.
    var anchor: ScanMark
    /// By contract. One that isn't watched in a round is dropped, so it starts over if it returns.
    var tokens: [[UInt8]: Token] = [:]

    /// No balance has been read yet.
    init(startingAt block: FinalBlock) {
        last = block
        anchor = block.mark
    }

    /// As JSON.
    var stored: String {
        let listed = tokens.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { contract, token -> JSONValue in
            [
                "token": .hex(contract), "read": .number(token.readCount), "next": .number(token.cycle.next),
                "cycle_ms": .number(token.cycle.startedAt),
            ]
        }
        let body: JSONValue = [
            "block": .number(last.number), "hash": .hex(last.hash), "time_ms": .number(last.time),
            "anchor": .number(anchor.block), "anchor_hash": .hex(anchor.hash), "tokens": .array(listed),
        ]
        return String(decoding: body.compact(), as: UTF8.self)
    }

    init(stored: String) throws(JournalFault) {
        func number(_ name: String, in body: JSONBody) throws -> Int { try body.required(name).number(in: 0...1 << 53) }
        do {
            let body = try JSONNode(parsing: Array(stored.utf8)).object()
            last = try FinalBlock(
                number: Int64(number("block", in: body)), hash: body.required("hash").hex(),
                time: Int64(number("time_ms", in: body)))
            anchor = try ScanMark(block: Int64(number("anchor", in: body)), hash: body.required("anchor_hash").hex())
            for node in try body.required("tokens").elements(atMost: 10_000) {
                let token = try node.object()
                let cycle = try BalanceCycle(
                    startedAt: Int64(number("cycle_ms", in: token)), next: number("next", in: token))
                tokens[try token.required("token").hex()] = Token(
                    readCount: try number("read", in: token), cycle: cycle)
            }
        } catch {
            throw .damaged("a row of deposit_scans has an invalid value")
        }
    }
}

extension FinalBlock {
    var mark: ScanMark { ScanMark(block: number, hash: hash) }
}

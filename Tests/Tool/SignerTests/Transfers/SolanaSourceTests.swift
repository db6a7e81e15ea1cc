// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Chains
import Contract
import Intent
import Networks
import Synchronization
import Testing
import TextFormats
import Timing

@testable import ChainTransfers
@testable import NodeAccess

/// A Token-2022 mint that keeps 1 of each transfer. Each transaction brings 9 to the first holder.
private final class ModelSolanaNode: Sendable {
    static let program = SolanaProgram.token2022

    let chain: ChainName
    /// Of each transaction, the oldest first.
    let slots: [Int64]
    let mostAccounts: Int
    let calls = Mutex(0)

    init(slots: [Int64] = [], mostAccounts: Int = 100) throws {
        chain = try #require(ChainName("solana"))
        self.slots = slots
        self.mostAccounts = mostAccounts
    }

    var source: NodeSource {
        let queries = SolanaQueries { method, parameters in
            try self.answer(method, parameters).map { try JSONNode(parsing: JSONValue.array([$0]).compact()).list()[0] }
        }
        return NodeSource(readers: [SolanaReader(queries, on: chain)], clock: SteppedClock())
    }

    static func id(_ place: Int) -> [UInt8] { [UInt8](repeating: UInt8(place + 1), count: 64) }

    func address(_ number: UInt8) -> Address { chain.address([UInt8](repeating: number, count: 32)) }

    func holding(_ number: UInt8) -> TokenHolding {
        TokenHolding(chain: chain, address: address(number), token: address(255))
    }

    private var account: JSONValue {
        .string(
            Base58.usual.encode(Self.program.associatedAccount(of: address(1).bytes, mint: address(255).bytes) ?? []))
    }

    private func place(of id: JSONValue?) -> Int? {
        slots.indices.first { JSONValue.string(Base58.usual.encode(Self.id($0))) == id }
    }

    private func answer(_ method: String, _ parameters: [JSONValue]) throws -> JSONValue? {
        calls.withLock { $0 += 1 }
        switch method {
        case "getFirstAvailableBlock": return 10
        case "getTransaction": return place(of: parameters[0]).map(transaction)
        case "getSignaturesForAddress":
            let end = place(of: parameters[1].member("before")) ?? slots.count
            return .array(
                (0..<end).reversed().prefix(25).map {
                    ["signature": .string(Base58.usual.encode(Self.id($0))), "slot": .number(slots[$0])]
                })
        default:
            guard case .array(let keys) = parameters[0], keys.count <= mostAccounts else {
                throw ChainReader.Failure("Too many accounts.", code: -32602)
            }
            let own = account
            let values = keys.map { key -> JSONValue in
                let data = Base64.encode([key == own ? 9 : 0, 0, 0, 0, 0, 0, 0, 0])
                return [
                    "owner": .string(Self.program.rawValue), "lamports": 1, "data": .array([.string(data), "base64"]),
                ]
            }
            return ["context": ["slot": 100], "value": .array(values)]
        }
    }

    private func transaction(_ place: Int) -> JSONValue {
        func balance(_ index: Int64, of owner: UInt8, _ amount: Int) -> JSONValue {
            [
                "accountIndex": .number(index), "mint": .string(address(255).description),
                "owner": .string(address(owner).description), "uiTokenAmount": ["amount": .string("\(amount)")],
            ]
        }
        let message: JSONValue = ["accountKeys": .array(["payer", account]), "header": ["numRequiredSignatures": 1]]
        let meta: JSONValue = [
            "fee": 5, "preBalances": [9, 1], "postBalances": [4, 1],
            "preTokenBalances": .array([balance(0, of: 7, 10), balance(1, of: 1, 9 * place)]),
            "postTokenBalances": .array([balance(0, of: 7, 0), balance(1, of: 1, 9 * place + 9)]),
        ]
        return ["slot": .number(slots[place]), "blockTime": 60, "meta": meta, "transaction": ["message": message]]
    }
}

@Suite("reading the transfers and balances of Solana")
struct SolanaSourceTests {
    @Test("accounts are read 100 at a time, or 5 once the node has refused that", arguments: [(100, 2), (5, 40)])
    func accounts(limit: Int, calls: Int) async throws {
        let node = try ModelSolanaNode(mostAccounts: limit)
        let (source, holdings) = (node.source, (1...200).map { node.holding($0) })
        _ = await source.balances(of: Array(holdings.prefix(6)), at: 90)
        node.calls.withLock { $0 = 0 }
        let found = try await source.balances(of: holdings, at: 90).map { try $0.get() }
        #expect(found[0] == BlockBalance(block: 100, amount: Amount(9)) && found[199].amount == .zero)
        #expect(node.calls.withLock { $0 } == calls)
    }

    @Test("a page of history is bounded, also inside one slot, and claims no slot that it hasn't finished")
    func history() async throws {
        let node = try ModelSolanaNode(slots: [20, 30] + Array(repeating: 40, count: 30) + [60])
        let first = try await node.source.history(of: node.holding(1), through: 50, after: 20, cursor: nil).get()
        let second = try await node.source.history(
            of: node.holding(1), through: first.after, after: 20, cursor: first.cursor
        ).get()
        #expect([first.after, second.after] == [40, 20] && first.transfers.count == 24)
        #expect((first.transfers + second.transfers).map(\.transaction) == (1...31).reversed().map(ModelSolanaNode.id))
    }

    @Test("a transaction brings the difference of the balances, from the owner of the account that has less")
    func transaction() async throws {
        let node = try ModelSolanaNode(slots: [20])
        func read(_ place: Int, of holder: UInt8 = 1, near slot: Int64 = 20) async -> ChainReading<[HoldingTransfer]> {
            await node.source.transfers(of: node.holding(holder), in: ModelSolanaNode.id(place), near: slot)
        }
        let found = try #require(await read(0).get().first)
        #expect(found.amount == Amount(9) && found.counterparties == [node.address(7)] && found.time == 60_000)
        #expect(try await read(0, of: 7).get().isEmpty)
        #expect(try await read(1).get().isEmpty)
        #expect(await read(1, near: 9).unread?.sentence == ReadFailure.pruned.sentence)
    }
}

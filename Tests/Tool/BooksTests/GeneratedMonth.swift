// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Contract
import Intent
import Protocol
import TextFormats
import VectorKit

@testable import Books
@testable import ChainTransfers

/// A business on Base and Tron: its audit log, and what the chains did in a month and before it.
struct GeneratedMonth {
    enum Theft: CaseIterable, Sendable {
        case coins, tokens, fromIdleWallet, permit, usedAuthorization, revokedAllowance, depositWithoutPayment
        case depositThatTakesMore, cutFromLog, trx
    }

    /// Tron's balances come from the model, and its flows from the log, as with a node.
    struct TronModel: HistoryReader {
        static let funds = 1_000_000
        var balance = funds

        func finalized() -> BlockMark { BlockMark(number: 1000, time: ModelChain.time(ofBlock: 1000)) }

        func history(of scope: ChainScope) -> ChainHistory {
            func state(_ amount: Int, at number: Int) -> ChainState {
                ChainState(
                    block: BlockMark(number: Int64(number), time: ModelChain.time(ofBlock: number)),
                    balances: [Holding(address: "Own", asset: Flow.coin): Amount(UInt64(amount))])
            }
            let executions = scope.log.transactions.map {
                Execution(id: $0.id ?? "", block: 1, time: $0.time, signer: $0.payer, flows: $0.flows)
            }
            return ChainHistory(
                opening: state(Self.funds, at: 0), closing: state(balance, at: 1000), executions: executions)
        }

        /// Every logged transaction is mined.
        func hasPaid(_ transaction: LoggedTransaction, in scope: ChainScope) -> Bool { true }
    }

    static let wallets = (10...14).map(ModelChain.address)
    private let hot = wallets[0]
    private let stranger = ModelChain.address(50)

    private(set) var chain = ModelChain()
    private(set) var tron = TronModel()
    private(set) var entries: [AuditEntry] = []
    private(set) var firstBlock = 0
    /// The ID of the theft, unless it took TRX.
    private(set) var stolen: String?
    private(set) var usesAllowance = false
    private var random: SeededGenerator

    init(seed: UInt64, theft: Theft? = nil) {
        random = SeededGenerator(seed: seed)
        send(from: hot, to: stranger, tokens: 1)
        // What the thief imitates happens before the month, or in it.
        let preparesEarly = seed % 2 == 0
        if preparesEarly { prepare() }
        for _ in 0..<10 { act() }
        sign("pay", 6000, from: hot, to: stranger, kind: "typed_data")
        send(from: hot, to: stranger, coins: 1)
        firstBlock = chain.blocks.count
        usesAllowance = false
        withdraw(6000, from: hot)
        if !preparesEarly { prepare() }
        let moment = Int.random(in: 0..<30, using: &random)
        for step in 0..<30 {
            if step == moment, let theft { steal(theft) }
            act()
        }
        // The month ends before this block.
        chain.mine(.init(sender: stranger, from: stranger, to: stranger))
    }

    private mutating func prepare() {
        sign("pay", 5000, from: hot, to: stranger, kind: "typed_data")
        withdraw(5000, from: hot)
        for amount in [9000, 0] {
            sign("allow", amount, from: hot, to: stranger)
            chain.mine(.init(sender: hot, from: hot, to: ModelChain.token))
        }
    }

    private mutating func act() {
        let amount = Int.random(in: 1...5, using: &random)
        let deposit = Self.wallets[Int.random(in: 1...3, using: &random)]
        switch Int.random(in: 0..<30, using: &random) {
        case 0..<5: send(from: hot, to: stranger, tokens: amount)
        case 5..<8: send(from: hot, to: stranger, coins: amount)
        case 8..<12:
            chain.mine(.init(sender: stranger, from: stranger, to: deposit, tokens: amount))
            send(from: hot, to: deposit, coins: 21)
            send(from: deposit, to: hot, tokens: amount)
        case 12..<15:
            sign("pay", amount, from: hot, to: stranger, isMined: false)
            send(from: hot, to: hot)
        case 15..<20:
            sign("pay", amount, from: hot, to: stranger, kind: "typed_data")
            withdraw(amount, from: hot)
        case 20..<22: bridge(amount, taking: amount)
        case 22:
            sign("allow", amount, from: deposit, to: stranger, kind: "typed_data")
            withdraw(amount, from: deposit)
            usesAllowance = true
        case 23..<27:
            sign("stake", amount, of: "coin", from: "Own", to: "Own", on: nil, isMined: false)
            tron.balance -= amount
        default: sign("stake", amount, of: "coin", from: "Own", to: "Borrower", on: nil, isMined: false)
        }
    }

    private mutating func steal(_ theft: Theft) {
        switch theft {
        case .coins: chain.mine(.init(sender: hot, from: hot, to: stranger, coins: 1))
        case .tokens: chain.mine(.init(sender: hot, from: hot, to: stranger, tokens: 1))
        case .fromIdleWallet: withdraw(1, from: Self.wallets[4])
        case .permit: withdraw(20_000, from: hot)
        case .usedAuthorization: withdraw(5000, from: hot)
        case .revokedAllowance: withdraw(9000, from: hot)
        case .depositWithoutPayment:
            sign("pay", 70, of: "coin", from: hot, to: stranger, on: 1, isMined: false)
            chain.mine(.init(sender: hot, from: hot, to: stranger, coins: 70, minted: 70))
        case .depositThatTakesMore: bridge(70, taking: 71)
        case .cutFromLog:
            send(from: hot, to: stranger, tokens: 1)
            entries.removeLast()
        case .trx: return tron.balance -= 1
        }
        stolen = ModelChain.word(chain.blocks.count - 1)
    }

    private mutating func bridge(_ amount: Int, taking taken: Int) {
        sign("pay", amount, of: "coin", from: hot, to: EVMHistory.portals["8453"] ?? "", on: 1, isMined: false)
        chain.mine(.init(sender: hot, from: hot, to: taken == amount ? hot : stranger, coins: taken, minted: amount))
    }

    private mutating func withdraw(_ amount: Int, from wallet: String) {
        chain.mine(.init(sender: stranger, from: wallet, to: stranger, tokens: amount))
    }

    private mutating func send(from: String, to: String, coins: Int = 0, tokens: Int = 0) {
        sign("pay", coins + tokens, of: tokens == 0 ? "coin" : ModelChain.token, from: from, to: to)
        chain.mine(.init(sender: from, from: from, to: to, coins: coins, tokens: tokens))
    }

    /// - Parameters:
    ///   - chainID: nil for Tron.
    ///   - isMined: whether it is in the next block on Base.
    private mutating func sign(
        _ action: String, _ amount: Int, of asset: String = ModelChain.token, from: String, to: String,
        kind: String = "transaction", on chainID: Int? = 8453, isMined: Bool = true
    ) {
        let movement: JSONValue = [
            "action": .string(action), "to": .string(to), "asset": .string(asset), "amount": .string("\(amount)"),
        ]
        let intent = JSONValue.fields([
            "kind": .string(kind), "chain": .string(chainID == nil ? "tron" : "ethereum"),
            "chain_id": chainID.map { .number($0) }, "from": .string(from), "actions": .array([movement]),
        ])
        var facts = AuditFacts(wallet: nil, intent: intent, note: nil)
        if kind == "transaction" {
            facts.transaction = ModelChain.word(isMined ? chain.blocks.count : 10_000 + entries.count)
            facts.replacementKey = [UInt8](repeating: 0, count: 22) + [UInt8(chain.nonce(of: from))]
        }
        var decision = Decision()
        decision.operation = Amount(UInt64(entries.count)).word
        let time = ModelChain.time(ofBlock: chain.blocks.count) - 1000
        let lines = EntryLines(
            AuditEvent(.signature, at: time, "", decision, facts: facts).fields, run: Array(repeating: 1, count: 16),
            number: UInt64(entries.count), previous: Receipt.noEntry)
        if let entry = AuditEntry(line: Array(lines.text(signature: []).dropLast())) { entries.append(entry) }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Intent
import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A wallet with few coins on an EVM chain")
struct FundsTests {
    private static let tokenGas: UInt64 = 60_000
    private static let coinGas: UInt64 = 21_000

    /// Its rule's limit is far away.
    private func wallet(having coins: UInt64, tip: UInt64 = gwei, bumps: Bool = false) async throws -> EVMSigner {
        let signer = try await EVMSigner(bumps: bumps, maxFee: bumps ? "0.05 ETH" : nil)
        signer.chain.feeLimit = Amount(50_000_000 * gwei)
        signer.gateway.addPeople(hasBudget: true)
        signer.chain.coins = coins
        signer.chain.tip.suggested = tip
        signer.passBlocks(1)
        return signer
    }

    /// Fails the test if a payment was ever stuck, or the node has refused a transaction for lack of funds.
    private func mineAll(_ amounts: [UInt64], by signer: EVMSigner) async throws {
        signer.rpc.onSend = { _, accept in
            let error = accept()
            #expect(error?.lacksFunds != true)
            return error
        }
        try await signer.wait {
            signer.mine()
            return signer.paid.count == amounts.count
        }
        #expect(signer.paid.sorted() == amounts)
        #expect(!signer.states.values.joined().contains(.stuck))
    }

    @Test(
        "ten payments are all mined after a spike, although the first is the last to notice it",
        arguments: [false, true])
    func spike(bumps: Bool) async throws {
        let signer = try await wallet(having: 4_100_000 * gwei, tip: gwei / 10, bumps: bumps)
        let amounts = Array(stride(from: UInt64(3), through: 30, by: 3))
        for amount in amounts {
            try await signer.order("row \(amount)", of: amount)
            if amount == 3 { try await signer.wait(seconds: 30) }
        }
        try await signer.wait(seconds: 40)
        try #require(signer.pooled.count == 10)
        signer.setBaseFee(5 * gwei)
        try await mineAll(amounts, by: signer)
    }

    @Test("a new payment leaves the coins that an earlier one needs for its raise")
    func laterPayment() async throws {
        // The second payment's usual price would fit beside the first one's old price.
        let signer = try await wallet(having: Self.coinGas * 25 * gwei)
        try await signer.order("first", of: 1)
        signer.setBaseFee(10 * gwei)
        #expect(try await signer.order("second", of: 2).state == .waiting)
        try await mineAll([1, 2], by: signer)
    }

    @Test("payments that become final while a list shares one balance still count against it")
    func finalDuringBurst() async throws {
        // Each needs 3 gwei for its gas until it's mined, and then costs 2.
        let signer = try await wallet(having: 40 * Self.coinGas * gwei)
        let amounts: [UInt64] = (0..<19).map { 3 * $0 + 1 }
        for amount in amounts.prefix(12) { try await signer.order("row \(amount)", of: amount) }
        signer.finality = 0
        signer.mine()
        // The survey comes before the reading is a second old.
        signer.node.forgetSigner()
        try signer.deliver(.request(0, .survey))
        try await signer.run()
        try #require(signer.paid.count == 12 && signer.engine?.book.hasWatchedSlots == false)
        for amount in amounts.dropFirst(12) { try await signer.order("row \(amount)", of: amount) }
        #expect(signer.pooled.count == 5 && signer.gateway.signed.count == 17)
        try await mineAll(amounts, by: signer)
    }

    @Test("a token payment behind a cheaper one isn't held up by a balance from before the wallet was funded")
    func tokenAfterCoin() async throws {
        let signer = try await wallet(having: 1 << 62)
        for amount: UInt64 in [3, 1] { try await signer.order("row \(amount)", of: amount) }
        let costs = signer.gateway.signed.map(\.highestCost)
        // After nine more, this leaves enough for a payment of coins, but not of tokens.
        signer.chain.coins = 2 * costs[0] + 11 * costs[1]
        try await signer.wait(seconds: 5)
        for amount: UInt64 in [2, 4, 5, 7, 8, 10, 11, 6, 13] { try await signer.order("row \(amount)", of: amount) }
        signer.chain.coins = 1 << 62
        #expect(try await signer.order("row 9", of: 9).state == .sent)
    }

    @Test("a list is paid from exactly what it costs at today's price")
    func exactFunds() async throws {
        let signer = try await wallet(having: 3 * Self.coinGas * 2 * gwei + 7)
        for amount: UInt64 in [1, 2, 4] { try await signer.order("row \(amount)", of: amount) }
        try await mineAll([1, 2, 4], by: signer)
        #expect(signer.chain.balance(after: signer.chain.head) == 0)
    }

    @Test("a payment that costs more than the balance at today's price is refused unsigned")
    func tooFew() async throws {
        let signer = try await wallet(having: Self.coinGas * 2 * gwei)
        let refusal = try await #require(throws: SignerError.self) { try await signer.order("invoice") }
        #expect(refusal.reason == "insufficient_funds" && signer.gateway.requests.isEmpty)
    }

    @Test("payments that arrive while prices rise are all mined", arguments: 0..<12 as Range<UInt64>)
    func risingPrices(seed: UInt64) async throws {
        var dice = Dice(seed: seed)
        let amounts = Array(1...UInt64(dice.number(2...7)))
        let last = UInt64(dice.number(3...12)) * gwei
        let gas = amounts.reduce(UInt64(0)) { $0 + (SimulatedEVM.isToken($1) ? Self.tokenGas : Self.coinGas) }
        // A pool requires a tenth more for a replacement, however little the price has risen.
        let signer = try await wallet(having: gas * (last + gwei / 10) / 100 * 112, tip: gwei / 10)
        for amount in amounts {
            try await signer.order("row \(amount)", of: amount)
            signer.setBaseFee(min(last, signer.chain.baseFee / 10 * UInt64(dice.number(10...25))))
            try await signer.wait(seconds: dice.number(0...25))
        }
        signer.setBaseFee(last)
        try await mineAll(amounts, by: signer)
    }

    @Test("a raise that the balance doesn't cover is reported, and continues once the wallet is funded")
    func shortage() async throws {
        let signer = try await wallet(having: Self.coinGas * 4 * gwei + 1)
        try await signer.order("invoice")
        signer.setBaseFee(10 * gwei)
        let stuck = try await signer.wait(until: "invoice", is: .stuck)
        #expect(stuck.lacksFunds && stuck.explains("needs at least 147,000,000,000,000 wei more"))
        #expect(signer.gateway.signed.count == 1)
        signer.chain.coins += 147_000 * gwei
        try await signer.wait { signer.gateway.signed.count == 2 }
        #expect(try signer.payment("invoice").state == .sent)
        #expect(try await signer.settle() == [1])
    }

    @Test("a cancellation offers no more than the others leave", arguments: [(0, 15), (1, 11)] as [(Int64, UInt64)])
    func cancellation(nonce: Int64, price: UInt64) async throws {
        let signer = try await wallet(having: Self.coinGas * 18 * gwei + 2)
        try await signer.order("first", of: 1)
        try await signer.order("second", of: 2)
        signer.setBaseFee(10 * gwei)
        try await signer.cancel(nonce == 0 ? "first" : "second")
        #expect(signer.chain.pool[nonce]?.amount == 0 && signer.chain.pool[nonce]?.price == price * gwei)
    }

    @Test("the node's refusal of a raise stays visible, although it has the earlier transaction")
    func refusedRaise() async throws {
        let signer = try await wallet(having: 1 << 62)
        let first = try await signer.order("invoice").transactionID
        let refusal = SimulatedNode.error("insufficient funds for gas * price + value")
        signer.rpc.onSend = { id, accept in id == first ? accept() : refusal }
        signer.setBaseFee(10 * gwei)
        try await signer.wait(until: "invoice", is: .stuck)
        try await signer.wait(seconds: 120)
        #expect(try signer.payment("invoice").lacksFunds && signer.states["invoice"]?.last == .stuck)
        signer.rpc.refuseTransactions(with: nil)
        try await signer.wait(until: "invoice", is: .sent)
        #expect(try await signer.settle() == [1])
    }

    @Test("a rollup's fee is left for each pooled transaction")
    func rollup() async throws {
        let signer = try await wallet(having: Self.coinGas * 20 * gwei + 3)
        try await signer.order("first", of: 1)
        try await signer.order("second", of: 2)
        let engine = try #require(signer.engine)
        var quote = EVMQuote(reading: try #require(engine.family.newestReading))
        quote.rollupFee = Amount(Self.coinGas * gwei)
        let funds = try #require(Funds(at: 0, quote, engine.book))
        let first = try #require(engine.book.newestTransaction(in: 0)).unsigned
        func priced(_ price: UInt64) -> EthereumTransaction { first.with(Prices(most: Amount(price), tip: .zero)) }
        #expect(funds.covers(priced(15 * gwei)) && !funds.covers(priced(15 * gwei + 1)))
        #expect(funds.fitting(priced(30 * gwei), atLeast: Prices(first)).price == Amount(13 * gwei))
    }

    @Test("a rollup's fee is read for each replacement, but not for a price that stays")
    func rollupFeeOfReplacements() async throws {
        let signer = try await wallet(having: 1 << 62)
        try await signer.order("invoice")
        let engine = try #require(signer.engine)
        let quote = EVMQuote(reading: try #require(engine.family.newestReading))
        let payment = try #require(engine.book.payments(in: 0).first)
        func needsFee(_ goal: Goal<EVMFamily>) -> Bool {
            var family = engine.family
            return quote.needsRollupFee(for: family.quoteRequest(for: goal, in: engine.book, at: signer.now))
        }
        #expect(needsFee(.cancel(payment, 0, isPooled: true)))
        #expect(needsFee(.bump(payment, 0)))
        #expect(needsFee(.reprice(payment, 0, isRefused: true)))
        #expect(!needsFee(.reprice(payment, 0, isRefused: false)))
    }

    @Test("a second cancellation that the balance doesn't cover isn't signed")
    func secondCancellation() async throws {
        let signer = try await wallet(having: Self.coinGas * 15 * gwei)
        try await signer.order("invoice")
        signer.setBaseFee(10 * gwei)
        try await signer.cancel("invoice")
        try await signer.cancel("invoice")
        #expect(signer.gateway.signed.count == 2 && signer.chain.pool[0]?.price == 15 * gwei)
    }

    @Test("a deposit's coins wait for a lower price, and aren't a shortage", arguments: [false, true])
    func sweptCoins(isDeposit: Bool) async throws {
        let signer = try await wallet(having: Self.coinGas * 4 * gwei + 1)
        try await signer.order("move", of: 1)
        let engine = try #require(signer.engine)
        var quote = EVMQuote(reading: try #require(engine.family.newestReading))
        quote.isDeposit = isDeposit
        let funds = try #require(Funds(at: 0, quote, engine.book))
        let move = try #require(engine.book.newestTransaction(in: 0)).unsigned
        let raised = move.with(Prices(most: Amount(11 * gwei), tip: .zero))
        let error = engine.family.shortage(raisingTo: raised, funds, after: "")
        #expect(error.lacksFunds != isDeposit)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentEngine
@testable import SignerAPI

@Suite("A list with a slow node")
struct PipelineTests {
    /// Its first 30 rows are sent, so that broadcasts overlap as much as they can. Nothing is mined.
    private func signerInList() async throws -> EVMSigner {
        let signer = try await EVMSigner()
        try await signer.send(rows: 1...30)
        return signer
    }

    @Test("rows are signed while eight broadcasts are under way, and each is quoted once, before it arrives")
    func overlap() async throws {
        try await EVMSigner().overlapBroadcasts()
        try await ExpiringSigner<SimulatedSolana>().overlapBroadcasts()
        try await ExpiringSigner<SimulatedTron>().overlapBroadcasts()
    }

    @Test("the last row gets its reply only after all broadcasts, even if it is refused")
    func lastRow() async throws {
        let signer = try await signerInList()
        signer.holdsBroadcasts = true
        signer.gateway.objections[33] = .notPermitted
        try await signer.send(rows: 31...32, of: 33)
        let last = try signer.begin(row: 33, of: 33)
        try await signer.run()
        #expect(signer.heldBroadcasts.count == 2 && !signer.hasReply(to: last))
        try await signer.releaseBroadcasts()
        #expect(signer.hasReply(to: last) && signer.pooled.count == 32)
    }

    @Test("a last row that is already signed gets its reply only after all broadcasts")
    func repeatedLastRow() async throws {
        let signer = try await signerInList()
        signer.holdsBroadcasts = true
        try await signer.send(rows: 31...32)
        let last = try signer.begin(signer.row(30))
        try await signer.run()
        #expect(!signer.hasReply(to: last))
        try await signer.releaseBroadcasts()
        #expect(signer.hasReply(to: last) && signer.pooled.count == 32)
    }

    @Test("a row that arrives while its list's queue runs empty stays behind the last queued one")
    func endOfQueue() async throws {
        let signer = try await EVMSigner()
        signer.settings.mostUnmined = 16
        try await signer.restart()
        try await signer.send(rows: 1...16, of: 17)
        try await signer.beginSlowSurvey()
        signer.mine()
        try await signer.endSlowSurvey()
        try await signer.send(rows: 17...17, of: 17)
        for _ in 1...2 { try await signer.settle() }
        #expect(signer.paid == Array(1...17))
    }

    @Test("a payment without an ID waits for earlier broadcasts, and nothing is signed during its own")
    func withoutID() async throws {
        let signer = try await signerInList()
        signer.holdsBroadcasts = true
        try await signer.send(rows: 31...32)
        let (call, _) = (try signer.beginCall(value: 500), try signer.begin(row: 33))
        try await signer.run()
        #expect(signer.gateway.signed.count == 32)
        try await signer.releaseBroadcasts(holdingLaterOnes: true)
        #expect(signer.gateway.signed.last?.amount == 500 && !signer.hasReply(to: call))
        signer.rpc.onSend = { id, accept in signer.chain.signed[id]?.amount == 500 ? .underpriced : accept() }
        try await signer.releaseBroadcasts()
        #expect(signer.hasReply(to: call))
        #expect(try await signer.settle() == Array(1...33))
    }

    @Test(
        "a node that refuses gaps gets the overtaking nonces again at once, and then one at a time",
        arguments: ["nonce too high", "invalid sequence"])
    func gaps(refusal: String) async throws {
        let signer = try await signerInList()
        signer.refuseGaps(with: refusal)
        signer.holdsBroadcasts = true
        try await signer.send(rows: 31...34)
        try await signer.releaseBroadcasts(inReverse: true)
        #expect(signer.pooled.count == 34)
        #expect(try signer.payment("row 34").explanation == nil)
        try await signer.send(rows: 35...50)
        signer.holdsBroadcasts = true
        for row: UInt64 in 51...52 { _ = try signer.begin(row: row) }
        try await signer.run()
        #expect(signer.heldBroadcasts.count == 1)
    }

    @Test("no overtaking nonce is sent again during a freeze")
    func freeze() async throws {
        let signer = try await signerInList()
        signer.refuseGaps(with: "nonce too high")
        signer.holdsBroadcasts = true
        try await signer.send(rows: 31...34)
        signer.gateway.failure = .ofGateway(403, "frozen")
        try await signer.wait(seconds: 2)
        try await signer.releaseBroadcasts(inReverse: true)
        try await signer.wait(seconds: 30)
        #expect(signer.rpc.offered.count == 34 && signer.pooled.count == 31)
        signer.gateway.failure = nil
        try await signer.wait { signer.pooled.count == 34 }
    }

    @Test("after a failed broadcast, each signature waits for the last broadcast again")
    func failure() async throws {
        let signer = try await signerInList()
        signer.rpc.refuseTransactions(with: .nodeIsDown)
        try await signer.send(rows: 31...31)
        signer.holdsBroadcasts = true
        for row: UInt64 in 32...34 { _ = try signer.begin(row: row) }
        try await signer.run()
        #expect(signer.gateway.signed.count == 32)
    }

    @Test("an early quote isn't used after a pause, after a freeze, or for other terms")
    func outdatedQuotes() async throws {
        let signer = try await signerInList()
        _ = try await signer.reply(to: signer.begin(signer.row(31, paying: 77)))
        #expect(signer.quoteCounts["row 31"] == 2)
        try await signer.wait(seconds: 5)
        try await signer.send(rows: 32...32)
        #expect(signer.quoteCounts["row 32"] == 2)
        signer.gateway.failure = .ofGateway(403, "frozen")
        try await signer.send(rows: 33...33)
        let before = signer.quoteCounts["row 34", default: 0]
        try await signer.send(rows: 34...34)
        #expect(signer.quoteCounts["row 34"] == before + 1 && signer.quoteCounts["row 42"] == nil)
    }

    @Test("a row is paid from coins that arrive after its early quote")
    func lateFunds() async throws {
        let signer = try await EVMSigner()
        // No amount is a token's, so all rows have the same fee.
        let rows = (1...UInt64(40)).map { signer.row($0, paying: 3 * $0 + 1) }
        func send(_ places: Range<Int>) async throws {
            for place in places {
                let following = Array(rows.dropFirst(place + 1).prefix(8))
                _ = try await signer.reply(to: signer.begin(rows[place], following: following)).get()
            }
        }
        try await send(0..<1)
        let (coins, cost) = (signer.chain.coins, signer.gateway.signed[0].highestCost)
        signer.chain.coins = 30 * cost + cost / 2
        // The next readings show that balance, which covers 30 rows.
        try await signer.wait(seconds: 30)
        try await send(1..<27)
        try #require(signer.quoteCounts["row 31"] == 1)
        signer.chain.coins = coins
        try await send(27..<40)
        let amounts = signer.gateway.signed.map(\.amount)
        #expect(amounts.count == 40 && amounts == amounts.sorted())
        #expect(signer.quoteCounts["row 31"] == 2)
    }

    @Test("a single payment finds room beside a list that has none, and the list keeps its order")
    func room() async throws {
        let signer = try await EVMSigner()
        signer.settings.mostUnmined = 16
        try await signer.restart()
        try await signer.send(rows: 1...40, of: 40)
        #expect(signer.pooled.count == 14)
        #expect(try await signer.order("withdrawal", of: 500).state == .sent)
        for _ in 1...3 { try await signer.settle() }
        var expected: [UInt64] = Array(1...40)
        expected.insert(500, at: 14)
        #expect(signer.paid == expected)
    }

    @Test("waiting single payments take turns with lists, and lists with each other")
    func turns() {
        var backlog = Backlog()
        for key: PaymentKey in [3, 1, 2, 2] { backlog.insert(key, inList: "May") }
        for key: PaymentKey in [4, 5] { backlog.insert(key, inList: "June") }
        for key: PaymentKey in [6, 7] { backlog.insert(key, inList: nil) }
        #expect(backlog.upcoming(9) == [6, 1, 7, 4, 2, 5, 3])
        let rooms: [Room] = [.full, .forSinglePayments, .forSinglePayments, .forSinglePayments, .forAll]
        let taken = rooms.map { backlog.next(for: $0) }
        #expect(taken == [nil, 6, 7, nil, 1])
    }
}

extension ScriptedSigner {
    /// Its number is also its amount, unless that is given.
    fileprivate func row(_ number: UInt64, paying amount: UInt64? = nil) -> Order<Family> {
        let (transfer, effect) = World.transfer(of: amount ?? number)
        return Order(
            id: "row \(number)", note: nil, transfer: transfer, effect: effect,
            summary: PaymentSummary(amount: "\(amount ?? number) USD", list: "May"), continues: true)
    }

    /// - Parameter count: how many rows are announced.
    fileprivate func begin(row number: UInt64, of count: UInt64 = 200) throws -> CallID {
        try begin(row(number), following: (number..<count).prefix(8).map { row($0 + 1) })
    }

    /// As `send` does, each after the reply to the one before.
    fileprivate func send(rows: ClosedRange<UInt64>, of count: UInt64 = 200) async throws {
        for number in rows { _ = try await reply(to: begin(row: number, of: count)).get() }
    }

    fileprivate func overlapBroadcasts() async throws {
        try await send(rows: 1...30)
        holdsBroadcasts = true
        try await send(rows: 31...38)
        let next = try begin(row: 39)
        try await run()
        #expect(heldBroadcasts.count == 8 && gateway.signed.count == 38 && !hasReply(to: next))
        #expect(quoteCounts.count == 46 && Set(quoteCounts.values) == [1])
        try await releaseBroadcasts(inReverse: true)
        #expect(gateway.signed.map(\.amount) == Array(1...39) && pooled.count == 39)
    }
}

extension EVMSigner {
    fileprivate func refuseGaps(with words: String) {
        rpc.onSend = { [chain] id, accept in
            guard let nonce = chain.signed[id]?.nonce, chain.pool[nonce - 1] == nil else { return accept() }
            return SimulatedNode.error(words)
        }
    }
}

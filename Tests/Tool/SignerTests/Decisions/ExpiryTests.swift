// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import NodeCache
@testable import PaymentEngine
@testable import SignerAPI

@Suite("A payment whose transactions expire")
struct ExpiryTests {
    @Test("two equal payments are two transactions")
    func equal() async throws {
        try await ExpiringSigner<SimulatedSolana>().payTwoEqual()
        try await ExpiringSigner<SimulatedTron>().payTwoEqual()
    }

    @Test("a dropped transaction is sent again with the same bytes")
    func dropped() async throws {
        try await ExpiringSigner<SimulatedSolana>().resendDropped()
        try await ExpiringSigner<SimulatedTron>().resendDropped()
    }

    @Test("after three expiries, it is stuck until its ID is repeated")
    func threeExpiries() async throws {
        try await ExpiringSigner<SimulatedSolana>().stopAfterThreeExpiries()
        try await ExpiringSigner<SimulatedTron>().stopAfterThreeExpiries()
    }

    @Test("a transaction in its last possible block is found, although the node has no receipts")
    func lastBlock() async throws {
        // A block of Solana doesn't tell whether a transaction has succeeded.
        let onSolana = try await ExpiringSigner<SimulatedSolana>().findInLastBlock(as: .stuck)
        #expect(onSolana.explains("The transaction is in slot"))
        #expect(try await ExpiringSigner<SimulatedTron>().findInLastBlock(as: .mined).isFinal)
    }

    @Test("after a refusal, it is rejected only once what the gateway may have kept has expired")
    func refusedSignature() async throws {
        try await ExpiringSigner<SimulatedSolana>().rejectAfterExpiry()
        try await ExpiringSigner<SimulatedTron>().rejectAfterExpiry()
    }

    @Test("what the rules refuse is refused at once, and leaves its ID unused")
    func refusedByRules() async throws {
        try await ExpiringSigner<SimulatedSolana>().refuseAtOnce()
        try await ExpiringSigner<SimulatedTron>().refuseAtOnce()
    }

    @Test("it isn't called cancelled before its transaction has expired")
    func cancelled() async throws {
        try await ExpiringSigner<SimulatedSolana>().cancelByExpiry()
        try await ExpiringSigner<SimulatedTron>().cancelByExpiry()
    }

    @Test("a freeze makes it wait without an attempt")
    func frozen() async throws {
        try await ExpiringSigner<SimulatedSolana>().waitThroughFreeze()
        try await ExpiringSigner<SimulatedTron>().waitThroughFreeze()
    }

    @Test("on Tron, a reorg makes it sent again, and it is paid once")
    func reorg() async throws {
        let signer = try await ExpiringSigner<SimulatedTron>()
        try await signer.order("invoice", of: 3)
        try await signer.wait(until: "invoice", is: .mined)
        signer.drops = true
        signer.chain.reorganize(depth: .max, returnsToPool: false)
        try await signer.wait(until: "invoice", is: .sent)
        signer.drops = false
        try await signer.wait(until: "invoice", is: .mined)
        #expect(signer.paid == [3] && signer.gateway.signed.count == 1)
    }

    @Test("on Tron, blocks that arrive between two calls of a survey are not overlooked", arguments: 1...4)
    func blocksDuringSurvey(afterCall call: Int) async throws {
        let signer = try await ExpiringSigner<SimulatedTron>()
        signer.node.faults.hasReceipts = false
        try await signer.order("coins", of: 1)
        let last = signer.node.callCount + call
        signer.node.beforeCall = { [weak signer] in
            guard let signer, signer.node.callCount == last + 1 else { return }
            // The first of them has the payment, and its transaction has expired before the finalized one.
            signer.makeBlocks(until: signer.now.adding(.seconds(200)))
        }
        try await signer.wait { try signer.payment("coins").isFinal }
        #expect(try signer.payment("coins").state == .mined)
        #expect(signer.paid == [1] && signer.gateway.signed.count == 1)
    }

    @Test("on Solana, the pace of the cluster's blocks decides how far a node may be behind")
    func freshness() async throws {
        #expect(try await ExpiringSigner<SimulatedSolana>().order(throughNodeBehindBy: 10) == .sent)
        #expect(try await ExpiringSigner<SimulatedSolana>().order(throughNodeBehindBy: 20) == .waiting)
        // Its finalized block is then 23 seconds old.
        #expect(try await ExpiringSigner<SimulatedCluster<TowerBFT>>().order(throughNodeBehindBy: 10) == .sent)
    }

    @Test("on Solana, a node may be 30 seconds behind while the pace is unknown")
    func unknownPace() async throws {
        let signer = try await ExpiringSigner<SimulatedSolana>()
        signer.node.forgetSigner()
        let withoutEarlierBlock = await signer.node.oldestView(ofSlot: 0, at: signer.now)
        signer.node.faults.limits = 100
        let afterFailure = await signer.node.oldestView(ofSlot: 1, at: signer.now)
        #expect(withoutEarlierBlock == .seconds(30) && afterFailure == .seconds(30))
    }

    @Test("on Solana, a final payment counts against a balance from before its block")
    func staleBalance() async throws {
        let signer = try await ExpiringSigner<SimulatedSolana>()
        signer.node.faults.staleFunds = (slot: 0, lamports: 2_500_000)
        try await signer.order("first", of: 1_000_000)
        try await signer.wait { try signer.payment("first").isFinal }
        let second = try await signer.order("second", of: 1_000_000)
        #expect(second.reason == "insufficient_funds" && signer.gateway.signed.count == 1)
        signer.node.faults.staleFunds = nil
        try await signer.wait(until: "second", is: .mined)
    }

    @Test("on Solana, a balancer whose backends have different histories doesn't make it pay twice")
    func balancer() async throws {
        let signer = try await ExpiringSigner<SimulatedSolana>()
        try await signer.order("invoice", of: 3)
        signer.kill()
        try await signer.wait { signer.hasExpired(signer.gateway.signed[0]) }
        (signer.node.faults.hasReceipts, signer.node.faults.hasHistories) = (false, false)
        try await signer.start()
        #expect(try await signer.wait(until: "invoice", is: .stuck).explains("is in slot"))
        signer.node.faults = SimulatedNode.Faults()
        try await signer.wait { try signer.payment("invoice").isFinal }
        #expect(try signer.payment("invoice").state == .mined && signer.gateway.signed.count == 1)
    }
}

/// On Solana or Tron, whose blocks come as time passes. The amount 3 is a token's, and 1 is the coin's.
final class ExpiringSigner<World: SimulatedWorld>: ScriptedSigner<World> {
    private let pace: BlockPace
    /// It reaches the last block that can hold it, without a node.
    private var latecomer: ChainTransaction?

    /// Whether the node accepts transactions, and never passes them on.
    var drops = false {
        didSet { node.faults.drops = drops ? 100 : 0 }
    }

    init() async throws {
        pace = try #require(World.pace)
        try super.init(settings: EngineSettings(caller: "payouts", resendAfter: .seconds(2)))
        chain.mine(atMost: 0, direct: [], at: now.milliseconds - 2 * pace.finality * pace.milliseconds)
        makeDueBlocks()
        try await start()
    }

    override func makeDueBlocks() { makeBlocks(until: now) }

    func makeBlocks(until end: Moment) {
        while case let time = chain.head.time + pace.milliseconds, time <= end.milliseconds {
            let isLastChance = latecomer?.canFollow(chain.head.number + 1, at: time) == false
            chain.mine(atMost: .max, direct: isLastChance ? [latecomer.take()].compactMap(\.self) : [], at: time)
        }
        chain.finalize(chain.head.number - pace.finality)
    }

    /// Whether finalized blocks prove that it can't be mined any more.
    func hasExpired(_ transaction: ChainTransaction) -> Bool {
        !transaction.canFollow(chain.blocks[Int(chain.finalized)])
    }

    func order(throughNodeBehindBy seconds: Int) async throws -> StateName {
        try await wait(seconds: 60)
        try await restart(after: .seconds(seconds))
        return try await order("invoice", of: 3).state
    }

    func payTwoEqual() async throws {
        let transactions: Set = try await [order("first", of: 3).transaction, order("second", of: 3).transaction]
        #expect(transactions.count == 2)
        try await wait()
        #expect(paid == [3, 3])
    }

    func resendDropped() async throws {
        drops = true
        let first = try await order("invoice", of: 3).transaction
        drops = false
        #expect(try await wait(until: "invoice", is: .mined).transaction == first)
        #expect(gateway.signed.count == 1 && mined.map(\.id) == gateway.signed.map(\.id))
    }

    func stopAfterThreeExpiries() async throws {
        drops = true
        try await order("invoice", of: 3)
        let stuck = try await wait(until: "invoice", is: .stuck)
        #expect(stuck.reason == "expired" && stuck.transaction == nil)
        #expect(states["invoice"]?.count { $0 == .sent } == 3)
        try await restart()
        drops = false
        try await wait(seconds: 30)
        #expect(gateway.signed.count == 3)
        try await order("invoice", of: 3)
        try await wait(until: "invoice", is: .mined)
        #expect(paid == [3])
    }

    func findInLastBlock(as state: StateName) async throws -> ReportedPayment {
        drops = true
        try await order("invoice", of: 1)
        kill()
        let transaction = gateway.signed[0]
        latecomer = transaction
        try await wait { hasExpired(transaction) }
        node.faults.hasReceipts = false
        try await start()
        let found = try await wait(until: "invoice", is: state)
        #expect(mined.count == 1 && gateway.signed.count == 1)
        return found
    }

    func rejectAfterExpiry() async throws {
        gateway.lie = .notPermitted
        #expect(try await order("invoice", of: 3).state == .waiting)
        try await wait(until: "invoice", is: .rejected)
        #expect(hasExpired(gateway.signed[0]))
    }

    func refuseAtOnce() async throws {
        gateway.objections[300] = .notPermitted
        let refusal = try await #require(throws: SignerError.self) { try await order("invoice", of: 300) }
        #expect(refusal.reason == "not_permitted")
        #expect(try await order("invoice", of: 3).state == .sent)
    }

    func cancelByExpiry() async throws {
        drops = true
        for id in ["late", "lost"] {
            try await order(id, of: 3)
            let cancelling = try await cancel(id)
            #expect(cancelling.state == .sent && cancelling.isCancelling)
            #expect(try await order(id, of: 3).isCancelling)
        }
        latecomer = gateway.signed[0]
        try await wait(until: "lost", is: .cancelled)
        #expect(hasExpired(gateway.signed[1]))
        try await wait { try payment("late").isFinal && payment("lost").isFinal }
        #expect(try payment("late").state == .mined)
        #expect(try await order("lost", of: 3).state == .cancelled)
        #expect(gateway.signed.count == 2)
    }

    func waitThroughFreeze() async throws {
        gateway.failure = .ofGateway(403, "frozen")
        #expect(try await order("invoice", of: 3).goesOn)
        // Longer than a transaction lasts.
        try await wait(seconds: 200)
        #expect(gateway.requests.isEmpty)
        gateway.failure = nil
        try await wait(until: "invoice", is: .sent)
    }
}

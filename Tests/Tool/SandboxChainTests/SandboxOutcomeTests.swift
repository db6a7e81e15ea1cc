// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import SandboxChain

@Suite("the outcomes on the sandbox's chain")
struct SandboxOutcomeTests {
    let client: ChainClient

    init() throws { client = try ChainClient() }

    @Test("a payment is mined at once, and is final once its receipt was read", arguments: [TestAsset.eth, .usdc])
    func success(asset: TestAsset) throws {
        let hash = try client.send(client.signed(5, asset))
        #expect(try client.balance(of: ChainClient.payee, asset) == 5)
        #expect(try client.balance(of: ChainClient.payee, asset, at: "finalized") == 0)
        #expect(try client.receipt(hash).text("status") == "0x1")
        #expect(try client.balance(of: ChainClient.payee, asset, at: "finalized") == 5)
    }

    @Test("a payment to Fails costs only its fee", arguments: [TestAsset.eth, .usdc])
    func failure(asset: TestAsset) throws {
        let receipt = try client.receipt(client.send(client.signed(5, asset, to: .fails)))
        #expect(receipt.text("status") == "0x0")
        #expect(receipt.member("logs") == .array([]))
        let gas = try #require(receipt.text("gasUsed").flatMap { UInt64($0.dropFirst(2), radix: 16) })
        let rest: UInt64 = 1_000_000_000_000_000_000 - gas * 1_000_000_100
        #expect(try client.balance(of: client.address, .eth) == rest)
        #expect(try client.balance(of: client.address) == 100_000_000)
    }

    @Test("a token transfer reverts without enough tokens or gas")
    func shortage() throws {
        for bytes in try [client.signed(100_000_001), client.signed(nonce: 1, gas: 30_000)] {
            #expect(try client.receipt(client.send(bytes)).text("status") == "0x0")
        }
        #expect(try client.balance(of: ChainClient.payee) == 0)
    }

    @Test("stuck payments hold up later ones until the sender has resent one that is overdue")
    func stuck() throws {
        let first = try client.signed(to: .stuck)
        for bytes in try [first, client.signed(to: .stuck, nonce: 1), client.signed(nonce: 2)] {
            try client.send(bytes)
        }
        for _ in 1...10 { #expect(try client.send(first) == "already known") }
        #expect(try client.count(at: "pending") == "0x3")
        client.seconds = 20
        for _ in 1...MiningPlan.resendsToRelease {
            #expect(try client.count() == "0x0")
            try client.send(first)
        }
        #expect(try client.count() == "0x3")
    }

    @Test("a stuck payment is replaced at once, but only for a tenth more")
    func replacement() throws {
        let stuck = try client.send(client.signed(to: .stuck))
        #expect(try client.send(client.signed(0, .eth, percent: 109)) == "replacement transaction underpriced")
        try client.send(client.signed(0, .eth, percent: 110))
        #expect(try client.count() == "0x1")
        #expect(try client.call("eth_getTransactionByHash", [stuck]) == .null)
    }

    @Test("a replacement needs the funds of the later transactions too")
    func fundsOfLaterOnes() throws {
        let half: UInt64 = 500_000_000_000_000_000
        try client.send(client.signed(to: .stuck))
        try client.send(client.signed(half, .eth, nonce: 1))
        #expect(try client.send(client.signed(half, .eth, percent: 110)).hasPrefix("insufficient funds"))
    }

    @Test("a reorg waits until every receipt was read, pays once, and spares other payments")
    func reorg() throws {
        let hashes = try (0...1).map { try client.send(client.signed(to: .reorg, nonce: $0)) }
        let other = try client.send(client.signed(nonce: 2))
        try client.text("sandbox_fund", ChainClient.payee, "USDC", "1")
        client.seconds = 20
        let block = try client.block("0x4")
        _ = try client.receipt(hashes[0])
        for _ in 1...3 { #expect(try client.block("0x4") == block) }
        let before = try client.receipt(hashes[1])
        #expect(try client.block("0x4") == block)
        #expect(try client.receipt(other) == .null)
        #expect(client.chain.finalized == 2)

        #expect(try client.block("0x4").text("hash") != block.text("hash"))
        #expect(try client.receipt(hashes[1]).text("blockHash") != before.text("blockHash"))
        #expect(try client.count(at: "0x4") == "0x0")
        #expect(try client.balance(of: SandboxRecipient.reorg.address) == 10)
        #expect(try client.balance(of: ChainClient.payee) == 1_000_005)
    }

    @Test("a transaction that no one follows still becomes final", arguments: SandboxRecipient.allCases)
    func abandoned(recipient: SandboxRecipient) throws {
        try client.send(client.signed(to: recipient))
        client.seconds = 30
        #expect(try client.count() == "0x1")
        client.seconds = 40
        #expect(try client.count(at: "finalized") == "0x1")
    }

    @Test("an idle chain stays current without growing, and keeps its blocks if the clock is set back")
    func idle() throws {
        for day in Int64(1)...30 {
            client.seconds = 86_400 * day
            #expect(try client.block("finalized").member("timestamp") == .quantity(client.seconds))
        }
        #expect(client.chain.history.stored.count == 3)
        let last = try client.block("latest")
        client.seconds = 0
        try client.send(client.signed())
        #expect(try client.block("latest").text("parentHash") == last.text("hash"))
        #expect(try client.block("latest").text("timestamp") == last.text("timestamp"))
    }
}

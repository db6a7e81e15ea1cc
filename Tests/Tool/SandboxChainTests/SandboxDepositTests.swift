// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import SandboxChain

@Suite("deposits on the sandbox's chain")
struct SandboxDepositTests {
    let client: ChainClient
    let customer = SandboxRecipient.northwind.address

    init() throws { client = try ChainClient() }

    @discardableResult private func deposit(_ amount: String, _ outcome: FundingOutcome) throws -> String {
        try client.text("sandbox_fund", customer, "USDC", amount, outcome.rawValue)
    }

    /// The transactions whose events the node lists for a recipient.
    private func listed(to recipient: String, in contract: String = SandboxNetwork.usdc) throws -> [String] {
        let topics = #"[null,null,"0x\#(ChainClient.word(recipient))"]"#
        let filter = #"{"fromBlock":"0x0","address":"\#(contract)","topics":\#(topics)}"#
        guard case .array(let logs) = try client.call("eth_getLogs", [filter]) else { throw NodeError("not a list") }
        return logs.compactMap { $0.text("transactionHash") }
    }

    @Test("an omitted event is in the balance, and missing only from the first list that should have it")
    func omitted() throws {
        let (first, second) = try (deposit("1", .omitted), deposit("2", .arrives))
        #expect(try client.balance(of: customer, at: "finalized") == 3_000_000)
        #expect(try listed(to: client.address).count == 1)
        #expect(try listed(to: customer) == [second])
        #expect(try listed(to: customer) == [first, second])
    }

    @Test("a fake token has the real one's symbol, but its own events and balances")
    func fake() throws {
        let hash = try deposit("1", .fakeToken)
        #expect(try listed(to: customer).isEmpty)
        #expect(try listed(to: customer, in: SandboxNetwork.fakeUSDC) == [hash])
        #expect(try client.balance(of: customer) == 0)
        #expect(try client.balance(of: customer, .fakeUSDC) == 1_000_000)
        let symbols = try [SandboxNetwork.usdc, SandboxNetwork.fakeUSDC].map {
            try client.text("eth_call", #"{"to":"\#($0)","data":"0x95d89b41"}"#)
        }
        #expect(symbols[0] == symbols[1])
    }

    @Test("a reorg removes its deposit for good once that was seen as pending, and spares later transactions")
    func reorg() throws {
        let (lost, later) = try (deposit("1", .reorg), deposit("2", .arrives))
        let payment = try client.send(client.signed())
        #expect(try client.balance(of: customer, at: "finalized") == 0)
        #expect(try client.balance(of: customer) == 3_000_000)

        #expect(try client.balance(of: customer, at: "finalized") == 2_000_000)
        #expect(try listed(to: customer) == [later])
        #expect(try client.call("eth_getTransactionByHash", [lost]) == .null)
        #expect(try client.receipt(payment).text("status") == "0x1")
    }

    @Test("a reorg's deposit that no one asks about holds up finality for only five seconds")
    func unseen() throws {
        let lost = try deposit("1", .reorg)
        client.seconds = 4
        #expect(try client.receipt(lost).text("status") == "0x1")
        #expect(client.chain.finalized == 2)
        client.seconds = 5
        #expect(try client.receipt(lost) == .null)
        #expect(client.chain.finalized == client.chain.history.head)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import NIOHTTP1
import Testing
import TextFormats

@testable import SandboxChain

@Suite("the sandbox's node")
struct SandboxNodeTests {
    let client: ChainClient

    init() throws { client = try ChainClient() }

    @Test("an invalid transaction is refused in geth's words")
    func refusals() throws {
        let mined = try client.signed()
        try client.send(mined)
        let next = try client.signed(nonce: 1)
        let highS = Array(next.dropLast(32)) + [UInt8](repeating: 0xEE, count: 32)
        let cases: [([UInt8], String)] = try [
            (mined, "nonce too low"), (highS, "invalid sender"), (next + [0], "failed to decode"),
            (client.signed(nonce: 1, chainID: 1), "invalid sender: invalid chain id"),
            (client.signed(1_000_000_000_000_000_000, .eth, nonce: 1), "insufficient funds"),
            (client.signed(nonce: 1, gas: 21_000), "intrinsic gas too low"),
            (client.signed(nonce: 1, gas: 30_000_001), "exceeds block gas limit"),
        ]
        for (bytes, words) in cases { #expect(try client.send(bytes).hasPrefix(words)) }
        #expect(try client.count(at: "pending") == "0x1")
    }

    @Test("no changed or truncated transaction is accepted")
    func tampering() throws {
        let bytes = try client.signed()
        for place in bytes.indices {
            var changed = bytes
            changed[place] ^= 1
            #expect(try !client.send(changed).hasPrefix("0x"))
            #expect(try !client.send(Array(bytes[..<place])).hasPrefix("0x"))
        }
    }

    @Test("a transaction waits for the nonce before it")
    func gap() throws {
        try client.send(client.signed(nonce: 1))
        #expect(try client.count(at: "pending") == "0x0")
        try client.send(client.signed())
        #expect(try client.count() == "0x2")
    }

    @Test("any other contract call is an error", arguments: ["eth_call", "eth_estimateGas"])
    func contracts(method: String) throws {
        for target in ["\"\(SandboxNetwork.usdc)\"", "\"\(ChainClient.payee)\"", "null"] {
            #expect(try client.text(method, #"{"to":\#(target),"data":"0x18160ddd"}"#) == NodeError.noContracts.message)
        }
    }

    @Test("logs show funding and payments, by block and topic")
    func logs() throws {
        try client.send(client.signed())
        func blocks(from first: String, _ topics: String) throws -> [String] {
            let found = try client.call("eth_getLogs", [#"{"fromBlock":"\#(first)","topics":[\#(topics)]}"#])
            guard case .array(let logs) = found else { return [] }
            return logs.compactMap { $0.text("blockNumber") }
        }
        let own = "\"0x\(ChainClient.word(client.address))\""
        #expect(try blocks(from: "0x1", "") == ["0x1", "0x3"])
        #expect(try blocks(from: "0x2", "") == ["0x3"])
        #expect(try blocks(from: "0x0", "null,\(own)") == ["0x3"])
        #expect(try blocks(from: "0x0", "null,null,[\(own)]") == ["0x1"])
        let beyond = try client.text("eth_getLogs", #"{"fromBlock":"0x1","toBlock":"0x4"}"#)
        #expect(beyond == "block range extends beyond current head block")
    }

    @Test("invalid funding names its cause, and pays nothing")
    func funding() throws {
        let payee = ChainClient.payee
        let cases: [[String]] = [
            ["0x12", "ETH", "1", "40 hex digits"], ["\(payee.dropLast())A", "ETH", "1", "checksum"],
            [SandboxNetwork.usdc, "ETH", "1", "contract"], [payee, "DAI", "1", "USDC or ETH"],
            [payee, "USDC", "0.0000001", "6 decimals"], [payee, "ETH", "0", "positive"],
            [payee, "ETH", "1000000000001", "too large"],
        ]
        for row in cases { #expect(try client.text("sandbox_fund", row[0], row[1], row[2]).contains(row[3])) }
        #expect(try client.text("sandbox_fund", payee, "USDC", "1", "lost").contains("omitted, reorg, fake-token"))
        #expect(try client.text("sandbox_fund", payee, "ETH", "1", "omitted").contains("Only USDC"))
        #expect(client.chain.history.head == 2)
    }

    @Test("each call of a batch gets its own result or error, and a notification gets none")
    func batch() throws {
        let response = client.respond(
            to: """
                [{"jsonrpc":"2.0","id":"a","method":"eth_chainId"},{"jsonrpc":"2.0","method":"eth_chainId"},7,
                {"jsonrpc":"2.0","id":2,"method":"eth_getProof"},{"jsonrpc":"2.0","id":3,"method":"eth_getBalance"}]
                """)
        guard case .array(let responses) = response else { throw NodeError("not a list") }
        #expect(responses.first?.text("result") == "0x7a69")
        let codes = responses.dropFirst().map { $0.member("error")?.member("code") }
        let expected: [Int64] = [-32600, -32601, -32602]
        #expect(codes == expected.map { JSONValue.integer(JSONInteger($0)) })
    }

    @Test("a web page can't call it", arguments: [["Origin", "http://localhost"], ["Host", "example.com"]])
    func webPages(field: [String]) {
        let head = HTTPRequestHead(version: .http1_1, method: .POST, uri: "/", headers: [field[0]: field[1]])
        let error = #expect(throws: RequestError.self) { try NodeResponder(client.chain).route(for: head) }
        #expect(error?.reason == .badOrigin)
    }
}

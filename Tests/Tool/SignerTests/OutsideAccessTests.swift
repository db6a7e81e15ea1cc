// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Networks
import NodeAccess
import SignerAPI
import Testing
import TextFormats

@testable import PaymentEngine
@testable import Signer

@Suite("who else can move an address's money")
struct OutsideAccessTests {
    private let wallet = [UInt8](repeating: 1, count: 32)
    private let other = [UInt8](repeating: 2, count: 32)

    @Test("a confirmation lets a shared address pay only if it names that very access")
    func consent() throws {
        let ann = OutsideAccess(sentence: "Ann has a key.", isStopped: true)
        let ben = OutsideAccess(sentence: "Ben has a key.", isStopped: true)
        let refusal = try #require(throws: SignerError.self) { try OutsideAccess.requireConsent(to: [ann], in: "") }
        #expect(refusal.sentence.hasPrefix(ann.sentence))
        try OutsideAccess.requireConsent(to: [ann], in: refusal.sentence)
        #expect(throws: SignerError.self) { try OutsideAccess.requireConsent(to: [ann, ben], in: refusal.sentence) }
        try OutsideAccess.requireConsent(to: [OutsideAccess(sentence: ben.sentence, isStopped: false)], in: "")
    }

    @Test(
        "on Tron, other keys count once their weights reach the owner's threshold without our own",
        arguments: [(1, [], 0), (1, [1], 1), (2, [1], 0), (2, [1, 1], 2), (3, [1, 1], 0)] as [(Int, [Int], Int)])
    func tronOwners(threshold: Int, weights: [Int], count: Int) throws {
        let account = try tron(#""owner_permission":{\#(permission(threshold, weights))}"#)
        #expect(account.outsiders.count == count)
        #expect(account.obeysOwnKey == (threshold == 1))
    }

    @Test(
        "an active permission counts unless it only votes and stakes",
        arguments: [
            ("7fff1fc0033e", true), ("02", true), ("00000080", true), ("000000000040", true),
            ("102000000000c00f", false), ("102000000000c01f", true),
        ])
    func tronOperations(mask: String, counts: Bool) throws {
        let operations = mask + String(repeating: "0", count: 64 - mask.count)
        let account = try tron(#""active_permission":[{"operations":"\#(operations)",\#(permission(1, [1]))}]"#)
        #expect(account.outsiders == (counts ? [[UInt8](repeating: 0xB0, count: 20)] : []))
    }

    @Test("on Solana, a token account's other owner, its delegate with an allowance and its close authority count")
    func tokenAccounts() {
        #expect(authorities([:]).isEmpty)
        #expect(authorities([32: other]) == [.owner(other)])
        #expect(authorities([72: [1], 76: other]).isEmpty)
        #expect(authorities([72: [1], 76: wallet, 121: [1], 129: [1], 133: wallet]).isEmpty)
        let both = authorities([72: [1], 76: other, 121: [1], 129: [1], 133: other])
        #expect(both == [.delegate(other), .closer(other)])
    }

    @Test("on Solana, a program that owns the wallet counts, and so does another nonce authority")
    func wallets() {
        let system = SolanaProgram.system.key
        let nonce: [UInt8] = [1, 0, 0, 0, 1, 0, 0, 0]
        #expect(account(of: system, []).authorities(overWallet: wallet).isEmpty)
        #expect(account(of: other, []).authorities(overWallet: wallet) == [.overWallet(other)])
        #expect(account(of: system, nonce + wallet).authorities(overWallet: wallet).isEmpty)
        #expect(account(of: system, nonce + other).authorities(overWallet: wallet) == [.overWallet(other)])
    }

    private func tronAddress(_ byte: String) -> String { "41" + String(repeating: byte, count: 20) }

    /// Our own key has the weight 1.
    private func permission(_ threshold: Int, _ weights: [Int]) -> String {
        var keys = [#"{"address":"\#(tronAddress("aa"))","weight":1}"#]
        for (place, weight) in weights.enumerated() {
            let address = tronAddress("b\(place)")
            keys.append(#"{"address":"\#(address)","weight":\#(weight)}"#)
        }
        return #""threshold":\#(threshold),"keys":[\#(keys.joined(separator: ","))]"#
    }

    private func tron(_ permissions: String) throws -> TronAccount {
        let text = #"{"address":"\#(tronAddress("aa"))",\#(permissions)}"#
        return try #require(try Node.tronAccount(JSONNode(parsing: Array(text.utf8))))
    }

    private func account(of owner: [UInt8], _ data: [UInt8]) -> SolanaAccountState {
        SolanaAccountState(lamports: 1, owner: owner, isExecutable: false, data: data)
    }

    /// Of the wallet's token account, with these bytes at these offsets.
    private func authorities(_ changes: [Int: [UInt8]]) -> [SolanaAuthority] {
        var data = [UInt8](repeating: 0, count: 165)
        data.replaceSubrange(32..<64, with: wallet)
        for (offset, bytes) in changes { data.replaceSubrange(offset..<offset + bytes.count, with: bytes) }
        return account(of: SolanaProgram.token.key, data).authorities(overTokensOf: wallet)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import ServerCredentials
import Testing
import TextFormats
import VectorKit

@testable import HostGateway

extension CallerAccess {
    /// One look at the rules of the gateway's own enclave.
    fileprivate mutating func end(_ removals: Removals, keys: Keys = [:], among tokens: [TokensFile<Role>.Holder]) {
        suspend(removals, keys: keys)
        settle(among: tokens)
    }
}

@Suite("the tokens of removed callers")
struct CallerAccessTests {
    private typealias Token = TokensFile<Role>.Holder

    private static func token(_ name: String, _ byte: UInt8, _ role: Role = .seed) -> Token {
        Token(name: name, role: role, hash: [UInt8](repeating: byte, count: 32))
    }

    private let old = token("payouts", 1)
    private let renewed = token("payouts", 2)

    private func version(_ number: Int, _ callers: String...) throws -> RulesIndex.Version {
        let list = callers.map { #"{\"name\":\"\#($0)\"}"# }.joined(separator: ",")
        let approval = #"{"member_alias":"carol","signature":"\#(String(repeating: "01", count: 64))"}"#
        let line = #"{"document":"{\"version\":\#(number),\"callers\":[\#(list)]}","approvals":[\#(approval)]}"#
        return try #require(RulesIndex.Version(line: Array(line.utf8)))
    }

    private func accessAfterRemoval() -> CallerAccess {
        var access = CallerAccess()
        access.end(["payouts": 1], among: [old])
        return access
    }

    @Test("a caller counts as removed only if an earlier version had it, and the given one doesn't")
    func removals() throws {
        let versions = try [version(1, "a", "b"), version(2, "a", "b", "c"), version(3, "c"), version(4, "a", "d")]
        var index = RulesIndex()
        for each in versions.reversed() { index.add(each, at: 0..<1) }
        #expect(index.removals(under: versions[1]).isEmpty)
        #expect(index.removals(under: versions[2]) == ["a": 2, "b": 2])
        #expect(index.latestRemovals == ["b": 2, "c": 3])
    }

    @Test("a removal ends only the seed tokens with the caller's name")
    func onlyItsOwn() {
        let tokens = [old, Self.token("payouts", 3, .member), Self.token("refunds", 4)]
        var access = CallerAccess()
        access.end(["payouts": 1], among: tokens)
        #expect(tokens.map { access.refuses($0) } == [true, false, false])
    }

    @Test("the name can get a new token, and its return to the rules doesn't revive the old one")
    func returning() {
        var access = accessAfterRemoval()
        for removals: CallerAccess.Removals in [["payouts": 1], [:]] {
            access.end(removals, keys: removals.isEmpty ? Self.keys(1) : [:], among: [old, renewed])
            #expect(access.refuses(old) && !access.refuses(renewed))
        }
        access.end(["payouts": 1], among: [old, renewed])
        #expect(access.refuses(renewed))
    }

    @Test("a second removal ends the new token, even if the gateway missed the caller's return")
    func removedAgain() {
        var access = accessAfterRemoval()
        access.end(["payouts": 1], among: [renewed])
        access.end(["payouts": 3], among: [renewed])
        #expect(access.refuses(renewed))
    }

    @Test("rules that only a peer has shown end no token for good")
    func suspension() {
        var access = CallerAccess()
        access.suspend(["payouts": 1])
        #expect(access.refuses(old))
        access.end([:], among: [old])
        #expect(!access.refuses(old))
    }

    private static func keys(_ byte: UInt8) -> CallerAccess.Keys { ["payouts": [UInt8](repeating: byte, count: 32)] }

    private func restarted(_ access: CallerAccess) throws -> CallerAccess {
        let lines = access.ended.lines
        return CallerAccess(ended: try #require(EndedTokens(head: lines[0], lines: Array(lines.dropFirst()))))
    }

    /// A gateway that has seen the old token under the first key, and starts again.
    private func accessAfterStart() throws -> CallerAccess {
        var access = CallerAccess()
        access.end([:], keys: Self.keys(1), among: [old])
        return try restarted(access)
    }

    @Test("a new key ends the caller's token, also across a restart, and the next token works")
    func replacedKey() throws {
        var access = try accessAfterStart()
        #expect(!access.refuses(old))
        access.end([:], keys: Self.keys(2), among: [old])
        access.end([:], keys: Self.keys(2), among: [old, renewed])
        #expect(access.refuses(old) && !access.refuses(renewed))
    }

    // The keys 2 and 3, with their proofs of the renewed token, from Python's `cryptography`.
    private static let stolenKey = (
        x: "7cf27b188d034f7e8a52380304b51ac3c08969e277f21b35a60b48fc47669978",
        proof: "1e3c18fc1238619c2ff0260109cbc1a07b2f97e64f303ab13790b44f749efd1f"
            + "f94fb0d48cc701ce8c6dff809b290773b10130d906ea4c9f732115373d7865ea"
    )
    private static let newKey = (
        x: "5ecbe4d1a6330a44c8f7ef951d4bf165e6c6b721efada985fb41661bc6e7fd6c",
        proof: "5f0270490b456eb33f0f33db3f61339a43db2e7dc0947f9794e699609ca861b3"
            + "0de0611b11d7a396ca09094cead73a4db77ab8e82eb965cd095f624ef4cfe798"
    )

    @Test(
        "a token from a gateway's absence works only with the new key, whichever rules it returns under",
        arguments: [true, false])
    func issuedWhileAway(returnsUnderOldRules: Bool) throws {
        let before: CallerAccess.Keys = ["payouts": try #require(Hex.decode(Self.stolenKey.x))]
        let after: CallerAccess.Keys = ["payouts": try #require(Hex.decode(Self.newKey.x))]
        var access = CallerAccess()
        access.end([:], keys: before, among: [old])
        access = try restarted(access)
        if returnsUnderOldRules { access.end([:], keys: before, among: [old, renewed]) }
        access.end([:], keys: after, among: [old, renewed])
        #expect(access.admits(renewed, proof: Self.newKey.proof) && access.canAdmit(renewed))
        let others: [String?] = [nil, "", "no digits", Self.stolenKey.proof]
        for proof in others { #expect(!access.admits(renewed, proof: proof)) }
        #expect(!access.admits(old, proof: Self.newKey.proof))
    }

    @Test("no proof revives the token of a removed caller")
    func proofAfterRemoval() throws {
        let keys: CallerAccess.Keys = ["payouts": try #require(Hex.decode(Self.stolenKey.x))]
        var access = CallerAccess()
        access.end([:], keys: keys, among: [renewed])
        access.end(["payouts": 1], among: [renewed])
        #expect(!access.admits(renewed, proof: Self.stolenKey.proof) && !access.canAdmit(renewed))
    }

    @Test("a new key that only a peer has shown ends no token for good")
    func keyOfPeer() {
        var access = CallerAccess(ended: EndedTokens(keys: Self.keys(1)))
        access.suspend([:], keys: Self.keys(2))
        #expect(access.refuses(old))
        access.end([:], keys: Self.keys(1), among: [old])
        #expect(!access.refuses(old))
    }

    @Test("a damaged file revokes the name's tokens again")
    func damaged() throws {
        let ended = accessAfterRemoval().ended
        let lines = ended.lines
        #expect(EndedTokens(head: lines[0], lines: Array(lines.dropFirst())) == ended)
        var access = CallerAccess(ended: EndedTokens(salvaging: Array(lines.dropFirst(2))))
        access.suspend(["payouts": 1])
        #expect(access.refuses(old))
    }

    @Test("the file of version 37 still refuses its token")
    func sample() throws {
        let bytes = try Data(contentsOf: Vectors.ownFolder.appending(path: "files/37/audit.jsonl.revoked"))
        let lines = [UInt8](bytes).split(separator: UInt8(ascii: "\n")).map { Array($0) }
        let ended = try #require(EndedTokens(head: lines[0], lines: Array(lines.dropFirst())))
        let hash = try #require(ended.hashes.first)
        #expect(CallerAccess(ended: ended).refuses(Token(name: "payouts", role: .seed, hash: hash)))
        #expect(ended.removals == ["payouts": 1] && Array(ended.keys.keys) == ["refunds"])
    }
}

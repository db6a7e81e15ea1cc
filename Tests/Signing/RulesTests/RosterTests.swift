// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Primitives
import Quorum
import RuleAnalysis
import Rules
import Testing
import TextFormats

@Suite("who can approve")
struct RosterTests {
    private let keys: [QuorumPublicKey]

    init() throws {
        keys = try (0..<5).map { _ in try QuorumKeyPair.generate(from: EntropySource()).publicKey }
    }

    private func members(_ list: KeyValuePairs<String, Int>) throws -> CheckedMembers {
        let members = list.map { QuorumMember(alias: $0.key, publicKey: keys[$0.value].bytes) }
        return try CheckedMembers(MemberSet(threshold: 1, members: members), as: .manifestSet)
    }

    /// Alice has the key 0 and a passkey, and Dora the key 2.
    private func rules(_ terms: String) throws -> SigningRules {
        let passkey =
            #"{"origin":"http://localhost:8560","id":"AA","public_key":"\#(Hex.encode(keys[3].signingPoint))"}"#
        let text = """
            {"format":"renclave/rules/v1","quorum_key":"\(Hex.encode(keys[4].fingerprint))","namespace":"n","version":1,
             "valid_until":"2100-01-01","callers":[{"name":"c","public_key":"\(Hex.encode(keys[4].signingPoint))"}],
             "approvers":[{"name":"alice","member":"\(Hex.encode(keys[0].fingerprint))","passkey":\(passkey)},
                          {"name":"dora","public_key":"\(Hex.encode(keys[2].bytes))"}],
             "rules":[{"name":"r","callers":["c"],"seed_types":["hot"],"chain":"solana","approvals":1\(terms)}]}
            """
        return try SigningRules(Array(text.utf8))
    }

    /// The names, with a plus for a passkey.
    private func panel(
        _ list: KeyValuePairs<String, Int>, terms: String = #","approvers":["alice","dora"],"passkeys":1"#,
        isForMembers: Bool = false
    ) throws -> (people: [String], passkeys: Int) {
        let rules = try rules(terms)
        let roster = Roster(try members(list), adding: rules.approvers)
        let panel = roster.panel(rules.rules[0].approvalTerms, isForMembers: isForMembers)
        return (panel.people.map { $0.name + ($0.passkey == nil ? "" : "+") }, panel.mostPasskeys)
    }

    @Test("a rule counts those whom it names, and by default the keys of all members")
    func named() throws {
        #expect(try panel(["alice": 0, "bob": 1]) == (["alice+", "dora"], 1))
        #expect(try panel(["alice": 0, "bob": 1], terms: "") == (["alice+", "bob"], 0))
    }

    @Test("a member's passkey ends when the member leaves, or gets another key")
    func leaving() throws {
        #expect(try panel(["bob": 1]).people == ["dora"])
        #expect(try panel(["alice": 1]).people == ["alice", "dora"])
    }

    @Test("an approver who becomes a member counts once")
    func joining() throws {
        #expect(try panel(["alice": 0, "dora": 2]).people == ["alice+", "dora"])
        #expect(try panel(["alice": 0, "dorothy": 2]).people == ["alice+"])
        #expect(try panel(["alice": 2]).people == ["alice"])
    }

    @Test("only the keys of members count for what hands over an account")
    func handingOver() throws {
        #expect(try panel(["alice": 0, "bob": 1], isForMembers: true) == (["alice+"], 0))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Intent
import Members
import RuleAnalysis
import RuleEditing
import Rules
import Testing
import VectorKit

@Suite("the names of recipients")
struct RecipientNameTests {
    private let acme = "0x52908400098527886E0F7030069857D2E4169EE7"
    private let file: EditedRules

    init() throws { file = try EditedRules(RandomEdit.terms(chain: 8453)) }

    @Test("a name applies on the chains for which it was added, or on all if it was added without one")
    func chains() throws {
        func chains(in rules: SigningRules) -> [UInt64] {
            [8453, 42161].filter { rules.names.addresses.last?.isOn(.number(Amount($0))) == true }
        }
        #expect(try chains(in: add("Acme", "base:\(acme)")) == [8453])
        #expect(try chains(in: add("Acme", acme)) == [8453])
        var terms = try RandomEdit.terms(chain: 42161)
        terms.receivers = ["Acme"]
        let extended = try file.edit {
            try $0.addLimit(DailyRules(terms, label: "second"), named: "second", caller: "payouts", entry: nil)
        }
        #expect(chains(in: extended.after) == [8453, 42161])
        #expect(try add("Other", "0x" + String(repeating: "7", count: 40)).names.addresses.last?.chainIDs == nil)
    }

    @Test("an address that resembles a named one gets one warning")
    func lookAlike() throws {
        #expect(try add("Acme", acme).lookAlikeWarnings.isEmpty)
        #expect(try add("Twin", "0x5290abababababababababababababababab9ee7").lookAlikeWarnings.count == 1)
    }

    @Test("a new recipient stays out of a rule that holds its recipients for approval")
    func held() throws {
        let terms = #""chain": "ethereum", "chain_ids": [8453], "max_value": "0.5 ETH", "max_fee": "0.01 ETH""#
        try file.write([#"\#(terms), "to": ["\#(acme)"], "approvals": 2"#, terms])
        for (name, digit) in [("Ann", "7"), ("Ben", "8")] {
            let rules = try add(name, "0x" + String(repeating: digit, count: 40)).rules
            #expect(rules.map { $0.receivers.payees?.count } == [1, name == "Ann" ? 1 : 2])
        }
    }

    @Test("rules of version 23 open with a name for one chain")
    func version23() throws {
        let path = Vectors.ownFolder.appending(path: "files/23/rules.json").path
        let addresses = try RulesFile(path, in: SilentSession()).rules.names.addresses
        #expect(addresses.map(\.chainIDs) == [nil, [.number(Amount(1337))]])
    }

    private func add(_ name: String, _ address: String) throws -> SigningRules {
        try file.edit {
            try $0.addReceiver(name, address: address, memo: nil, on: nil, to: .fitting, closesOpenRules: true)
        }.after
    }
}

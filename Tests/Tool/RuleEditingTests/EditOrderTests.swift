// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Networks
import RuleAnalysis
import RuleEditing
import Rules
import Session
import Testing
import VectorKit

@Suite("the commands write no rule that requires less than an earlier one that it overlaps")
struct EditOrderTests {
    private let onEthereum = #""chain":"ethereum","chain_ids":[1]"#
    private let small = #""chain":"ethereum","chain_ids":[1],"max_value":"1 ETH","max_fee":"0.01 ETH""#
    private let everywhere = RulesDraft.Removal(from: .fitting, removesRules: false)

    @Test("no sequence of edits writes such a pair, or raises a false alarm")
    func sequences() throws {
        var written: Set<EditKind> = []
        var refused = 0
        for seed in 0..<UInt64(RunLength.of(short: 40, long: 400)) {
            var random = RandomEdit(seed: seed)
            let file = try EditedRules(random.terms(), isDaily: seed % 4 != 0)
            for _ in 0..<16 {
                let kind = random.any(EditKind.allCases + [.addLimit, .addLimit, .addCaller, .addApprover])
                var choice = RulesDraft.Choice.fitting
                do {
                    let (before, after) = try file.edit { draft in
                        choice = random.choice(among: draft.before)
                        try random.apply(kind, to: &draft, choice)
                    }
                    guard before !== after else { continue }
                    written.insert(kind)
                    check(kind, choice, from: before, to: after)
                } catch let failure as CommandFailure {
                    if failure.sentence.hasSuffix("but be less strict.") { refused += 1 }
                }
            }
        }
        #expect(written == Set(EditKind.allCases) && refused > 0, "\(written), \(refused) refused")
    }

    private func check(_ kind: EditKind, _ choice: RulesDraft.Choice, from before: SigningRules, to after: SigningRules)
    {
        var story: Comment {
            let texts = [before, after].map { String(decoding: $0.bytes, as: UTF8.self) }
            return "\(kind) \(choice) from\n\(texts[0])to\n\(texts[1])"
        }
        #expect(!after.review(quote: ForeignText.quoted).remarks.contains { $0.line.contains("is less strict") }, story)
        // A change for single rules can really pass requests on to others.
        guard choice == .fitting, kind != .removeBudget else { return }
        let marked = after.changes(from: before, quote: ForeignText.quoted).filter(\.permitsMore).map(\.text)
        // A new limit continues a removed one's budget, also on another chain or with a higher amount.
        let used = Set(before.rules.flatMap(\.budgets).map(\.name))
        let unused = kind.onlyTightens ? [] : before.budgets.map(\.name).filter { !used.contains($0) }
        let moved = unused.map { "\"\($0)\" now covers DIFFERENT ASSETS" }
        let raised = unused.map { "The budget \"\($0)\" changes from " }
        let asked = kind.onlyTightens ? [] : ["is new", "changes"] + moved
        let alarms = marked.filter { !asked.contains(where: $0.hasSuffix) && !raised.contains(where: $0.hasPrefix) }
        #expect(alarms == [], story)
    }

    @Test("a limit for all wallets is refused behind the approvals for one of them")
    func limitBehindApprovals() throws {
        var terms = try RandomEdit.terms()
        terms.wallet = Names.KnownWallet("fees", .derived(WalletOrigin(type: "hot", data: "1", strength: 256)))
        let file = try EditedRules(terms)
        let failure = #expect(throws: CommandFailure.self) {
            try file.edit {
                try $0.addLimit(
                    DailyRules(RandomEdit.terms(), label: "all"), named: "all", caller: "payouts", entry: nil)
            }
        }
        #expect(
            failure?.sentence == #"The rule "all" would overlap the earlier rule "anything else", but be less strict."#)
    }

    @Test("a pair that the file already has blocks no other change")
    func existingPair() throws {
        let file = try EditedRules(RandomEdit.terms())
        try file.write([onEthereum + #","approvals":2,"max_value":"0.5 ETH""#, small])
        let edited = try file.edit {
            try $0.addCaller("agent", entry: EditedRules.entry(ofCaller: "agent"), to: .fitting)
        }
        #expect(edited.after.version == 2 && edited.after.weakerPairs.count == 1)
    }

    @Test("adding and removing an approver bars no rule for hand-overs")
    func approverAndHandOvers() throws {
        let file = try EditedRules(RandomEdit.terms())
        try file.write(
            [#"["unread"]"#, #"["delegate","unread"]"#].map { #""chain":"xrp","approvals":2,"allows":\#($0)"# })
        let added = try file.edit {
            try $0.addApprover("dora", EditedRules.credential(of: "dora"), passkeys: 1, to: .fitting)
        }
        #expect(added.after.rules[1].demandsAsMuch(as: added.after.rules[0]))
        let (before, after) = try file.edit { try $0.removeApprover("dora", everywhere) }
        #expect(after.rules[1].demandsAsMuch(as: after.rules[0]))
        #expect(after.changes(from: before, quote: ForeignText.quoted).allSatisfy { !$0.permitsMore })
    }
}

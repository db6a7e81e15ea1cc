// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import Members
import Testing
import TextFormats

private let quorumKey = [UInt8](repeating: 7, count: 32)
private let freeze = numberedFreeze(1)

private func numberedFreeze(_ number: Int) -> Freeze {
    Freeze(identifier: [UInt8](repeating: 0, count: 16), author: "carol", time: Int64(number))
}

private func mark(_ version: UInt64, _ document: UInt8 = 0) -> RulesMark {
    RulesMark(version: version, hash: [UInt8](repeating: document, count: 32))
}

private func run(_ rules: RulesMark, freezes: FreezeLog = FreezeLog()) -> RunStatus {
    var status = RunStatus(run: Array(quorumKey.prefix(16)), time: 0, ticket: quorumKey, custody: .none, grant: nil)
    status.lastActive = rules
    status.freezes = freezes
    if rules != .noRules { status.rules = .held(version: rules.version, validUntil: 1) }
    return status
}

/// The status of a run of an earlier release.
private func earlierRun(version: Int, isFrozen: Bool) throws -> SignedText {
    let text = """
        {"run":"\(Hex.encode(Array(quorumKey.prefix(16))))","time_ms":0,"rules_version":\(version),\
        "rules_valid_until_ms":1,"ticket":"\(Hex.encode(quorumKey))","custody":"none","budgets":[],"frozen":\(isFrozen)}
        """
    return SignedText(Array(text.utf8), signature: [], member: nil)
}

private func ended(_ freezes: [Freeze], under rules: RulesMark) -> FreezeLog {
    var log = FreezeLog()
    _ = log.resume(by: [Resumption(member: "", freezes: freezes, rules: rules)], threshold: 1, holding: rules, at: 1)
    return log
}

@Suite("what a member concludes from signed statuses")
struct SignedStatusTests {
    @Test(
        "version 2 is active only if it is the newest that a run has had and the user has seen",
        arguments: [
            ([mark(2)], 0, .active), ([mark(1), mark(2)], 2, .active), ([mark(2), mark(3)], 0, .replaced(by: 3)),
            ([mark(2)], 4, .replaced(by: 4)), ([mark(2, 9)], 0, .replaced(by: 2)), ([mark(1)], 0, .notLoaded),
            ([.noRules], 2, .notLoaded),
        ] as [([RulesMark], UInt64, RulesActivity)])
    func activity(_ held: [RulesMark], seen: UInt64, expected: RulesActivity) {
        #expect(RulesActivity(of: mark(2), runs: held.map { run($0) }, seen: seen) == expected)
    }

    @Test("a stored status without a log of freezes voids its version, and confirms no freeze")
    func earlierRelease() throws {
        let frozen = try #require(earlierRun(version: 2, isFrozen: true).status)
        #expect(RulesActivity(of: mark(2), runs: [frozen], seen: 0) == .voided)
        #expect(!StateChange.freeze(freeze).isActive(in: frozen))
    }

    @Test("a server confirms only what its state has for this quorum key")
    func stored() {
        var machine = MachineStatus(time: 0)
        let changes: [StateChange] = [.freeze(freeze), .resumption, .rules(mark(2)), .rules(mark(2, 9))]
        func confirmed(_ key: [UInt8] = quorumKey) -> [Bool] {
            changes.map { $0.isStored(by: machine, quorumKey: key) }
        }
        #expect(confirmed() == [false, false, false, false])
        machine.stored = MachineStatus.Stored(quorumKey: quorumKey, manifestHash: [], manifestNonce: 0)
        machine.stored?.freezes = FreezeLog(open: [numberedFreeze(2)])
        #expect(confirmed() == [false, false, false, false])
        machine.stored?.freezes = FreezeLog(open: [freeze])
        machine.stored?.rulesVersion = 2
        #expect(confirmed() == [true, false, false, false])
        machine.stored?.rulesHash = mark(2).hash
        machine.stored?.freezes = ended([freeze], under: mark(2))
        #expect(confirmed() == [false, true, true, false])
        #expect(confirmed([]) == [false, false, false, false])
    }

    @Test("a share names the open freezes, and keeps out the rules from before one that has ended")
    func share() {
        var knowledge = FreezeKnowledge()
        knowledge.add(SignedText(freeze.orderText, signature: [], member: "carol"))
        #expect(knowledge.forShare == FreezeLog(open: [freeze]).text)
        let end = SignedText(run(mark(3), freezes: ended([freeze], under: mark(3))).text, signature: [], member: nil)
        knowledge.add(end)
        knowledge.add(SignedText(run(mark(1), freezes: FreezeLog(open: [freeze])).text, signature: [], member: nil))
        #expect(knowledge.evidence == [end] && knowledge.forShare.isEmpty && knowledge.log.lowestVersion == 3)
    }

    @Test("one person's flood keeps no other's freeze out of a share")
    func floodedShare() throws {
        let flood = (2..<100).map { Freeze(identifier: freeze.identifier, author: "thief", time: $0) }
        let status = run(mark(1), freezes: FreezeLog(open: flood + [freeze]))
        let knowledge = FreezeKnowledge(evidence: [SignedText(status.text, signature: [], member: nil)])
        #expect(try FreezeLog(text: knowledge.forShare).open == [freeze] + flood.suffix(FreezeLog.mostInShare - 1))
    }

    @Test("a command that is repeated sends its newest freeze again before an enclave would refuse it")
    func repeating() {
        var knowledge = FreezeKnowledge()
        var count = 0
        while knowledge.orderToRepeat(by: "carol") == nil {
            count += 1
            knowledge.add(SignedText(numberedFreeze(count).orderText, signature: [], member: "carol"))
        }
        #expect(count < FreezeLog.mostOpen && knowledge.orderToRepeat(by: "carol") == numberedFreeze(count))
        #expect(knowledge.orderToRepeat(by: "alice") == nil)
    }

    @Test(
        "the everyday page shows a budget for fees once half of it is spent",
        arguments: [("0.6 ETH", 1), ("0.5 ETH", 2)])
    func feeBudgets(left: String, count: Int) throws {
        var status = run(mark(1))
        for name in ["daily ETH", "daily ETH fees"] {
            var budget = RunStatus.Budget(name: name, limit: "1 ETH", window: "24h")
            budget.left = left
            status.budgets.append(budget)
        }
        let runs = [try ProvenRun(SignedText(status.text, signature: [], member: nil), by: nil)]
        #expect(runs.limitRows.count == count)
    }

    @Test("a freeze in the released form ends with newer rules that a run or the member has had")
    func releasedForm() throws {
        let frozen = try earlierRun(version: 1, isFrozen: true)
        var knowledge = FreezeKnowledge(evidence: [frozen], seenActive: 1)
        #expect(knowledge.releasedFreeze == frozen && knowledge.log.lowestVersion == 2)
        knowledge.add(try earlierRun(version: 2, isFrozen: false))
        #expect(!knowledge.log.isFrozen && !FreezeKnowledge(evidence: [frozen], seenActive: 2).log.isFrozen)
    }
}

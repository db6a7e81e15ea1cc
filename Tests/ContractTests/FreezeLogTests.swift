// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import FoundationEssentials
import Testing

@Suite("the log of freezes")
struct FreezeLogTests {
    private static func freeze(_ number: Int, by author: String = "carol") -> Freeze {
        Freeze(identifier: [UInt8](repeating: UInt8(number), count: 16), author: author, time: Int64(number))
    }

    private static func rules(_ version: UInt64, _ document: UInt8 = 0) -> RulesMark {
        RulesMark(version: version, hash: [UInt8](repeating: document, count: 32))
    }

    private static func resumption(_ member: String, _ numbers: [Int], _ rules: RulesMark = rules(2)) -> Resumption {
        Resumption(member: member, freezes: numbers.map { freeze($0) }, rules: rules)
    }

    private static func log(ending freezes: [Freeze], under rules: RulesMark, at time: Int64 = 1) -> FreezeLog {
        var log = FreezeLog()
        _ = log.resume(
            by: [Resumption(member: "", freezes: freezes, rules: rules)], threshold: 1, holding: rules, at: time)
        return log
    }

    @Test(
        "with version 2 held, a freeze ends if two members name it under exactly those rules",
        arguments: [
            ([resumption("alice", [1, 2]), resumption("bob", [1, 2])], [], 2),
            ([resumption("alice", [1, 2]), resumption("bob", [1])], [2], 2),
            ([resumption("alice", [1]), resumption("bob", [2])], [1, 2], 0),
            ([resumption("alice", [1, 2]), resumption("alice", [1, 2])], [1, 2], 0),
            ([resumption("alice", [1, 2]), resumption("bob", [1, 2], rules(1))], [1, 2], 0),
            ([resumption("alice", [1, 2], rules(1)), resumption("bob", [1, 2], rules(1))], [1, 2], 0),
            ([resumption("alice", [1, 2]), resumption("bob", [1, 2], rules(3))], [1, 2], 0),
            ([resumption("alice", [1, 2]), resumption("bob", [1, 2], rules(2, 9))], [1, 2], 0),
            ([resumption("alice", [3]), resumption("bob", [3])], [1, 2], 2),
        ] as [([Resumption], [Int], UInt64)])
    func resuming(_ resumptions: [Resumption], open: [Int], lowestVersion: UInt64) {
        var log = FreezeLog(open: [Self.freeze(1), Self.freeze(2)])
        _ = log.resume(by: resumptions, threshold: 2, holding: Self.rules(2), at: 5)
        #expect(log.open == open.map { Self.freeze($0) } && log.lowestVersion == lowestVersion)
        #expect(log.isFrozen == !open.isEmpty)
    }

    private static func lineage(_ changes: String) -> FreezeLog.Lineage {
        changes.utf8.map { [UInt8](repeating: $0, count: 32) }
    }

    private static func ended(by changes: String) -> FreezeLog {
        var log = FreezeLog().under(lineage(changes))
        _ = log.resume(by: [resumption("alice", [1])], threshold: 1, holding: rules(2), at: 5)
        return log
    }

    @Test(
        "an open freeze is ended only by the same members or their successors, however long a rival line is",
        arguments: [
            ("", "", true), ("", "a", true), ("a", "a", true), ("a", "ab", true), ("a", "", false), ("ab", "a", false),
            ("a", "r", false), ("a", "rst", false), ("ab", "ars", false),
        ])
    func endsOfOtherMembers(holder: String, ender: String, ends: Bool) throws {
        let (frozen, end) = (FreezeLog(open: [Self.freeze(1)]).under(Self.lineage(holder)), Self.ended(by: ender))
        #expect(try FreezeLog(text: end.text) == end)
        #expect(frozen.merging(end).isFrozen == !ends)
        // The end gains nothing by arriving first, or by passing through an enclave that is told of the change later.
        let relayed = end.under(frozen.members)
        #expect(relayed.merging(frozen).isFrozen == !ends && frozen.merging(relayed).isFrozen == !ends)
        #expect(!end.merging(frozen).isFrozen)
    }

    @Test("a change of members lets no old status or order reopen a freeze that had ended")
    func endBeforeChange() {
        var log = Self.ended(by: "a").under(Self.lineage("ab"))
        log.merge(FreezeLog(open: [Self.freeze(1)]).under(Self.lineage("a")))
        _ = log.accept(Self.freeze(1))
        #expect(!log.isFrozen)
    }

    @Test("a server's stored end counts for its members if an earlier release named none")
    func storedEnds() {
        let members = Self.lineage("a")
        #expect(Self.ended(by: "").restored(under: members) == Self.ended(by: "a"))
        #expect(!Self.ended(by: "").under(members).restored(under: members).hasEnded(Self.freeze(1), since: 1))
    }

    @Test("the sample of version 24 keeps its members, and who ended its freeze")
    func storedSample() throws {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        let text = Array(try Data(contentsOf: tests.appending(path: "Vectors/files/24/freeze-log.json")))
        let log = try FreezeLog(text: text)
        #expect(log.text == text && log.members.count == 1)
        #expect(log.ended.keys.map { log.hasEnded($0, since: 1) } == [true])
    }

    @Test("logs merge in any order, and survive their text")
    func merging() throws {
        let logs = [
            FreezeLog(), FreezeLog(open: [Self.freeze(1)]),
            FreezeLog(open: [Self.freeze(1), Self.freeze(2, by: "fay")]),
            Self.log(ending: [Self.freeze(1)], under: Self.rules(2)), FreezeLog(voidedVersion: 2),
            Self.log(ending: [Self.freeze(2, by: "fay")], under: Self.rules(2, 9), at: 7), FreezeLog(voidedVersion: 1),
        ]
        for one in logs {
            for other in logs {
                let both = one.merging(other)
                #expect(both == other.merging(one) && both.covers(one) && both.covers(other))
                #expect(try FreezeLog(text: both.text) == both)
                for third in logs { #expect(both.merging(third) == one.merging(other.merging(third))) }
            }
        }
    }

    @Test("resumptions under two documents with one version require the next version")
    func twoDocuments() {
        let both = Self.log(ending: [Self.freeze(1)], under: Self.rules(2))
            .merging(Self.log(ending: [Self.freeze(2)], under: Self.rules(2, 9)))
        #expect(both.lowestVersion == 3)
    }

    @Test("all recent ends are remembered, so no older status reopens one, and old ends are bounded for each author")
    func forgetting() {
        let (members, flood) = (Self.freeze(200, by: "alice"), (1...100).map { Self.freeze($0) })
        var log = Self.log(ending: [members], under: .noRules)
        for number in (1...100).reversed() {
            let resumption = Self.resumption("bob", [number], .noRules)
            _ = log.resume(by: [resumption], threshold: 1, holding: .noRules, at: Int64(number))
        }
        #expect(log.covers(FreezeLog(open: flood)))
        let late = Self.freeze(201, by: "bob")
        log.merge(Self.log(ending: [late], under: .noRules, at: 2 * FreezeLog.recentEnds))
        #expect(Set(log.ended.keys) == Set(flood.prefix(FreezeLog.mostEnded.byAuthor) + [members, late]))
    }

    @Test(
        "a void version stays open until higher rules have been active", arguments: [(1, true), (2, true), (3, false)])
    func voidVersion(_ active: UInt64, isFrozen: Bool) {
        var log = FreezeLog(voidedVersion: 2)
        log.endVoid(under: Self.rules(active))
        #expect(log.isFrozen == isFrozen && log.lowestVersion == 3)
    }

    @Test("its words name each author once, with their first freeze")
    func words() {
        let log = FreezeLog(open: [Self.freeze(3), Self.freeze(2, by: "fay"), Self.freeze(1)], voidedVersion: 4)
        let time = "since 1970-01-01 00:00:00 UTC"
        #expect(log.words == "by carol \(time), and by fay \(time), and by an order that voids version 4 of the rules")
    }
}

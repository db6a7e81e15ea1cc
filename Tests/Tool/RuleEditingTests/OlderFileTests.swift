// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Intent
import Members
import ProcessKit
import Quorum
import RuleAnalysis
import RuleEditing
import Rules
import Session
import Testing
import TextFormats
import VectorKit

@testable import QuotedText

/// A member's machine, with their records and their own copy of the rules.
private final class Desk {
    let home: TemporaryDirectory
    let session: SilentSession
    /// What the test knows: the rules that the file came from; nil once an editor has saved it.
    var source: SigningRules?

    var file: String { home.file("rules.json") }

    init() throws {
        let home = try TemporaryDirectory()
        self.home = home
        session = SilentSession(environment: { $0 == "XDG_STATE_HOME" ? home.path : nil })
    }

    deinit { home.remove() }

    func get(_ rules: SigningRules) throws {
        _ = try home.write(String(decoding: rules.bytes, as: UTF8.self), to: "rules.json")
        source = rules
    }

    func saveInEditor(step: Int) throws {
        let text = String(decoding: try RulesFile.bytes(of: file, in: session), as: UTF8.self)
        _ = try home.write(text + String(repeating: "\n", count: step + 1), to: "rules.json")
        source = nil
    }

    @discardableResult
    func edit(
        under manifest: CheckedManifest, lowest: UInt64 = 0, _ change: (inout RulesDraft) throws -> Void
    ) throws -> SigningRules {
        var draft = try RulesDraft(file, under: manifest, in: session)
        try change(&draft)
        let rules = try draft.finish(lowest: lowest, in: session)
        try draft.write(rules, in: session)
        return rules
    }

    /// - Parameter loaded: the versions that the gateway has kept.
    func history(_ loaded: [SigningRules], onPage: () throws -> Void = {}) async throws -> RulesHistory {
        var history = try RulesHistory(quorumKey: loaded[0].quorumKey, in: session)
        try await history.update { index in
            try onPage()
            return (loaded.count, index < loaded.count ? loaded[index] : nil)
        }
        return history
    }
}

@Suite("a change of rules from an older file")
struct OlderFileTests {
    private static let addresses = ["Ann": "1", "Ben": "2", "Cy": "3"].mapValues {
        "0x" + String(repeating: $0, count: 40)
    }
    private static let names = ["Ben", "Cy", "agent", "dora", "vault"]

    private let start: EditedRules
    private let first: SigningRules

    init() throws {
        var terms = try RandomEdit.terms()
        terms.receivers = ["Ann=" + (Self.addresses["Ann"] ?? "")]
        start = try EditedRules(terms)
        first = try start.edit { _ in }.before
    }

    private static func names(in rules: SigningRules) -> Set<String> {
        let lists: [[String]] = [
            rules.names.addresses.map(\.name), rules.names.wallets.map(\.name), rules.callers.map(\.name),
            rules.approvers.map(\.name),
        ]
        return Set(lists.joined())
    }

    /// Removes the name if the rules have it, and otherwise adds it.
    private static func toggle(_ name: String, in draft: inout RulesDraft) throws {
        let removal = RulesDraft.Removal(from: .fitting, removesRules: false)
        let vault = Names.KnownWallet("vault", .derived(WalletOrigin(type: "cold", data: "1", strength: 256)))
        switch (name, names(in: draft.before).contains(name)) {
        case ("agent", true): try draft.removeCaller(name, removal)
        case ("agent", false): try draft.addCaller(name, entry: EditedRules.entry(ofCaller: name), to: .fitting)
        case ("dora", true): try draft.removeApprover(name, removal)
        case ("dora", false): try draft.addApprover(name, EditedRules.credential(of: name), passkeys: nil, to: .fitting)
        case ("vault", true): try draft.removeWallet(name, removal)
        case ("vault", false): try draft.addWallet(vault, to: .fitting)
        case (_, true): try draft.removeReceiver(name, on: nil, removal)
        case (_, false): try add(name, at: name, to: &draft)
        }
    }

    private static func add(_ name: String, at owner: String, to draft: inout RulesDraft) throws {
        try draft.addReceiver(
            name, address: addresses[owner] ?? "", memo: nil, on: nil, to: .fitting, closesOpenRules: false)
    }

    @Test("three members edit from old files in any order, and no removal is undone silently")
    func anyOrder() async throws {
        var (refused, marked) = (0, Set<String>())
        for seed in 0..<UInt64(RunLength.of(short: 4, long: 200)) {
            var (random, loaded) = (RandomEdit(seed: seed), [first])
            let desks = try [Desk(), Desk(), Desk()]
            for desk in desks { try desk.get(first) }
            for step in 0..<40 {
                let (desk, active) = (random.any(desks), loaded[loaded.count - 1])
                let story: Comment = "seed \(seed), step \(step)"
                if random.any([true, false, false]) { try desk.get(active) }
                if random.any([true, false, false, false]) { try desk.saveInEditor(step: step) }
                let name = random.any(Self.names)
                // Each step has its own version, so that two members never write the same bytes.
                let new = try desk.edit(under: start.manifest, lowest: UInt64(step + 2)) {
                    try Self.toggle(name, in: &$0)
                }
                guard random.any([true, true, false]) else { continue }

                let known = try await desk.history(loaded).hashes
                let standing = try RulesAncestry(of: new, in: desk.session).standing(against: active, known: known)
                let isOld = desk.source != nil && desk.source !== active
                #expect((standing == .outdated) == isOld, story)
                if standing == .outdated {
                    refused += 1
                    continue
                }
                let removed = Set(loaded.flatMap(Self.names)).subtracting(Self.names(in: active))
                let phrases = try await random.any(desks).history(loaded).restored(by: new, since: active)
                let shown = Set(Self.names.filter { name in phrases.contains { $0.contains(name.quoted) } })
                #expect(shown == removed.intersection(Self.names(in: new)), story)
                marked.formUnion(shown)
                loaded.append(new)
                desk.source = new
            }
        }
        #expect(refused > 0 && marked == Set(Self.names))
    }

    @Test("an address is marked if it returns under another name, or to one rule", arguments: [true, false])
    func disguised(isRenamed: Bool) async throws {
        let added = try start.edit { try Self.toggle("Ben", in: &$0) }.after
        let removal = RulesDraft.Removal(from: isRenamed ? .fitting : .named(["daily payments"]), removesRules: false)
        let active = try start.edit { try $0.removeReceiver("Ben", on: nil, removal) }.after
        let new = try start.edit { try Self.add(isRenamed ? "Supplier" : "Ben", at: "Ben", to: &$0) }.after
        let history = try await Desk().history([first, added, active])
        #expect(history.restored(by: new, since: active).count == 1)
        #expect(history.restored(by: added, since: first).isEmpty)
    }

    @Test("an interrupted history is completed later, and is then not fetched again")
    func fetchedOnce() async throws {
        let loaded = try Self.names.map { name in try start.edit { try Self.toggle(name, in: &$0) }.after }
        let desk = try Desk()
        var pages = 0
        let partial = try await desk.history(loaded) {
            pages += 1
            if pages > 3 { throw CommandFailure.failed("The gateway is down.") }
        }
        #expect(!partial.isComplete)
        #expect(try await desk.history(loaded).hashes == Set(loaded.map(\.hash)))
        pages = 0
        _ = try await desk.history(loaded) { pages += 1 }
        #expect(pages == 2)
    }

    @Test("an unreadable version leaves the history incomplete, and is fetched again")
    func unreadableVersion() async throws {
        let loaded = try Self.names.map { name in try start.edit { try Self.toggle(name, in: &$0) }.after }
        let desk = try Desk()
        var partial = try RulesHistory(quorumKey: first.quorumKey, in: desk.session)
        try await partial.update { (loaded.count, (1..<loaded.count).contains($0) ? loaded[$0] : nil) }
        #expect(!partial.isComplete)
        #expect(try await desk.history(loaded).hashes == Set(loaded.map(\.hash)))
    }

    @Test("a version that the gateway has inserted before those already read is fetched")
    func insertedVersion() async throws {
        let loaded = try Self.names.map { name in try start.edit { try Self.toggle(name, in: &$0) }.after }
        let desk = try Desk()
        _ = try await desk.history(Array(loaded.dropFirst()))
        #expect(try await desk.history(loaded).hashes == Set(loaded.map(\.hash)))
    }

    @Test("a member's history of version 23 opens, and a damaged one is an error")
    func version23() throws {
        let (desk, samples) = (try Desk(), Vectors.ownFolder.appending(path: "files/23/member").path)
        try FileManager.default.copyItem(atPath: samples, toPath: desk.home.file("renclave"))
        let old = try RulesFile("\(samples)/older.json", in: desk.session).rules
        let active = try RulesFile("\(samples)/active.json", in: desk.session).rules
        let history = try RulesHistory(quorumKey: old.quorumKey, in: desk.session)
        #expect(history.restored(by: old, since: active).count == 1)
        let ancestry = try RulesAncestry(of: old, in: desk.session)
        #expect(ancestry.standing(against: active, known: history.hashes) == .outdated)

        for path in try FileManager.default.subpathsOfDirectory(atPath: samples) where path.contains("/") {
            _ = try desk.home.write("{}", to: "renclave/\(path)")
        }
        #expect(throws: CommandFailure.self) { try RulesHistory(quorumKey: old.quorumKey, in: desk.session) }
        #expect(throws: CommandFailure.self) { try RulesAncestry(of: old, in: desk.session) }
    }

    @Test("after the restore in format 32, both a member's answer and the log still keep old rules out")
    func version32() throws {
        let (desk, samples) = (try Desk(), Vectors.ownFolder.appending(path: "files/32/state").path)
        try FileManager.default.copyItem(atPath: samples, toPath: desk.home.file("renclave"))
        let floors = try FileManager.default.subpathsOfDirectory(atPath: samples).filter { $0.contains(".lowest-by-") }
        let key = try #require(Hex.decode(String(floors[0].dropFirst("rules-".count).prefix { $0 != "/" })))
        #expect(floors.count == 2)
        for floor in floors {
            #expect(try RulesMemory(quorumKey: key, in: desk.session).awaitsNewRules)
            try FileManager.default.removeItem(atPath: desk.home.file("renclave/\(floor)"))
        }
        #expect(try !RulesMemory(quorumKey: key, in: desk.session).awaitsNewRules)
    }
}

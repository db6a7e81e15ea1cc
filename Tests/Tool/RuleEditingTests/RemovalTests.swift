// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import RuleAnalysis
import RuleEditing
import Rules
import Testing

@Suite("a change that takes something away")
struct RemovalTests {
    private typealias Edit = (inout RulesDraft) throws -> Void

    private let file: EditedRules
    /// They list Ash and Cedar.
    private let active: SigningRules

    private static func adding(_ name: String, _ digit: Int) -> Edit {
        let address = "0x" + String(repeating: "\(digit)", count: 40)
        return { try $0.addReceiver(name, address: address, memo: nil, on: nil, to: .fitting, closesOpenRules: true) }
    }

    private static func removing(_ name: String) -> Edit {
        { try $0.removeReceiver(name, on: nil, .init(from: .fitting, removesRules: false)) }
    }

    init() throws {
        let file = try EditedRules(RandomEdit.terms(chain: 8453))
        try file.edit(Self.adding("Ash", 6))
        active = try file.edit(Self.adding("Cedar", 7)).after
        self.file = file
    }

    @Test("removing a recipient does, and adding one doesn't")
    func recipients() throws {
        let (removed, added) = try (file.edit(Self.removing("Cedar")).after, file.edit(Self.adding("Birch", 8)).after)
        #expect(removed.takesAway(from: active))
        #expect(!added.takesAway(from: removed))
        #expect(added.takesAway(from: active), "an addition beside it doesn't hide a removal")
        #expect(!active.takesAway(from: active))
    }

    @Test("removing a recipient does under rules that pay anyone too, because signers hold its payments")
    func namedOnly() throws {
        let open = try EditedRules(RandomEdit.terms(chain: 8453))
        let address = "0x" + String(repeating: "6", count: 40)
        let (plain, named) = try open.edit {
            try $0.addReceiver("Ash", address: address, memo: nil, on: nil, to: .named([]), closesOpenRules: false)
        }
        #expect(named.rules.allSatisfy { $0.receivers.payees == nil })
        #expect(plain.takesAway(from: named))
        #expect(!named.takesAway(from: plain))
    }

    @Test("a removal stands in the way only of rules that lack it")
    func resumed() throws {
        let removed = try file.edit(Self.removing("Cedar")).after
        let stricter = try file.edit(Self.adding("Birch", 8)).after
        #expect(removed.isRemoval(from: active, missingIn: active))
        #expect(!stricter.isRemoval(from: active, missingIn: removed))
    }

    @Test("an addition doesn't stand in the way of rules that add something else")
    func rivals() throws {
        let (birch, both) = try (file.edit(Self.adding("Birch", 8)).after, file.edit(Self.adding("Oak", 9)).after)
        #expect(!birch.isRemoval(from: active, missingIn: both))
    }

    @Test("a change that can't be compared counts as a removal")
    func unknown() {
        #expect(active.isRemoval(from: nil, missingIn: nil))
    }
}

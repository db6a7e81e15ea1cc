// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import RuleAnalysis
import RuleEditing
import Rules
import Session
import Testing

@Suite("a proposal's change on other rules")
struct MergingTests {
    private typealias Edit = (inout RulesDraft) throws -> Void

    private static func adding(_ name: String, _ digit: Int) -> Edit {
        let address = "0x" + String(repeating: "\(digit)", count: 40)
        return { try $0.addReceiver(name, address: address, memo: nil, on: nil, to: .fitting, closesOpenRules: true) }
    }

    /// - Returns: the names of the recipients.
    private func merge(_ proposed: Edit, onto active: Edit) throws -> [String] {
        let (own, other) = try (EditedRules(RandomEdit.terms(chain: 8453)), EditedRules(RandomEdit.terms(chain: 8453)))
        for file in [own, other] {
            try file.edit(Self.adding("Ash", 6))
            try file.edit(Self.adding("Cedar", 7))
        }
        let (base, changed) = try other.edit(proposed)
        try own.edit(active)
        let merged = try own.edit { try $0.apply(changeFrom: base, to: changed) }.after
        #expect(try own.edit { try $0.apply(changeFrom: base, to: changed) }.after.hash == merged.hash, "a repeat")
        return merged.names.addresses.map(\.name).filter { ["Cedar", "Birch", "Oak"].contains($0) }.sorted()
    }

    @Test("it keeps what the other rules have added or removed")
    func independent() throws {
        let removal: Edit = { try $0.removeReceiver("Cedar", on: nil, .init(from: .fitting, removesRules: false)) }
        #expect(try merge(removal, onto: Self.adding("Birch", 8)) == ["Birch"])
        #expect(try merge(Self.adding("Birch", 8), onto: removal) == ["Birch"])
        #expect(try merge(Self.adding("Birch", 8), onto: Self.adding("Oak", 9)) == ["Birch", "Cedar", "Oak"])
        #expect(try merge(removal, onto: removal).isEmpty)
    }

    @Test("changes to different conditions of one rule are a conflict, because together they could permit more")
    func conditions() throws {
        let (own, other) = try (EditedRules(RandomEdit.terms(chain: 8453)), EditedRules(RandomEdit.terms(chain: 8453)))
        for file in [own, other] { try file.edit(Self.adding("Ash", 6)) }
        let (base, changed) = try other.edit(Self.adding("Birch", 8))
        let text = String(decoding: changed.bytes, as: UTF8.self).replacing(/"max_fee": ?"/, with: #""max_fee": "1"#)
        let dearer = try SigningRules(Array(text.utf8))
        try own.edit(Self.adding("Oak", 9))
        let failure = #expect(throws: CommandFailure.self) {
            try own.edit { try $0.apply(changeFrom: base, to: dearer) }
        }
        #expect(failure?.sentence.contains(#"both changed "rules""#) == true)
    }

    @Test("two addresses for one name are a conflict, which is named")
    func conflict() {
        let failure = #expect(throws: CommandFailure.self) {
            try merge(Self.adding("Birch", 8), onto: Self.adding("Birch", 9))
        }
        #expect(failure?.sentence.contains(#"both changed "addresses" > "Birch""#) == true)
    }
}

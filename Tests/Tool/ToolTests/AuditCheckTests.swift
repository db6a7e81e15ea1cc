// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReader
import Contract
import Protocol
import Quorum
import Rules
import Testing

@Suite("The audit log shows every change")
struct AuditCheckTests {
    private static let keys = (1...2).map { byte in
        let seed = [UInt8](repeating: UInt8(byte), count: 32)
        // swift-format-ignore: NeverUseForceTry
        return try! QuorumKeyPair(seed: seed.span)
    }

    /// Two runs of five entries: a start, a batch of three, and a single one.
    private var entries: [AuditEntry] = []

    init() throws {
        for key in Self.keys.prefix(2) {
            entries += try Self.group([AuditEvent(.start, at: 1000, "text")], after: entries.last, key: key)
            entries += try Self.group(Self.signatures(3), after: entries.last, key: key)
            entries += try Self.group(Self.signatures(1), after: entries.last, key: key)
        }
    }

    private static func signatures(_ count: Int, _ text: String = "text") -> [AuditEvent] {
        Array(repeating: AuditEvent(.signature, at: 1000, text), count: count)
    }

    /// Entries of this key's run, under one signature.
    private static func group(
        _ events: [AuditEvent], after before: AuditEntry?, key: QuorumKeyPair, isSigned: Bool = true
    ) throws -> [AuditEntry] {
        let number = events[0].kind == .start ? 0 : (before?.receipt.number ?? 0) + 1
        var lines = EntryLines(
            events[0].fields, run: key.publicKey.run, number: number, previous: before?.receipt.hash ?? Receipt.noEntry)
        for event in events.dropFirst() { lines.append(event.fields) }
        let text = lines.text(signature: isSigned ? try lines.last.signed(by: key).signature : [])
        return try text.split(separator: UInt8(ascii: "\n")).map { try #require(AuditEntry(line: Array($0))) }
    }

    private struct Reading {
        /// Lines, from 0.
        var shown: [Int] = []
        var flaws: [AuditCheck.Flaw] = []
        var count = 0
        var hasReceipt = false
    }

    private func read(files: [[[UInt8]]]) -> Reading {
        var check = AuditCheck(expecting: [entries[9].receipt])
        var findings: [AuditCheck.Finding] = []
        for lines in files {
            for (number, line) in lines.enumerated() {
                guard let entry = AuditEntry(line: line) else {
                    findings += check.skip(line: number, isWhole: true)
                    continue
                }
                let key = Self.keys.map(\.publicKey).first { $0.run == entry.receipt.run }
                findings += check.take(entry, line: number, attested: entry.event.kind == .start ? key : nil)
            }
            findings += check.endFile()
        }
        return Reading(
            shown: findings.filter { $0.entry != nil }.map(\.lines.lowerBound), flaws: findings.compactMap(\.flaw),
            count: check.count, hasReceipt: check.missing.isEmpty)
    }

    private func read(_ entries: some Sequence<AuditEntry>) -> Reading { read(files: [entries.map(\.line)]) }

    private func isWhole(_ lines: [[UInt8]]) -> Bool {
        let reading = read(files: [lines])
        return reading.flaws.isEmpty && reading.hasReceipt
    }

    @Test("no line can be removed, doubled or moved")
    func lines() {
        let lines = entries.map(\.line)
        #expect(isWhole(lines))
        for index in lines.indices {
            var (removed, doubled, moved) = (lines, lines, lines)
            removed.remove(at: index)
            doubled.insert(lines[index], at: index)
            moved.swapAt(index, (index + 1) % lines.count)
            #expect(![removed, doubled, moved].contains(where: isWhole))
        }
    }

    @Test(
        "no byte can be changed, with or without a signature in its line", arguments: [0x01, 0x20] as [UInt8], [2, 3])
    func bytes(bit: UInt8, line: Int) {
        for index in entries[line].line.indices {
            var lines = entries.prefix(4).map(\.line)
            lines[line][index] ^= bit
            let reading = read(files: [lines])
            #expect(!reading.flaws.isEmpty && !reading.shown.contains(1) && !reading.shown.contains(line))
        }
    }

    @Test("a batch is shown and counted only with its last entry")
    func unfinished() {
        let (whole, cut) = (read(entries.prefix(4)), read(entries.prefix(3)))
        #expect(whole.shown == [0, 1, 2, 3] && whole.flaws.isEmpty && whole.count == 4)
        #expect(cut.shown == [0] && cut.flaws == [.unfinishedBatch] && cut.count == 1)
    }

    @Test("forged entries with fitting hashes are not shown, and the genuine ones after them are")
    func forged() throws {
        let forged = try Self.group(
            Self.signatures(2, "forged"), after: entries[0], key: Self.keys[0], isSigned: false)
        let replaced = read(entries[...0] + forged + entries[3...4])
        #expect(replaced.shown == [0, 3, 4] && replaced.flaws == [.brokenBatch])
        let inserted = read(entries[...0] + forged + entries[1...4])
        #expect(inserted.shown == [0, 3, 4, 5, 6] && inserted.flaws == [.brokenBatch])
    }

    @Test("the signature of another run covers nothing, even if its hashes lead to the entries")
    func otherRun() throws {
        let start = try Self.group([AuditEvent(.start, at: 1000, "text")], after: entries[2], key: Self.keys[1])
        let reading = read(entries[...2] + start)
        #expect(reading.shown == [0, 3] && reading.flaws == [.brokenBatch, .gap])
    }

    @Test("a start without its own signature proves nothing")
    func unsignedStart() throws {
        let events = [AuditEvent(.start, at: 1000, "text")] + Self.signatures(2)
        let reading = read(try Self.group(events, after: nil, key: Self.keys[0]))
        #expect(reading.shown.isEmpty && reading.flaws == [.unsignedStart, .noStart])
    }

    @Test("more lines without a signature than a batch has are a flaw")
    func overlong() throws {
        let events = Self.signatures(18, String(repeating: "x", count: Limits.unsignedEntryBytes / 16))
        let reading = read(try entries[...0] + Self.group(events, after: entries[0], key: Self.keys[0]))
        #expect(reading.shown == [0, 17, 18] && reading.flaws == [.overlongBatch])
    }

    @Test("a new file may repeat a batch, which counts once")
    func repeated() {
        let reading = read(files: [entries[...3].map(\.line), entries[1...].map(\.line)])
        #expect(reading.flaws.isEmpty && reading.count == 10 && reading.shown.count == 10)
    }
}

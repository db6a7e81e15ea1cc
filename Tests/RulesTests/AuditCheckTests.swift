// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Client
import Contract
import Protocol
import Quorum
import Rules
import Testing

@Suite("The audit log shows every change")
struct AuditCheckTests {
    /// Two runs of three entries.
    private var entries: [AuditEntry] = []

    init() throws {
        for index in 0..<6 {
            let event = AuditEvent(index % 3 == 0 ? .start : .signature, at: 1000, "text")
            let previous = entries.last?.receipt.hash ?? Receipt.noEntry
            entries.append(
                try AuditEntry(event, number: UInt64(index % 3), previous: previous, key: World.keys[index / 3]))
        }
    }

    private func isWhole(_ lines: [[UInt8]]) -> Bool {
        var check = AuditCheck(expecting: [entries[5].receipt])
        for line in lines {
            guard let entry = AuditEntry(line: line) else { return false }
            let key = entry.event.kind == .start ? World.keys[check.runCount % 2].publicKey : nil
            guard (try? check.take(entry, attested: key)) != nil else { return false }
        }
        return check.missing.isEmpty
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

    @Test("no byte can be changed", arguments: [0x01, 0x20] as [UInt8])
    func bytes(bit: UInt8) {
        for index in entries[1].line.indices {
            var lines = entries.map(\.line)
            lines[1][index] ^= bit
            #expect(!isWhole(lines))
        }
    }
}

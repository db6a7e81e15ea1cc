// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import CommandKit

@Suite struct SilenceTests {
    @Test("A command speaks after each eight seconds without output")
    func interval() {
        var silence = Silence()
        var lines = [7, 8, 15].map { silence.line(at: .seconds($0)) }
        silence.beginTransfer()
        silence.endTransfer(at: .seconds(15))
        lines += [22, 23].map { silence.line(at: .seconds($0)) }
        #expect(lines == [nil, "Still working.", nil, nil, "Still working."])
    }

    @Test("Nothing interrupts a prompt or a pager")
    func prompt() {
        var silence = Silence()
        silence.beginTransfer()
        let line = silence.line(at: .seconds(600))
        #expect(line == nil)
    }

    @Test("A step tells the time left at its latest speed, and is forgotten once it's complete")
    func step() {
        var silence = Silence()
        silence.record(.step("reading receipts", done: 500, total: 1000), at: .zero)
        let lines = [(520, 10), (520, 20), (530, 30), (1000, 40)].map { done, time in
            silence.record(.step("reading receipts", done: done, total: 1000), at: .seconds(time))
            return silence.line(at: .seconds(time))
        }
        let expected: [String?] = [
            "Still working: reading receipts, 52% done, about 4 min left.",
            "Still working: reading receipts, 52% done.",
            "Still working: reading receipts, 53% done, about 8 min left.", "Still working.",
        ]
        #expect(lines == expected)
    }

    @Test("A wait for people is told once, and a wait for a machine each time")
    func waits() {
        var silence = Silence()
        let activities: [Activity] = [.waitingForPeople("for approvals"), .waiting("for a block")]
        var lines: [String?] = []
        for time in stride(from: 0, to: 60, by: 10) {
            silence.record(activities[time / 30], at: .seconds(time))
            lines.append(silence.line(at: .seconds(time)))
        }
        let block = "Still waiting for a block."
        #expect(lines == [nil, "Still waiting for approvals.", nil, nil, block, block])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Synchronization
import Testing
import TextFormats
import Timing

@testable import Signer

@Suite("the stepped clock")
struct SteppedClockTests {
    private final class Rounds: Sendable {
        private let names = Mutex<[TimerName]>([])

        func timer(_ name: TimerName) -> SignerTimer { name.timer { self.record(name) } }
        func record(_ name: TimerName) { names.withLock { $0.append(name) } }
        func take() -> [String] { names.withLock { exchange(&$0, with: []) }.map(\.rawValue).sorted() }
    }

    private let clock = SteppedClock()
    private let rounds = Rounds()

    private func running(_ timers: [SignerTimer], _ test: () async -> Void) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await clock.run(timers) }
            await clock.waitUntilIdle()
            await test()
            group.cancelAll()
        }
    }

    private func rounds(after time: Duration, of name: TimerName? = nil) async -> [String] {
        #expect(clock.advance(by: time, running: name?.rawValue))
        await clock.waitUntilIdle()
        return rounds.take()
    }

    @Test("a timer runs when the time has passed its pause, and only once for a long step")
    func dueTimers() async {
        let start = clock.now
        await running([.engines, .report, .health].map(rounds.timer)) {
            #expect(rounds.take() == ["engines"])
            #expect(await rounds(after: .milliseconds(249)) == [])
            #expect(await rounds(after: .milliseconds(1)) == ["engines"])
            #expect(await rounds(after: .seconds(10)) == ["engines", "report"])
        }
        #expect(clock.now.milliseconds - start.milliseconds == 10_250)
    }

    @Test("a named timer runs alone, whatever is due, and an unknown name changes nothing")
    func namedTimer() async {
        await running([.report, .health].map(rounds.timer)) {
            #expect(await rounds(after: .seconds(5), of: .health) == ["health"])
            let before = clock.instant
            #expect(!clock.advance(by: .seconds(5), running: "webhook"))
            #expect(clock.instant == before)
        }
    }

    @Test("a round chooses its next pause, and without one the next round follows at once")
    func chosenPauses() async {
        let pauses = Mutex<[Duration?]>([.zero, .seconds(7), nil, nil])
        let next: @Sendable () -> Duration? = { pauses.withLock { $0.removeFirst() } }
        let timer = TimerName.webhook.pacedTimer { [rounds] in
            rounds.record(.webhook)
            return next()
        }
        await running([timer]) {
            #expect(rounds.take() == ["webhook", "webhook"])
            #expect(await rounds(after: .seconds(6)) == [])
            #expect(await rounds(after: .seconds(1)) == ["webhook"])
            #expect(await rounds(after: .milliseconds(200)) == ["webhook"])
        }
    }

    @Test("a signer isn't idle before it has handled the messages that a timer has caused")
    func backgroundWork() async {
        let mailbox = Mailbox<Int>(clock: clock)
        await withDiscardingTaskGroup { group in
            group.addTask {
                await mailbox.receive { arrived in
                    for left in arrived {
                        if left > 0 { mailbox.send(left - 1) } else { rounds.record(.engines) }
                    }
                }
            }
            await running([TimerName.engines.timer { mailbox.send(1000) }]) { #expect(rounds.take() == ["engines"]) }
            group.cancelAll()
        }
    }
}

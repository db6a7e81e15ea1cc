// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import DepositBook
import Testing

@Suite("rounds and balance checks")
struct ScheduleTests {
    @Test(
        "A round continues from the last block, starts over if that is pruned, and halts if its hash has changed",
        arguments: [
            (ScanStep.Lookup?.some(.hash([1])), Int64(12), ScanStep.read(after: 10, through: 12)),
            (.hash([1]), 10, .wait), (.hash([2]), 10, .halt), (.hash([2]), 12, .halt), (.pruned, 12, .startOver),
            (.pruned, 9, .wait), (nil, 12, .wait),
        ])
    func rounds(lookup: ScanStep.Lookup?, finalized: Int64, step: ScanStep) {
        #expect(ScanStep(last: ScanMark(block: 10, hash: [1]), lastOnNode: lookup, finalized: finalized) == step)
    }

    @Test("Each address is compared once a day, in full batches that are spread evenly")
    func daily() {
        var cycle = BalanceCycle(startedAt: 0)
        let rounds = (1...3 * 1440).map { (minute: Int64) in
            cycle.take(of: 100_000, period: BalanceCycle.day, batch: 100, most: 1000, now: minute * BalanceCycle.minute)
        }
        #expect(rounds.filter { $0.contains(4242) }.count == 3)
        #expect(rounds.filter { $0.contains(99_999) }.count == 3)
        #expect(Set(rounds.map(\.count)) == [0, 100])
    }

    @Test("After downtime, the checks catch up within a round's limit, and a clock that goes back stops none")
    func downtime() {
        var cycle = BalanceCycle(startedAt: 0)
        func take(at hours: Int64) -> Range<Int> {
            cycle.take(of: 240, period: BalanceCycle.day, batch: 1, most: 200, now: hours * BalanceCycle.hour)
        }
        #expect([take(at: 240), take(at: 240), take(at: 240)] == [0..<200, 200..<240, 0..<0])
        #expect([take(at: 100), take(at: 101)] == [0..<0, 0..<10])
    }
}

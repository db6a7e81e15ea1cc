// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import Testing
import TextFormats

@testable import Signer

@Suite("the health of a signer that watches deposits")
struct DepositHealthTests {
    private func minute(_ number: Int64) -> Moment { Moment(milliseconds: number * 60_000) }

    /// Of one chain, whose last read block was mined at minute 0.
    private func status(_ change: (inout ChainStatus) -> Void = { _ in }) -> WatchStatus {
        var chain = ChainStatus()
        chain.scan.chainWord = "base"
        chain.scan.block = 7
        chain.scan.blockTime = minute(0).rfc3339
        change(&chain)
        var status = WatchStatus()
        status.chains = [chain]
        return status
    }

    private func troubles(_ status: WatchStatus, at number: Int64) -> [Trouble] {
        DepositHealth(status, after: nil, at: minute(number)).problems.map(\.kind)
    }

    @Test("held money, and credited money that isn't due for a sweep, are never a problem")
    func resting() {
        let status = status { ($0.heldCount, $0.unsweptCount) = (3, 5) }
        #expect(troubles(status, at: 1_000_000).isEmpty)
    }

    @Test("an uncredited deposit is a problem after five minutes, and a due sweep after six hours")
    func waiting() {
        let status = status { ($0.oldestUncredited, $0.oldestDue) = (minute(0).rfc3339, minute(0).rfc3339) }
        #expect(troubles(status, at: 5).isEmpty)
        #expect(troubles(status, at: 360) == [.depositsUncredited])
        #expect(troubles(status, at: 361) == [.depositsUncredited, .depositsUnswept])
    }

    @Test("an old final block is a problem only once the scan has stood at it for two hours")
    func standstill() {
        let first = DepositHealth(status(), after: nil, at: minute(600))
        let second = DepositHealth(status(), after: first, at: minute(720))
        let third = DepositHealth(status(), after: second, at: minute(721))
        #expect(second.chains[0].behind == .seconds(720 * 60) && second.problems.isEmpty)
        #expect(third.problems == [HealthProblem(kind: .depositsBehind, chain: "base")])
        #expect(DepositHealth(status { $0.scan.block = 8 }, after: third, at: minute(722)).problems.isEmpty)
    }

    @Test("each fault is reported at once")
    func faults() {
        var faulty = status { ($0.unverifiedCount, $0.unexplainedCount, $0.aboveBudgetCount) = (1, 1, 1) }
        faulty.warning = "Too low."
        faulty.chains[0].problem = "No node responds."
        let expected: [Trouble] = [
            .highestUnknown, .depositsBehind, .depositsUnverified, .depositsUnexplained, .depositAboveBudget,
        ]
        #expect(troubles(faulty, at: 0) == expected)
        let changed = status { ($0.hasChangedBlock, $0.problem) = (true, "A block has changed.") }
        #expect(troubles(changed, at: 0) == [.finalBlockChanged])
        let health = SignerHealth(deposits: DepositHealth(faulty, after: nil, at: minute(0)))
        #expect(Set(health.problems.map(\.kind)) == Set(expected))
    }
}

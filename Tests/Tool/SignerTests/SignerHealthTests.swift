// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer

@Suite("a signer's health")
struct SignerHealthTests {
    private func minute(_ number: Int64) -> Moment { Moment(milliseconds: number * 60_000) }

    @Test("a standby can't pay, which is no problem")
    func standby() {
        let health = SignerHealth(role: .standby, chains: [SignerHealth.Chain(name: "base")])
        #expect(!health.canPay(on: health.chains[0]))
        #expect(health.problems.isEmpty)
    }

    @Test("a node stops only its own chain, and is reported after five minutes in a row")
    func lasting() {
        let health = SignerHealth(chains: [.init(name: "base", node: .nodeStalled), .init(name: "tron")])
        #expect(health.chains.map { health.canPay(on: $0) } == [false, true])
        var lasting = LastingProblems()
        lasting.record(health.problems, at: minute(0))
        lasting.record([], at: minute(1))
        lasting.record(health.problems, at: minute(2))
        lasting.record(health.problems, at: minute(6))
        #expect(lasting.all(at: minute(6)).isEmpty)
        #expect(lasting.all(at: minute(7)) == [HealthProblem(kind: .nodeStalled, chain: "base")])
    }

    @Test("only six probes in a row change whether a signer should send, and a freeze doesn't")
    func hysteresis() {
        var pulse = GatewayPulse()
        let steps: [(Trouble?, Int, Bool)] = [
            (.gatewayUnreachable, 5, true), (.frozen, 9, true), (.tokenRefused, 5, true),
            (.enclaveUnavailable, 1, false), (nil, 5, false), (nil, 1, true),
        ]
        for (found, count, isFit) in steps {
            for _ in 0..<count { pulse.record(found) }
            #expect(pulse.isFitToSend == isFit)
        }
    }

    @Test(
        "nodes that have stopped at different blocks are stalled, unless blocks come on demand",
        arguments: [true, false])
    func stalled(expectsBlocks: Bool) {
        var pulse = NodePulse(expectsBlocks: expectsBlocks)
        for head: Int64 in [7, 7, 9, 9, 7] { pulse.record(head: head) }
        let expected: Trouble? = expectsBlocks ? .nodeStalled : nil
        #expect(pulse.trouble == expected)
        pulse.record(head: 10)
        #expect(pulse.trouble == nil)
    }

    @Test("the time with approvers and in a moving queue doesn't count, but that in a standing queue does")
    func waits() {
        var waits = WaitingTimes()
        let steps: [(time: Int64, numbers: [Int64], reason: String, minutes: Int)] = [
            (100, [1, 2], "approval_required", 0), (101, [1, 2], "nonce_pending", 1), (102, [2], "nonce_pending", 0),
            (110, [2], "nonce_pending", 8), (111, [2], "node_unavailable", 9),
        ]
        for step in steps {
            let entries = step.numbers.map {
                WaitingTimes.Entry(number: $0, account: 1, reason: step.reason, since: minute(0))
            }
            waits.record(entries, at: minute(step.time))
            #expect(waits.oldest(of: [1], at: minute(step.time)) == Duration.seconds(60 * step.minutes))
        }
    }

    @Test("a stored Solana transfer keeps the mark that no node has checked its recipient")
    func unchecked() throws {
        let text = #"{"recipient":"\#(String(repeating: "05", count: 32))","amount":"1","unchecked":"in_rules"}"#
        let transfer = try #require(SolanaTransfer(column: .text(text)))
        #expect(transfer.unchecked == .inRules)
        #expect(SolanaTransfer(column: transfer.column) == transfer)
    }
}

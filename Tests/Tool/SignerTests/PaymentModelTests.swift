// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ModelKit
import Testing
import TextFormats
import VectorKit

@testable import PaymentEngine

@Suite("the payments' model against the code")
struct PaymentModelTests {
    /// Every trace is different, but together they must reach these steps, findings and states.
    private static let required: Set = [
        "add pays", "add reverts", "deny", "store", "withdraw", "find open", "find unexplained", "find mined",
        "find final", "find abandoned", "waiting", "sent", "unknown", "withdrawn", "mined", "final mined",
        "final failed", "final withdrawn",
    ]
    private static let requiredWithNonce: Set = ["add cancels", "final replaced", "final cancelled"]
    private static let requiredWithExpiry: Set = ["find expired", "resume"]

    @Test("a payment permits the same attempts and has the same state at every step", arguments: [false, true])
    func replay(withExpiry: Bool) throws {
        var seen: Set<String> = []
        for seed in 1...RunLength.of(short: 30, long: 400) {
            let model = Model(
                "payments",
                defines: [
                    "EXPIRY": withExpiry ? 1 : 0, "PAYMENTS": 3, "ATTEMPTS": 8, "BLOCKS": 2 + seed % 3, "FAILURES": 1,
                ])
            var replay = PaymentReplay()
            for (number, step) in try model.trace(seed: seed, statements: 60_000).enumerated() {
                do {
                    seen.insert(try replay.follow(step))
                } catch {
                    Issue.record("seed \(seed), step \(number), \"\(step)\": \(error)")
                    return
                }
            }
        }
        let required = Self.required.union(withExpiry ? Self.requiredWithExpiry : Self.requiredWithNonce)
        #expect(required.subtracting(seen).isEmpty)
    }
}

/// Applies the model's steps to real payments. A transaction's ID is the number of its attempt in the model.
private struct PaymentReplay {
    private enum Chain: ChainTypes {
        typealias Transfer = Int
        /// The number of its attempt.
        typealias Transaction = Int
    }

    private struct Mismatch: Error, CustomStringConvertible {
        let description: String
    }

    /// The model's `ANY` and `NONE`.
    private static let anySlot = 254
    private static let nothing = 255
    private static let now = Moment(milliseconds: 0)
    private static let results: [String: Receipt.Result] = [
        "pays": .paid, "reverts": .reverted, "cancels": .cancellation,
    ]

    private var payments: [Payment<Chain>] = []
    /// For each attempt, the receipt that it gets if it is mined.
    private var receipts: [Receipt] = []

    /// - Returns: the kind of the step, or the state that it has compared.
    mutating func follow(_ step: ModelStep) throws -> String {
        switch step.name {
        case "payment": return try compare(payments[step[0]], with: step)
        case "add": try add(step)
        case "deny":
            let attempt = Attempt<Chain>(slot: Slot(step[1]), transaction: nil, isCancellation: false)
            if payments[step[0]].addAttempt(attempt) { throw Mismatch(description: "the code accepts the attempt") }
        case "store": try store(step[0])
        case "withdraw": payments[step[0]].phase = .cancelled(explanation: "")
        case "find":
            let finding = Finding(slot: Slot(step[0]), status: try status(in: step))
            // Like `Engine.apply`, only for the payments that still watch the slot.
            for place in payments.indices
            where payments[place].attempts.contains(where: { $0.slot == finding.slot && $0.status.isWatched }) {
                payments[place].record(finding, at: Self.now)
            }
        case "resume":
            guard payments[step[0]].continues(as: "") else { throw Mismatch(description: "the code doesn't continue") }
        default: throw Mismatch(description: "unknown step")
        }
        return ([step.name] + step.words).joined(separator: " ")
    }

    private mutating func add(_ step: ModelStep) throws {
        guard let result = Self.results[step.words[0]] else { throw Mismatch(description: "unknown effect") }
        if step[0] == payments.count {
            payments.append(
                Payment(
                    key: PaymentKey(step[0]), id: "\(step[0])", effect: [], created: Self.now,
                    summary: PaymentSummary(), phase: .waiting(nil, continues: true), since: Self.now))
        }
        let attempt = Attempt<Chain>(
            slot: Slot(step[1]), transaction: receipts.count, isCancellation: result == .cancellation)
        guard payments[step[0]].addAttempt(attempt) else { throw Mismatch(description: "the code refuses the attempt") }
        receipts.append(Receipt(transaction: [UInt8(receipts.count)], block: 1, blockHash: [], result: result))
    }

    /// Stands in for `Engine.store`.
    private mutating func store(_ number: Int) throws {
        for owner in payments.indices {
            guard let place = payments[owner].attempts.firstIndex(where: { $0.transaction == number }) else { continue }
            payments[owner].attempts[place].signature = .sent(receipts[number].transaction, bytes: [])
            payments[owner].phase = .sending(Sending())
            return
        }
        throw Mismatch(description: "the code has dropped the attempt")
    }

    private func status(in step: ModelStep) throws -> SlotStatus {
        switch step.words[0] {
        case "open": .open
        case "unexplained": .unexplained
        case "mined": .mined(receipts[step[1]])
        case "final": .final(receipts[step[1]])
        case "expired": .expired
        case "abandoned": .abandoned
        default: throw Mismatch(description: "unknown status")
        }
    }

    private func compare(_ payment: Payment<Chain>, with step: ModelStep) throws -> String {
        let permitted =
            switch payment.permittedSlots {
            case .any: Self.anySlot
            case .only(let slot): Int(slot)
            case .none: Self.nothing
            }
        let (state, receipt) = Self.describe(payment.state)
        let cause = receipt.map { Int($0.transaction[0]) } ?? Self.nothing
        let actual = "payment \(payment.key) \(permitted) \(payment.attempts.count) \(cause) \(payment.isFinal ? 1 : 0)"
        guard "\(actual) \(state)" == step.description else {
            throw Mismatch(description: "the code has \"\(actual) \(state)\"")
        }
        return payment.isFinal ? "final \(state)" : state
    }

    /// The model's name for the state, and the receipt that the state names.
    private static func describe(_ state: PaymentState) -> (String, Receipt?) {
        switch state {
        case .waiting: ("waiting", nil)
        case .rejected: ("rejected", nil)
        case .sent: ("sent", nil)
        case .mined(let receipt): ("mined", receipt)
        case .failed(let receipt): ("failed", receipt)
        case .replaced(let receipt): ("replaced", receipt)
        case .cancelled(let receipt): ("cancelled", receipt)
        case .withdrawn: ("withdrawn", nil)
        case .outcomeUnknown: ("unknown", nil)
        }
    }
}

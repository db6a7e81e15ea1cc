// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Protocol
import Rules
import Testing
import TextFormats

@testable import EnclaveCore
@testable import StoredState

/// The budget is 1000 wei in any 10 seconds.
@Suite("the ledger")
final class LedgerTests {
    private let budget: Budget
    private var ledger = Ledger()

    init() throws {
        let world = try BudgetWorld()
        let enclave = try world.unlock()
        _ = try enclave.loadRules(world.rules(version: 1))
        budget = try #require(enclave.read { $0.holdings.rules?.rules.budgets.first })
    }

    @discardableResult private func reserve(
        _ wei: UInt64, for operation: UInt8, in call: UInt64 = 1, at time: Int64 = 0
    ) throws(OverBudget) -> Ledger.Reservation {
        let cost = WholeUnits(Amount(wei), decimals: 18)
        return try ledger.reserve([(budget, cost)], for: [operation], in: call, at: Uptime(milliseconds: time))
    }

    private func spent(at time: Int64 = 0) -> UInt64 {
        ledger.count(of: budget.identity, at: Uptime(milliseconds: time)).spent.amount(decimals: 18).low
    }

    private func wei(_ charges: [Charge]) -> [UInt64] { charges.map { $0.amount.amount(decimals: 18).low } }

    @Test("an amount still counts at the last millisecond of its window, wherever in a slot it was signed")
    func window() throws {
        for time: Int64 in [0, 1, 199, 200, 201] {
            ledger = Ledger()
            try reserve(1, for: 1)
            try reserve(500, for: 2, at: time)
            #expect(spent(at: time + 10_000) >= 500 && spent(at: time + 10_200) == 0, "signed at \(time)")
        }
    }

    @Test("a replacement counts what it adds, and an operation whose amount has returned counts again")
    func repeats() throws {
        #expect(try wei(reserve(300, for: 1).charges) == [300])
        #expect(try wei(reserve(200, for: 1).charges) == [])
        #expect(try wei(reserve(1000, for: 1).charges) == [700])
        #expect(try wei(reserve(1000, for: 1, at: 10_199).charges) == [])
        #expect(try wei(reserve(1000, for: 1, at: 10_200).charges) == [1000])
    }

    @Test("a release returns what its reservation added, once, and nothing else")
    func release() throws {
        try reserve(100, for: 1)
        try reserve(200, for: 2)
        let replacement = try reserve(250, for: 2)
        for _ in 0..<2 {
            ledger.release(replacement)
            #expect(spent() == 300)
        }
        #expect(try wei(reserve(250, for: 2).charges) == [50])
    }

    @Test("the audit log gets every amount, also if the call that counted it first never makes its entry")
    func logged() throws {
        #expect(try wei(reserve(5, for: 1, in: 1).logged) == [5])
        #expect(try wei(reserve(7, for: 1, in: 1).logged) == [2])
        let other = try reserve(3, for: 1, in: 2)
        #expect(wei(other.logged) == [7])
        ledger.noteEntry(of: other)
        #expect(try wei(reserve(7, for: 1, in: 3).logged) == [])
        let now = Uptime(milliseconds: 0)
        for _ in 0..<2 {
            let terms = RunStatus.Grant(identifier: [], since: 0, validUntil: 1)
            let grant = Grant(terms: terms, endsAt: now, lowestVersion: 1, ledger: ledger)
            ledger = Handover(grant, floor: RulesFloor(), to: [], at: now).grant(at: now).ledger
        }
        #expect(try wei(reserve(7, for: 1, in: 3).logged) == [7])
        #expect(spent() == 7)
    }

    @Test("memory stays within its bound at any traffic")
    func bounded() throws {
        let tiny = WholeUnits(Amount(1), decimals: 24)
        // Ten times the operations that it remembers, in one window.
        for number in 0..<20 * CountedOperations.generationSize {
            let now = Uptime(milliseconds: Int64(number / 17))
            _ = try ledger.reserve([(budget, tiny)], for: number.littleEndianBytes, in: 1, at: now)
        }
        #expect(ledger.operations.size == 2 * CountedOperations.generationSize)
        #expect(ledger.counts.values.allSatisfy { (45...52).contains($0.slots.count) })
    }
}

@Suite("charges in grants, handovers and stored counts")
struct ChargeTextTests {
    private static let hash = String(repeating: "ab", count: 32)
    private static let charge = #""budget":"small","window_ms":10000,"amount":"0.5","symbol":"ETH""#

    private static func counts(_ time: String) -> String {
        #""slots":[{\#(charge)\#(time)}],"operations":[{"key":"\#(hash)","counted":{\#(charge),"ms":7}}]"#
    }

    /// Each kind of text with this after its first charge, and the text that its type writes after reading it.
    private func texts(time: String) -> [(text: String, rewrite: ([UInt8]) throws -> [UInt8])] {
        let grant = """
            {"grant":"\(Self.hash)","rules_version":1,"valid_until_ms":9,"not_before_ms":0,"before_ms":8,\
            "spent":[{\(Self.charge)\(time)}]}
            """
        let handover = """
            {"challenge":"\(Self.hash)","grant":"\(Self.hash)","since_ms":1,"valid_until_ms":9,"ends_in_ms":5,\
            "floor_version":"1","floor_hash":"\(Self.hash)",\(Self.counts(time))}
            """
        let record = """
            {"time_ms":4,"grant":{"id":"\(Self.hash)","since_ms":1,"valid_until_ms":9,"ends_in_ms":5},\
            \(Self.counts(time)),"reserve":[{\(Self.charge)}]}
            """
        return [
            (grant, { try GrantTerms(text: $0).text }), (handover, { try Handover(text: $0).text }),
            (record, { try CountsRecord(text: $0).text }),
        ]
    }

    @Test("each text keeps its bytes")
    func bytes() throws {
        for (text, rewrite) in texts(time: #","ms":7"#) {
            #expect(String(decoding: try rewrite(Array(text.utf8)), as: UTF8.self) == text)
        }
    }

    @Test("a charge without its time is refused")
    func missingTime() throws {
        for (text, rewrite) in texts(time: "") {
            let error = try #require(throws: RequestError.self) { try rewrite(Array(text.utf8)) }
            #expect(error.reason == .missingField && error.field?.hasSuffix("[0].ms") == true)
        }
    }
}

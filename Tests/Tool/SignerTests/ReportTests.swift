// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import Intent
import Testing
import TextFormats

@testable import Signer
@testable import SignerAPI

@Suite("what a signer reports, and when")
struct ReportTests {
    private struct Listed: Decodable {
        let id: String
    }

    private func item(_ number: Int, isPaid: Bool = false) throws -> RecentPayments.Item {
        let payment = ReportedPayment {
            $0.number = Int64(number)
            $0.id = "INV\u{202e}\(number)"
            $0.chainWord = "base"
            $0.state = isPaid ? .mined : .waiting
            $0.goesOn = !isPaid
            $0.isFinal = isPaid
            $0.quantity = "0.5"
            $0.symbol = "USDC"
        }
        return RecentPayments.Item(payment)
    }

    @Test("the totals cover every open payment, and the list has those that changed last")
    func bounds() throws {
        var recent = RecentPayments()
        recent.record(try (1...2000).map { try item($0) })
        recent.record([try item(1, isPaid: true)])
        let open = String(decoding: recent.open.bytes, as: UTF8.self)
        #expect(open == #"{"count":1999,"totals":[{"chain":"base","amount":"999.5 USDC"}]}"#)
        let listed = try JSONDecoder().decode([Listed].self, from: Data(recent.list(within: .max).bytes))
        #expect(listed.count == 1200)
        #expect(listed.last?.id == "INV\u{fffd}1")
        #expect(recent.list(within: 1000).bytes.count <= 1002)
    }

    @Test("a list is reported while people are asked about it, and after it has ended")
    func lists() {
        func row(_ number: Int64, of list: String, _ state: StateName, request: String? = nil) -> RecentPayments.Item {
            let payment = ReportedPayment {
                ($0.number, $0.list, $0.state, $0.inboxRequest) = (number, list, state, request)
                ($0.goesOn, $0.isFinal) = (state != .mined, state == .mined)
            }
            return RecentPayments.Item(payment)
        }
        var recent = RecentPayments()
        recent.record([row(1, of: "held", .waiting, request: "ab"), row(2, of: "routine", .sent)])
        recent.record([row(1, of: "held", .sent)])
        #expect(recent.lists == ["held"])
        recent.record([row(1, of: "held", .mined), row(2, of: "routine", .mined)])
        #expect(recent.lists == ["held", "routine"])
    }

    @Test("a large report delays the next one, and an unchanged one is repeated each minute")
    func pace() {
        var schedule = ReportSchedule()
        schedule.recordReport(of: 400_000, madeAt: .seconds(1), status: 200)
        #expect(!schedule.isReportDue(at: .seconds(60)) && schedule.isReportDue(at: .seconds(61)))
        schedule.recordChange(at: .seconds(2))
        #expect(!schedule.isReportDue(at: .seconds(8)) && schedule.isReportDue(at: .seconds(9)))
        schedule.recordReport(of: 400_000, madeAt: .seconds(9), status: 413)
        #expect(schedule.mostBytes == 200_000)
    }

    @Test("a gateway that refuses reports is rarely asked, and costs no node calls")
    func refusingGateway() {
        var schedule = ReportSchedule()
        schedule.recordReport(of: 100, madeAt: .seconds(1), status: 404)
        #expect(!schedule.isReportDue(at: .seconds(300)))
        #expect(!schedule.areBalancesDue(at: .seconds(9999), isWatching: false))
    }

    @Test("balances wait for payments in flight, but not forever")
    func balances() {
        var schedule = ReportSchedule()
        schedule.recordReport(of: 100, madeAt: .zero, status: 200)
        schedule.recordBalances(count: 2, from: .zero, to: .zero)
        func firstSecond(isWatching: Bool) -> Int? {
            (0...999).first { schedule.areBalancesDue(at: .seconds($0), isWatching: isWatching) }
        }
        #expect(firstSecond(isWatching: false) == 600)
        schedule.recordChange(at: .seconds(1))
        #expect(firstSecond(isWatching: false) == 30)
        #expect(firstSecond(isWatching: true) == 120)
    }

    @Test("a list waits for a budget's next return if that is enough, and otherwise for its last")
    func room() {
        var status = RunStatus.Budget(name: "daily", limit: "100 USDC", window: "24h")
        status.left = "10 USDC"
        status.returning = "20 USDC"
        status.returnsIn = 5
        status.fullIn = 9
        let waits = ["10", "30", "30.1"].map { RulesForecast.wait(for: WholeUnits($0) ?? .zero, in: status) }
        #expect(waits == [nil, 5, 9])
    }
}

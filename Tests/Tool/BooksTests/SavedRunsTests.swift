// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Intent
import Testing
import TextFormats

@testable import Books
@testable import ChainTransfers

@Suite("the balances that hourly runs save")
struct SavedRunsTests {
    private static let hour: Int64 = 3_600_000
    /// 2027-01-20, at two minutes past midnight in UTC.
    private static let start: Int64 = 1_800_403_320_000
    /// 2027-02-01 in UTC.
    private static let february: Int64 = 1_801_440_000_000
    private let coins = Holding(address: "Own", asset: Flow.coin)

    private func end(ofHour number: Int64) -> SavedRun {
        SavedRun(block: BlockMark(number: number, time: Self.start + number * Self.hour))
    }

    /// The balance of each is the number of its hour.
    private func saved(inHours hours: [Int64]) -> SavedRuns {
        var runs = SavedRuns()
        for hour in hours { runs.add(end(ofHour: hour), with: [coins: Figures(balance: Amount(UInt64(hour)))]) }
        return runs
    }

    private func readings(around time: Int64, in runs: SavedRuns) -> [SavedRuns.Reading] {
        let place = runs.count(before: .time(time))
        return [runs.reading(of: coins, before: place), runs.reading(of: coins, from: place)].compactMap(\.self)
    }

    @Test("the two runs around the end of a month are kept for every time zone, and older ones in mid-month aren't")
    func zones() throws {
        let written = try #require(saved(inHours: Array(0..<600)).json).compact()
        let runs = try SavedRuns(JSONNode(parsing: written))
        for quarter: Int64 in -56...48 {
            let boundary = Self.february + quarter * Self.hour / 4
            let last = (boundary - Self.start) / Self.hour
            let balances = readings(around: boundary, in: runs).map(\.figures.balance)
            #expect(balances == [Amount(UInt64(last)), Amount(UInt64(last + 1))])
        }
        #expect(runs.blocks.count == 1 + 28 + 8 * 24 + 1)
    }

    @Test("if the runs around the end of a month were missed, their neighbors are kept")
    func missed() {
        let runs = saved(inHours: Array(0..<200) + Array(400..<700))
        #expect(readings(around: Self.february, in: runs).map(\.block.number) == [199, 400])
    }

    @Test("a run that couldn't read a balance gives way to the nearest one that could")
    func unread() {
        var runs = saved(inHours: [1, 2])
        for hour: Int64 in 3...4 { runs.add(end(ofHour: hour), with: [:]) }
        runs.add(end(ofHour: 5), with: [coins: Figures(balance: Amount(2))])
        #expect(readings(around: Self.start + 4 * Self.hour, in: runs).map(\.block.number) == [2, 5])
    }

    @Test("the Tron blocks that runs have found outlive those runs, and an incomplete search covers nothing")
    func coinBlocks() {
        var runs = SavedRuns()
        for hour: Int64 in 0..<600 {
            var run = end(ofHour: hour)
            if hour == 100 { run.coinBlocks = [100] }
            if hour == 590 { run.search = .incomplete }
            runs.add(run, with: [:])
        }
        #expect(runs.coinBlocks(after: 50, through: 589) == [100] && runs.coinBlocks(after: 100, through: 589) == [])
        #expect(runs.coinBlocks(after: 50, through: 590) == nil && runs.coinBlocks(after: 595, through: 600) == nil)
    }

    @Test("the runs of format 26 are read as balances of TRX, and are written back unchanged")
    func oldFormat() throws {
        let text = #"[{"block":403,"time_ms":5000,"changes":[{"address":"Own","balance":"20"}]}]"#
        let runs = try SavedRuns(JSONNode(parsing: Array(text.utf8)))
        #expect(readings(around: 6000, in: runs).map(\.figures.balance) == [Amount(20)])
        #expect(runs.json?.compact() == Array(text.utf8) && runs.endOfRunsWithoutSearch == 5000)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import LogGaps
import PaymentEngine
import SignerAPI
import Testing
import TextFormats

@testable import Signer

@Suite("Gaps in the audit log")
struct LogGapTests {
    private static let gaps: [LogGap] = [
        .start(run: "ab", firstTime: 1), .start(run: "ab", firstTime: 2), .start(run: "cd", firstTime: 1),
        .entries(run: "ab", firstNumber: 1), .end(run: "ab", lastTime: 1), .endOfCopy(peer: "ab", lastTime: 1),
        .line(number: 1, file: "ab", source: "a file", flaw: "is truncated"), .described("A log is lost."),
    ]
    private static let outages: [LogOutage] = [
        .noLog, .instanceWithoutLog("ab"), .silentPeer("ab"), .silentPeer("cd"), .logsEndEarly, .filesOfFleet,
        .headRefused(reason: "bad_token", words: "No."), .logsRefused(reason: "bad_token", words: "No."),
        .filesEndEarly(lastTime: nil), .filesEndEarly(lastTime: 1),
    ]

    private func bookmark(with members: String) throws -> Bookmark? {
        Bookmark(try JSONValue(parsing: Array(#"{"count":0,"signatures":[],"requests":[],\#(members)}"#.utf8)))
    }

    @Test("each missing part has an ID of its own, which doesn't depend on its words")
    func identity() {
        let ids = Self.gaps.map(\.id) + Self.outages.map(\.id)
        #expect(Set(ids).count == ids.count)
        #expect(ids.contains(LogGap.line(number: 1, file: "ab", source: "its new name", flaw: "is cut off").id))
        #expect(ids.contains(LogOutage.logsRefused(reason: "bad_token", words: "Wrong token.").id))
    }

    @Test("an error names the IDs of exactly the missing parts, and their sentences name none")
    func consent() throws {
        var report = LogReport()
        report.gaps = Self.gaps
        report.outages = Self.outages
        let error = try #require(report.obstacle(isRestored: true))
        #expect(GapID.all(in: error.sentence) == Set(Self.gaps.map(\.id) + Self.outages.map(\.id)))
        #expect(GapID.all(in: report.missing.map(\.sentence).joined(separator: " ")).isEmpty)
        #expect(GapID.all(in: "0\(Self.gaps[0].id) \(Self.gaps[1].id)") == [Self.gaps[1].id])
    }

    @Test("a bookmark stores each kind of gap, and still describes them to clients")
    func stored() {
        let bookmark = Bookmark(gaps: Self.gaps)
        #expect(Bookmark(bookmark.json) == bookmark)
        #expect(bookmark.json.member("gaps") == .array(Self.gaps.map { .string($0.sentence) }))
    }

    @Test("an earlier release's sentences become gaps")
    func earlier() throws {
        #expect(try bookmark(with: #""gaps":["One.","Two."]"#)?.gaps == [.described("One."), .described("Two.")])
    }

    @Test("a bookmark with an unreadable gap is refused", arguments: [#"{"kind":"later"}"#, #"{"kind":"end"}"#, "1"])
    func unreadable(gap: String) throws { #expect(try bookmark(with: #""missing":[\#(gap)]"#) == nil) }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import PaymentJournal

@Suite("What a new sender knows about the time before its term")
struct TakeoverTests {
    private let tenure = Takeover.Tenure(mark: JournalHistory.Mark(term: 7, commits: 20), standbys: [300, 400])

    private func failover(
        term: Term? = 7, commits: Int64 = 20, wasRestored: Bool = false, wasSender: Bool = true,
        standbys: Set<SignerKey> = [300, 400]
    ) -> Continuity {
        let newest = term.map { JournalHistory.Mark(term: $0, commits: commits) }
        let finding = Takeover.Finding.otherHistory(newest: newest, wasRestored: wasRestored)
        return Takeover(finding: finding, previous: wasSender ? tenure : nil).continuity(withStandbys: standbys)
    }

    @Test("the same server is intact only if it shows its timeline")
    func sameServer() {
        #expect(Takeover(finding: .sameTimeline, previous: nil).continuity(withStandbys: []) == .intact)
        #expect(Takeover(finding: .sameProcess, previous: tenure).continuity(withStandbys: [300, 400]) == .unverified)
    }

    @Test("nothing is lost if the last sender finds its commits and its standbys")
    func nothingLost() {
        #expect(failover() == .failedOver(.nothing))
        #expect(failover(commits: 21, standbys: [300, 400, 500]) == .failedOver(.nothing))
    }

    @Test("a cancellation may be lost if any of that evidence is missing")
    func possibleLoss() {
        let unknown = Continuity.failedOver(.unknown)
        #expect(failover(commits: 19) == unknown)
        #expect(failover(term: 8) == unknown)
        #expect(failover(term: nil) == unknown)
        #expect(failover(wasRestored: true) == unknown)
        #expect(failover(wasSender: false) == unknown)
        #expect(failover(standbys: [300, 500]) == .failedOver(.awaitsStandbys))
    }
}

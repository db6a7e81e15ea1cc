// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import Protocol
import Testing

@testable import Members

@Suite("following the grant through audit logs")
struct GrantTrailTests {
    private static let first = [UInt8](repeating: 0xAA, count: 16)
    private static let second = [UInt8](repeating: 0xBB, count: 16)

    /// The window starts at 1000.
    private func trail(of logs: [[UInt8]: [AuditEvent]]) -> GrantTrail {
        var trail = GrantTrail(since: 1000)
        for (run, events) in logs {
            trail.add(run: run)
            for event in events { trail.add(event, of: run) }
        }
        return trail
    }

    private func paid(at time: Int64) -> AuditEvent { AuditEvent(.signature, at: time, "signed") }
    private let gave = AuditEvent(.grant, at: 2000, "handed the grant over to the run bbbbbbbb")
    private let received = AuditEvent(.grant, at: 2001, "took the grant over from another run")

    @Test(
        "each phrase is written and read as in the logs of released enclaves", arguments: GrantPhrase.allCases)
    func releasedPhrase(_ phrase: GrantPhrase) throws {
        let released =
            switch phrase {
            case .received: "took the grant over from another run"
            case .handedOver: "handed the grant over to the run bbbbbbbb"
            case .taken: "took the grant bbbbbbbb"
            case .renewed: "renewed the grant bbbbbbbb"
            }
        #expect((phrase == .received ? phrase.rawValue : phrase.text(naming: Self.second)) == released)
        let read = try #require(GrantPhrase.read(released))
        #expect(read.phrase == phrase)
        #expect(read.name == (phrase == .received ? "" : "bbbbbbbb"))
    }

    @Test("neither a renewal nor an entry of another kind stands in for the log of the run that took the grant")
    func onlyTaking() {
        let identifier = [UInt8](repeating: 0xCC, count: 32)
        let events = [
            AuditEvent(.grant, at: 3100, GrantPhrase.renewed.text(naming: identifier)),
            AuditEvent(.signature, at: 3200, GrantPhrase.taken.text(naming: identifier)),
        ]
        #expect(trail(of: [Self.first: events]).gaps(after: .known(identifier, since: 3000, until: 9000)).count == 1)
    }

    @Test("logs with both sides of each handover have no gap")
    func complete() {
        let trail = trail(of: [Self.first: [paid(at: 1500), gave], Self.second: [received, paid(at: 2500)]])
        #expect(trail.gaps(after: .unknown).isEmpty)
    }

    @Test("the log of a run that was given the grant is required")
    func recipient() {
        #expect(
            trail(of: [Self.first: [gave]]).gaps(after: .none)
                == [#"The grant was handed over to another enclave (the run "bbbbbbbb"), whose audit log is missing."#])
    }

    @Test("a handover that never arrived is no gap if the recipient's log is there")
    func lostInTransit() {
        #expect(trail(of: [Self.first: [gave], Self.second: []]).gaps(after: .unknown).isEmpty)
    }

    @Test("the log of each run that gave the grant away is required")
    func sender() {
        let gap =
            #"An enclave (the run "bbbbbbbb") received the grant from another enclave whose audit log is missing."#
        #expect(trail(of: [Self.second: [received]]).gaps(after: .none) == [gap])
        #expect(trail(of: [Self.first: [gave], Self.second: [received, received]]).gaps(after: .none) == [gap])
    }

    @Test("a grant from within the window needs the entry of the run that took it, whatever other runs have paid")
    func recent() {
        let grant = LastGrant.Identity.known([UInt8](repeating: 0xCC, count: 32), since: 3000, until: 9000)
        let took = AuditEvent(.grant, at: 3100, "took the grant cccccccc until 2100, approved by alice, bob")
        #expect(
            trail(of: [Self.first: [paid(at: 3050)]]).gaps(after: grant)
                == [
                    """
                    No audit log shows which enclave accepted the last grant. Either none did, or its instance is no \
                    longer listed in DNS.
                    """
                ])
        #expect(trail(of: [Self.second: [took]]).gaps(after: grant).isEmpty)
    }

    @Test(
        "an older grant needs an entry of a holder within the window",
        arguments: [([], 1), ([999], 1), ([1000], 0)] as [([Int64], Int)])
    func older(payments: [Int64], gaps: Int) {
        for grant in [LastGrant.Identity.known([0xCC], since: 500, until: 9000), .unknown] {
            let found = trail(of: [Self.first: payments.map(paid)]).gaps(after: grant)
            #expect(
                found.count == gaps
                    && found.allSatisfy { $0.hasPrefix("No audit log shows which enclave held the grant") })
        }
    }

    @Test("a grant that expired before the window needs no log")
    func expired() {
        #expect(trail(of: [Self.first: []]).gaps(after: .known([0xCC], since: 0, until: 1000)).isEmpty)
    }
}

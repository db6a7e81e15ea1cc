// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import GatewayAPI
import Testing

@Suite("the floors of the audit log")
struct LogFloorsTests {
    private static func claim(_ position: String, chain: String = "1", address: String = "0xA") -> LogClaim {
        LogClaim(header: "\(chain) \(address) 9-0 \(position)")
    }

    @Test("a signature puts every earlier position of its chain and address below the floor, and no other")
    func signature() {
        var floors = LogFloors(gateway: "7")
        let before = floors.position
        let next = floors.raise(for: "0xa", under: Self.claim(before))
        #expect(next == floors.position)
        #expect(!floors.accepts(Self.claim(before)) && floors.accepts(Self.claim(floors.position)))
        #expect(floors.accepts(Self.claim(before, chain: "8453")) && floors.accepts(Self.claim(before, address: "0xB")))
    }

    @Test("a request waits while another one has the turn of its chain and address, and is judged afterwards")
    func turns() throws {
        for isSigned in [false, true] {
            var floors = LogFloors(gateway: "7")
            let claim = Self.claim(floors.position)
            let first = floors.admit(claim)
            let key = try #require(floors.turns.first)
            let others = [claim, Self.claim("unread")].map { floors.admit($0) }
            #expect(first == .admitted(key) && others == [.waits(key), .waits(key)])
            _ = floors.admit(Self.claim(floors.position, chain: "8453"))
            _ = floors.admit(Self.claim(floors.position, address: "0xB"))
            #expect(floors.turns.count == 3)
            if isSigned { _ = floors.raise(for: "0xA", under: claim) }
            floors.endTurn(key, isUnanswered: false)
            let second = floors.admit(claim)
            #expect(second == (isSigned ? .unread : .admitted(key)))
        }
    }

    @Test("a position is outdated within a day, so a journal reads a rejection before the inbox forgets it")
    func daily() {
        var floors = LogFloors(gateway: "7")
        let claim = Self.claim(floors.position)
        for (time, isAccepted): (Int64, Bool) in [(5, true), (86_400_004, true), (86_400_005, false)] {
            floors.outdateOldPositions(at: time)
            #expect(floors.accepts(claim) == isAccepted && floors.accepts(Self.claim(floors.position)))
        }
    }

    @Test("an admitted request that the enclave doesn't respond to raises the floor")
    func timeout() throws {
        var floors = LogFloors(gateway: "7")
        let claim = Self.claim(floors.position)
        _ = floors.admit(claim)
        let key = try #require(floors.turns.first)
        floors.endTurn(key, isUnanswered: true)
        #expect(floors.turns.isEmpty && !floors.accepts(claim) && floors.accepts(Self.claim(floors.position)))
    }

    @Test(
        "a signature without the header, or with another address in it, raises its address's floor on every chain",
        arguments: [nil, "0xB"] as [String?])
    func withoutHeader(_ named: String?) {
        var floors = LogFloors(gateway: "7")
        let before = floors.position
        let next = floors.raise(for: "0xA", under: named.map { Self.claim(before, address: $0) })
        #expect(next == nil && !floors.accepts(Self.claim(before, chain: "8453")))
        #expect(floors.accepts(Self.claim(before, address: "0xB")))
    }

    @Test("a signature that overlaps one without the header comes with a position below the floor")
    func overlap() {
        var floors = LogFloors(gateway: "7")
        let before = floors.position
        _ = floors.admit(Self.claim(before))
        _ = floors.raise(for: "0xA", under: nil)
        let next = floors.raise(for: "0xA", under: Self.claim(before))
        #expect(next == before && !floors.accepts(Self.claim(before)))
    }

    @Test(
        "a position that is malformed, from the future or from another log is below the floor",
        arguments: [
            "", "7", "7-", "7-1", "8-0", "7-0-0", "7-x", "7--0", "-0", String(repeating: "1-1 ", count: 40) + "7-0",
        ])
    func badPositions(_ position: String) {
        let floors = LogFloors(gateway: "7")
        #expect(floors.accepts(Self.claim("7-0")) && !floors.accepts(Self.claim(position)))
        #expect(!floors.accepts(LogClaim(header: position)))
    }

    @Test("a full table raises all floors instead of growing")
    func fullTable() {
        var floors = LogFloors(gateway: "7", capacity: 3)
        let before = floors.position
        for address in ["1", "2", "3"] { _ = floors.raise(for: address, under: nil) }
        #expect(floors.accepts(Self.claim(before)))
        _ = floors.raise(for: "4", under: nil)
        #expect(!floors.accepts(Self.claim(before)))
    }
}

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
        let results = [0, 1].map { _ in floors.release(by: "0xa", under: Self.claim(before)) }
        #expect(results == [true, false], "the second of two concurrent signatures is withheld")
        #expect(!floors.admits(Self.claim(before)) && floors.admits(Self.claim(floors.position)))
        #expect(floors.admits(Self.claim(before, chain: "8453")) && floors.admits(Self.claim(before, address: "0xB")))
    }

    @Test("a signature without the header raises its address's floor on every chain")
    func withoutHeader() {
        var floors = LogFloors(gateway: "7")
        let (before, isReleased) = (floors.position, floors.release(by: "0xA", under: nil))
        #expect(isReleased && !floors.admits(Self.claim(before, chain: "8453")))
        #expect(floors.admits(Self.claim(before, address: "0xB")))
    }

    @Test(
        "a position that is malformed, from the future or from another log is below the floor",
        arguments: [
            "", "7", "7-", "7-1", "8-0", "7-0-0", "7-x", "7--0", "-0", String(repeating: "1-1 ", count: 40) + "7-0",
        ])
    func badPositions(_ position: String) {
        let floors = LogFloors(gateway: "7")
        #expect(floors.admits(Self.claim("7-0")) && !floors.admits(Self.claim(position)))
        #expect(!floors.admits(LogClaim(header: position)))
    }

    @Test("a full table raises all floors instead of growing")
    func fullTable() {
        var floors = LogFloors(gateway: "7", capacity: 3)
        let before = floors.position
        for address in ["1", "2", "3"] { _ = floors.release(by: address, under: nil) }
        #expect(floors.admits(Self.claim(before)))
        _ = floors.release(by: "4", under: nil)
        #expect(!floors.admits(Self.claim(before)))
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import SignerAPI
import Testing

@testable import Signer

@Suite("the IDs of sweeps")
struct SweepIDTests {
    private static let deposit = "sweep:base:USDC:0x01"

    private func history(_ ends: String...) -> SweepHistory {
        SweepHistory(steps: ends.compactMap { SweepID("\(Self.deposit):\($0)") }, others: [])
    }

    @Test("a move and a top-up are read back, and a backend's own IDs are not sweeps")
    func reading() {
        #expect(SweepID("\(Self.deposit):7") == SweepID(deposit: Self.deposit, number: 7))
        #expect(SweepID("\(Self.deposit):7:gas2") == SweepID(deposit: Self.deposit, number: 7, topUp: 2))
        for other in ["sweep:7", "sweep:base:7:gas1", "\(Self.deposit):07", "\(Self.deposit):7:gas0", "a:b:c:d:7"] {
            #expect(SweepID(other) == nil)
        }
    }

    @Test("a new sweep has the number of its block, unless the journal has that one")
    func numbers() {
        #expect(history().newNumber(atBlock: 500) == 500)
        #expect(history("1", "2", "2:gas1").newNumber(atBlock: 500) == 500)
        #expect(history("500").newNumber(atBlock: 500) == 501)
        #expect(history("500:gas1", "501", "\(Int64.max)").newNumber(atBlock: 500) == 502)
    }

    @Test("a sweep waits for its own last top-up, or for one that has no move")
    func topUps() {
        #expect(history("9", "10", "10:gas2", "10:gas10").topUp(forSweep: 10)?.topUp == 10)
        #expect(history("10", "10:gas1").topUp(forSweep: 20) == nil)
        #expect(history("10:gas1").topUp(forSweep: 20)?.number == 10)
    }
}

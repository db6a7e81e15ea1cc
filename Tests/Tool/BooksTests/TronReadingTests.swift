// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Testing

@testable import Books
@testable import ChainTransfers

/// The period ends with block 100.
struct TronReadingTests {
    private func payment(_ amount: UInt64, in block: Int64) -> TronReading.Move {
        TronReading.Move(block: block, outgoing: Amount(amount))
    }

    private func deposit(_ amount: UInt64, in block: Int64) -> TronReading.Move {
        TronReading.Move(block: block, incoming: Amount(amount))
    }

    private func balance(
        of amounts: [UInt64], in blocks: ClosedRange<Int64> = 100...100, _ moves: [TronReading.Move],
        expected: UInt64? = nil
    ) -> UInt64? {
        let readings = amounts.map { TronReading(amount: Amount($0), blocks: blocks).candidates(after: 100, moves) }
        return TronReading.balance(among: readings, expected: expected.map { Amount($0) })?.low
    }

    @Test("A reading from any block around a slow call gives the period's balance")
    func slowNode() {
        let moves = [payment(7, in: 99), payment(30, in: 102), deposit(500, in: 104), payment(1, in: 109)]
        for amount in [1007, 1000, 970, 1470, 1469] as [UInt64] {
            #expect(balance(of: [amount], in: 101...105, moves, expected: 1000) == 1000)
        }
    }

    @Test("Without an opening balance, one reading that doesn't lag outweighs all that do")
    func newHolding() {
        #expect(balance(of: [40, 40, 40, 65, 40], [deposit(25, in: 100)]) == 65)
        #expect(balance(of: [65, 65], [deposit(25, in: 100)]) == 65)
        #expect(balance(of: [40, 15], [payment(25, in: 100)]) == 15)
    }

    @Test("A payment long after the period is undone")
    func latePayment() {
        #expect(balance(of: [70], in: 400...401, [payment(30, in: 250)]) == 100)
    }

    @Test("A loss that no block explains is shown in full")
    func loss() {
        #expect(balance(of: [400, 400], [payment(7, in: 99)], expected: 1000) == 400)
    }

    @Test("Readings that an unlisted deposit has split give a balance that is no loss, now or in the next run")
    func unlistedDeposit() {
        // The node that lags has seen neither a deposit of 2 nor the payment. The true balance is 1,052.
        #expect(balance(of: [1057, 1052], [payment(7, in: 100)], expected: 1044) == 1045)
    }

    @Test("A balance is read again if it is ambiguous, or less than expected")
    func certainty() {
        func isCertain(_ moves: [TronReading.Move], expected: UInt64?, isCoin: Bool = false) -> Bool {
            let found = TronReading(amount: Amount(50), blocks: 100...100).candidates(after: 100, moves)
            return TronReading.isCertain(found, expected: expected.map { Amount($0) }, allowsSurplus: isCoin)
        }
        #expect(isCertain([], expected: nil))
        #expect(isCertain([deposit(5, in: 100)], expected: 55))
        #expect(isCertain([], expected: 20, isCoin: true))
        #expect(!isCertain([], expected: 20))
        #expect(!isCertain([], expected: 60, isCoin: true))
        #expect(!isCertain([deposit(5, in: 100)], expected: nil))
    }

    @Test("Pages cover each block once, and end where a resumed run's do")
    func pages() {
        let expected: [ClosedRange<Int64>] = [8...10, 11...20, 21...23]
        #expect(TronQueries.pages(after: 7, through: 23) == expected)
        #expect(TronQueries.pages(after: 23, through: 23).isEmpty)
    }
}

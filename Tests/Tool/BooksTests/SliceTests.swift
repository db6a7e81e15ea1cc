// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import Books
@testable import ChainTransfers

struct SliceTests {
    private func calls(for blocks: Int64, limit: Int64, _ size: inout PageSize) -> Int {
        var (left, calls) = (blocks, 0)
        while left > 0 {
            calls += 1
            let count = min(size.blocks, left)
            if count <= limit {
                size.accept(count)
                left -= count
            } else if !size.refuse(count, addresses: 1) {
                return .max
            }
        }
        return calls
    }

    @Test("Pages settle near a node's limit", arguments: [1, 5, 10, 5000, 10_000, 100_000] as [Int64])
    func settles(limit: Int64) {
        var size = PageSize()
        #expect(calls(for: 1000 * limit, limit: limit, &size) < 1200)
    }

    @Test("Pages grow again after busy blocks")
    func grows() {
        var size = PageSize()
        _ = calls(for: 100, limit: 5, &size)
        #expect(calls(for: 1_000_000, limit: 10_000, &size) < 220)
    }

    @Test("A node that refuses a single block is asked once more with fewer addresses")
    func fewerAddresses() {
        var size = PageSize()
        let continues = [size.refuse(1, addresses: 1000), size.refuse(1, addresses: 1000)]
        #expect(continues == [true, false] && size.addresses == 200)
    }
}

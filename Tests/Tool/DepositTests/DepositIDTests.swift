// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Testing
import VectorKit

@Suite("deposit IDs")
struct DepositIDTests {
    private struct Vector: Decodable {
        let chain, transaction, address, token, id: String
    }

    @Test("They equal those of another program, on each family")
    func vectors() throws {
        let vectors = try Vectors.decodeOwn([Vector].self, from: "deposits/ids.json")
        #expect(vectors.count == 6)
        for vector in vectors {
            let chain = try #require(ChainName(vector.chain))
            let holding = try TokenHolding(
                chain: chain, address: #require(chain.address(written: vector.address)),
                token: #require(chain.address(written: vector.token)))
            let id = try DepositID(
                holding: holding, transaction: #require(ChainName.transactionID(in: vector.transaction)))
            #expect(id.description == vector.id)
            #expect(DepositID(vector.id) == id)
        }
    }

    @Test("Any other text is no ID", arguments: ["", "dep_", "dep_9f3a", String(repeating: "a", count: 68)])
    func invalid(text: String) {
        #expect(DepositID(text) == nil)
    }
}

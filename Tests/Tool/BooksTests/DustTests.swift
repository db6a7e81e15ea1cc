// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Intent
import Testing
import TextFormats

@testable import Books
@testable import ChainNaming
@testable import ChainTransfers

@Suite("dust in a statement")
struct DustTests {
    @Test("money from a look-alike of a recipient or a wallet is marked, and a refund isn't")
    func marks() throws {
        func address(_ ends: String, _ middle: Character) -> String {
            "0x\(ends)\(String(repeating: middle, count: 32))\(ends)"
        }
        let (hot, supplier) = (address("1111", "1"), address("2222", "2"))
        var log = ChainLog()
        log.add(
            LoggedTransaction(
                time: 1, entry: "1", payer: hot, id: "paid", nonce: 0,
                flows: [Flow(asset: Flow.coin, from: hot, to: supplier, amount: Amount(5))], paymentID: nil, note: nil,
                caller: nil, approvers: []))
        let state = ChainState(block: BlockMark(number: 0, time: 1))
        var history = ChainHistory(opening: state, closing: state)
        let senders = [address("2222", "9"), address("1111", "9"), supplier, address("3333", "3")]
        history.executions = senders.enumerated().map { place, sender in
            Execution(
                id: "\(place)", block: 1, flows: [Flow(asset: Flow.coin, from: sender, to: hot, amount: Amount(1))])
        }
        var books = ChainBooks(try #require(ChainName("base")), log: log, wallets: [hot: "hot"], units: [:])
        books.reconcile(history, covered: 0...1, used: [])
        var labels: [String?] = []
        books.forEachRow(signedIn: 0..<0) { labels.append(books.label(ofSenderIn: $0)) }
        #expect(labels == ["LOOK-ALIKE of \(supplier)", "LOOK-ALIKE of hot", nil, nil])
    }
}

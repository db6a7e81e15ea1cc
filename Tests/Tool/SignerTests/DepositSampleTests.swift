// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import ChainTransfers
import DepositBook
import Foundation
import Intent
import Networks
import SignerAPI
import Testing

@testable import PaymentJournal
@testable import Signer

@Suite("A stored journal with deposits")
struct DepositSampleTests {
    @Test("format 41 opens with its deposits, books, position and imported sweep")
    func opens() throws {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
        let file = folder.appending(path: "../../Vectors/files/41/signer/payments.sqlite").standardized
        let database = try SQLiteDatabase(withoutLog: file.path).copied()
        try JournalMigration.run(on: database)
        let records = Records(database: database)
        #expect(try records.watchedSeedType() == "deposit" && records.watch()?.highest == 4)
        #expect(try records.wallets(on: .ethereum, positions: 0..<9).map(\.number) == [1, 2, 3, 4])

        let all = try records.deposits(DepositSelection())
        #expect(all.map(\.deposit.state) == [.swept, .credited, .tooSmall, .held, .received, .received])
        #expect(all.map { $0.deposit.amount.text(decimals: 6) } == ["100", "20", "0.5", "300", "30", "40"])
        #expect(all.allSatisfy { $0.deposit.id == DepositID(holding: $0.holding, transaction: $0.deposit.transaction) })
        let sweepable = try [0, 1, 3, 5].map { try records.book(of: all[$0].holding).sweepable(sweeps: [], terms: nil) }
        #expect(sweepable == [.nothing, .amount(Amount(20_500_000)), .uncredited(all[3].deposit.id), .unexplained])

        let swept = all[0].holding
        let position = try ScanPosition(stored: #require(try records.scan(of: swept.chain)))
        #expect(position.last.number >= all[5].deposit.block && position.tokens[swept.token.bytes]?.readCount == 4)
        #expect(try records.loggedSweeps(from: swept.address, on: swept.chain).count == 1)
        let events = try records.events(after: 0, limit: 1000).map(\.reported)
        #expect(events.filter { $0.type == "deposit.swept" }.map(\.deposit) == [all[0].deposit.id.description])
    }
}

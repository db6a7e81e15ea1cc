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
    private func sample() throws -> Records {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
        let file = folder.appending(path: "../../Vectors/files/41/signer/payments.sqlite").standardized
        let database = try SQLiteDatabase(withoutLog: file.path).copied()
        try JournalMigration.run(on: database)
        return Records(database: database)
    }

    @Test("format 41 opens with its deposits, books, position and imported sweep")
    func opens() throws {
        let records = try sample()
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
        let hashes: [String] = try records.database.run("SELECT hash FROM logged_sweeps").map { try $0["hash"] }
        #expect(try records.loggedSweeps(from: swept.address, on: swept.chain, including: Set(hashes)).count == 1)
        let events = try records.events(after: 0, limit: 1000).map(\.reported)
        #expect(events.filter { $0.type == "deposit.swept" }.map(\.deposit) == [all[0].deposit.id.description])
    }

    @Test("it no longer reads an imported sweep, or a transaction that has ended for the token")
    func history() throws {
        let records = try sample()
        let holding = try records.deposits(DepositSelection())[0].holding
        let ofOtherToken = TokenHolding(chain: holding.chain, address: holding.address, token: holding.address)
        let call = RecoveredSignature {
            $0.chainID = holding.chain.id
            $0.from = holding.address.description
            $0.transaction = holding.chain.text(of: [UInt8](repeating: 7, count: 32))
        }
        try records.add(otherTransactions: [OtherSignature(call, kind: .other)])
        try records.noteEnd(of: #require(try records.otherTransactions(of: [holding]).first), by: 1)
        #expect(try records.otherTransactions(of: [holding, ofOtherToken]).map(\.holding) == [ofOtherToken])

        try records.database.run("UPDATE logged_sweeps SET body = 'unreadable'")
        #expect(try records.otherTransactions(of: [holding]).isEmpty)
        #expect(try records.loggedSweeps(from: holding.address, on: holding.chain, including: []).isEmpty)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import ChainNaming
import Intent
import LogGaps
import Testing
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer
@testable import SignerAPI

/// A journal with an EVM address and a Solana address, and no engines.
private struct Follower {
    let records: Records
    let rows: [AccountRow]
    var evm: AccountName { AccountName(rows[0]) }
    var solana: AccountName { AccountName(rows[1]) }

    var unexplained: NonceEvidence {
        NonceEvidence(unexplained: UnexplainedNonce(account: evm.label, sentence: "It has used a nonce."))
    }

    init() throws {
        let database = try SQLiteDatabase(nil)
        try JournalSchema.create(in: database)
        let records = Records(database: database)
        self.records = records
        rows = try [
            records.account([UInt8](repeating: 1, count: 20), on: "1", startingWith: SimulatedEVM.newLedger),
            records.account([UInt8](repeating: 2, count: 32), on: "solana", startingWith: SimulatedSolana.newLedger),
        ]
    }

    /// - Returns: the reason of each address's obstacle.
    @discardableResult
    func read(
        for accounts: [AccountName]? = nil, as caller: String = "payouts", nonces: NonceEvidence = NonceEvidence(),
        accepting acceptance: LogAcceptance = .nothing, outcome: ImportOutcome = ImportOutcome(),
        _ change: (inout LogReading) -> Void = { _ in }
    ) throws -> [String?] {
        var reading = LogReading(position: .string("end"))
        change(&reading)
        let verdicts = try LogComparison.all(
            of: accounts ?? [evm, solana], rows: records.accounts(), caller: caller, in: records
        ).map { $0.verdict(on: reading, after: outcome, nonces: nonces, accepting: acceptance) }
        try records.storeDoubts(verdicts)
        try records.store(verdicts, at: Moment(milliseconds: 0))
        return verdicts.map { $0.result.obstacle(isRestored: false)?.reason }
    }

    /// Reads one signature of the EVM address for each nonce, and stores the bookmark.
    ///
    /// - Returns: what the next start imports again.
    func keep(nonces: Range<UInt64>, id: (UInt64) -> String? = { _ in nil }) throws -> [RecoveredSignature] {
        let signatures = nonces.map { nonce in
            RecoveredSignature {
                $0.chainID = evm.chain.id
                $0.from = evm.address.description
                $0.id = id(nonce)
                $0.nonce = Amount(nonce)
                $0.transaction = evm.chain.text(of: [UInt8](repeating: UInt8(nonce), count: 32))
            }
        }
        let page = LogExtract(signatures: signatures)
        var comparison = try LogComparison.all(of: [evm], rows: records.accounts(), caller: "payouts", in: records)[0]
        comparison.keepRivals(in: page, unknown: try records.unknown(in: page))
        let verdict = comparison.verdict(
            on: LogReading(position: .string("end")), after: ImportOutcome(), nonces: NonceEvidence(),
            accepting: .nothing)
        try records.store([verdict], at: Moment(milliseconds: 0))
        let kept = try records.bookmarks(of: [evm], caller: "payouts")[0].bookmark.unmatched
        return try records.unknown(in: kept).signatures
    }
}

@Suite("A bookmark for each address")
struct BookmarkTests {
    private let gap = LogGap.end(run: "ab", lastTime: 0)
    private let archived = ArchivedPeriod(times: 1...2)
    private let asks = "needs_confirmation"

    @Test("another chain and another caller ask nothing about an address that is already followed")
    func addedChain() throws {
        let follower = try Follower()
        try follower.read(for: [follower.evm])
        #expect(try follower.read(as: "another") { $0.gaps = [gap] } == [nil, asks])
    }

    @Test("an unread archived period stops only an address that was used, until a person vouches for it")
    func archive() throws {
        let follower = try Follower()
        try follower.read()
        let archiving = { (reading: inout LogReading) in
            reading.archived = archived
            reading.usedInArchive = [follower.solana]
            reading.outages = [.silentPeer("peer")]
        }
        #expect(try follower.read(archiving) == [nil, asks])
        let failure = try follower.read { $0 = LogReading(failure: "The gateway is down.") }
        #expect(failure == [nil, "journal_unavailable"])
        #expect(try follower.read(accepting: .named([gap.id]), archiving) == [nil, asks])
        try follower.read(accepting: .named([archived.id, LogOutage.silentPeer("peer").id]), archiving)
        #expect(try follower.read(archiving) == [nil, nil])
    }

    @Test("vouching for one gap keeps an older one that no one has seen")
    func olderGap() throws {
        let follower = try Follower()
        let newer = LogGap.end(run: "cd", lastTime: 1)
        try follower.read()
        try follower.read { $0.gaps = [gap] }
        try follower.read(accepting: .named([newer.id])) { $0.gaps = [newer] }
        let stored = try follower.records.bookmarks(of: [follower.evm], caller: "payouts")
        #expect(stored.map(\.bookmark.gaps) == [[gap]])
    }

    @Test("an address stays in doubt after the journal's mark has ended for another")
    func partOfRestore() throws {
        let follower = try Follower()
        try follower.read()
        try follower.records.markAsRestored()
        #expect(try follower.read(nonces: follower.unexplained) == [nil, asks])
        try follower.records.database.run("UPDATE accounts SET is_restored = false")
        #expect(try !follower.records.stopsNewAccounts())
        #expect(try follower.read(nonces: follower.unexplained) == [nil, asks])
        let before = try follower.records.lastEvent()
        #expect(try follower.read(nonces: follower.unexplained, accepting: .named([])) == [nil, nil])
        #expect(try follower.records.lastEvent() == before + 1)
    }

    @Test("a process that can't import an address's entries leaves its doubt to the one that sends for it")
    func skipped() throws {
        let follower = try Follower()
        try follower.read(outcome: ImportOutcome(skipped: [follower.solana]))
        #expect(try follower.read { $0 = LogReading(failure: "It is down.") } == [nil, "journal_unavailable"])
    }

    @Test("a new journal waits for the EVM nonces on a chain without any, and an intact one doesn't")
    func nonces() throws {
        let follower = try Follower()
        #expect(try follower.read(nonces: NonceEvidence(failure: "It is down.")) == [nil, "journal_unavailable"])
        #expect(try follower.read(nonces: follower.unexplained) == [nil, asks])
        #expect(try follower.read(for: [follower.solana]) == [asks], "a command without the EVM chain can't end that")
        #expect(try follower.read(nonces: NonceEvidence(explained: [follower.evm])) == [nil, nil])
        #expect(try follower.read(nonces: follower.unexplained) == [nil, nil])
    }

    @Test("it keeps the signatures that belong to no payment, and still knows those of the sign call")
    func rivals() throws {
        let follower = try Follower()
        try follower.records.recordSignature(of: PaymentID("signed"), claim: [1])
        let ids: [String?] = ["signed", nil, "of another journal"]
        let kept = try follower.keep(nonces: 0..<3) { ids[Int($0)] }
        #expect(kept.map(\.slot) == [0, 1] && kept.map(\.isOfSignCall) == [true, false])
        #expect(try follower.keep(nonces: 0..<0) == kept)
    }

    @Test("it keeps only the newest of them, and none whose nonce is final")
    func oldRivals() throws {
        let follower = try Follower()
        #expect(try follower.keep(nonces: 0..<100).count == LogComparison.mostRivals)
        try follower.records.database.run(
            "UPDATE accounts SET family = ? WHERE number = ?",
            [NonceLedger(nodes: [], finalCount: 99), follower.rows[0].number])
        #expect(try follower.keep(nonces: 100..<101).map(\.slot) == [99, 100])
    }

    @Test("each address continues from the one bookmark that an earlier release kept for all of them")
    func sharedRow() throws {
        let follower = try Follower()
        let accounts = [follower.evm, follower.solana]
        let shared = Bookmark(position: .string("earlier"), signatureCount: 3, gaps: [gap])
        try follower.records.database.run(
            "INSERT INTO log_positions VALUES (?, ?)", [Bookmark.key(caller: "payouts", accounts: accounts), shared])
        #expect(try follower.read { $0 = LogReading(failure: "It is down.") } == [nil, nil])
        let own = try follower.records.bookmarks(of: accounts, caller: "another").map(\.bookmark)
        #expect(own.map(\.position) == [shared.position, shared.position] && own.map(\.signatureCount) == [3, 0])
        #expect(own.map(\.gaps) == [[gap], [gap]])
    }
}

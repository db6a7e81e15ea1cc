// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Contract
import Networks
import Testing
import TextFormats

@testable import PaymentEngine
@testable import PaymentJournal
@testable import Signer
@testable import SignerAPI

@Suite("An ID in the sign call")
struct SignedIDTests {
    private static func evm(nonce: Int, price: Int = 1) -> String {
        let recipient = "0x" + String(repeating: "b2", count: 20)
        return #"{"chainId":1,"nonce":\#(nonce),"to":"\#(recipient)","value":1,"gas":21000,"gasPrice":\#(price)}"#
    }

    /// A message with one signer and no instruction.
    private static func solana(blockhash: UInt8) -> String {
        let message: [[UInt8]] = [
            [1, 0, 0, 1], Array(repeating: 7, count: 32), Array(repeating: blockhash, count: 32), [0],
        ]
        return "\"\(Base64.encode(Array(message.joined())))\""
    }

    private func transaction(
        _ content: String, on chain: String, replacing expired: String? = nil
    ) throws -> IdentifiedTransaction {
        let body = #"{"chain":"\#(chain)","payment_id":"a","transaction":\#(content)}"#
        let found = try IdentifiedTransaction(
            JSONBody(Array(body.utf8), WalletCalls.sign.request),
            replacing: expired.map { try JSONNode(body: Array($0.utf8)) }, ofWallet: [])
        return try #require(found)
    }

    /// nil if it's refused.
    private func admission(
        of new: IdentifiedTransaction, after claims: [[UInt8]] = [], _ payment: Payment<UnreadChain>? = nil,
        isOfSameAccount: Bool = true
    ) -> IdentifiedTransaction.Admission? {
        try? new.admission(after: claims, payment, isOfSameAccount: isOfSameAccount)
    }

    /// - Parameter content: nil for attempts from the audit log.
    private func payment(inSlots slots: [Slot], content: [UInt8]? = nil) -> Payment<UnreadChain> {
        let time = Moment(milliseconds: 0)
        return Payment(
            key: 1, id: "a", effect: [], created: time, summary: PaymentSummary(),
            phase: .waiting(nil, continues: false), since: time,
            attempts: slots.map { Attempt(slot: $0, transaction: content, isCancellation: false) })
    }

    @Test("on an EVM chain, a second transaction must have the nonce of the first")
    func nonce() throws {
        let first = try transaction(Self.evm(nonce: 0), on: "ethereum")
        let bump = try transaction(Self.evm(nonce: 0, price: 2), on: "ethereum")
        #expect(admission(of: first) == .first)
        #expect(admission(of: bump, after: [first.claim]) == .sameClaim)
        #expect(try admission(of: transaction(Self.evm(nonce: 1), on: "ethereum"), after: [first.claim]) == nil)
    }

    @Test("no EVM transaction counts as expired")
    func neverExpires() {
        #expect(throws: RequestError.self) {
            try transaction(Self.evm(nonce: 1), on: "ethereum", replacing: Self.evm(nonce: 0))
        }
    }

    @Test("only the last transaction can be replaced as expired, and never for a payment or a barred ID")
    func expired() throws {
        let first = try transaction(Self.solana(blockhash: 1), on: "solana")
        let second = try transaction(Self.solana(blockhash: 2), on: "solana")
        let rebuilt = try transaction(Self.solana(blockhash: 3), on: "solana", replacing: Self.solana(blockhash: 1))
        #expect(admission(of: second, after: [first.claim]) == nil)
        #expect(admission(of: rebuilt, after: [first.claim]) == .replacesExpired)
        #expect(admission(of: rebuilt, after: [rebuilt.claim]) == .sameClaim)
        #expect(admission(of: rebuilt, after: [second.claim]) == nil)
        #expect(admission(of: rebuilt, after: [first.claim, [0]]) == nil)
        #expect(admission(of: rebuilt, after: [first.claim], payment(inSlots: [])) == nil)
        #expect(admission(of: rebuilt, payment(inSlots: [0])) == nil)
    }

    @Test("a rebuild that only the audit log has is imported, unlike the call's own transactions")
    func rebuiltElsewhere() throws {
        let database = try SQLiteDatabase(nil)
        try JournalSchema.create(in: database)
        let records = Records(database: database)
        let ids: [TransactionID] = (1...3).map { Array(repeating: $0, count: 64) }
        try records.record(transaction(Self.solana(blockhash: 1), on: "solana"), as: ids[0], from: nil)
        let second = try transaction(Self.solana(blockhash: 2), on: "solana", replacing: Self.solana(blockhash: 1))
        try records.record(second, as: ids[1], from: nil)
        #expect(try records.admission(of: second, from: nil) == .sameClaim)
        let logged = ids.map { id in
            RecoveredSignature {
                $0.id = "a"
                $0.transaction = Base58.usual.encode(id)
            }
        }
        let unknown = try records.unknown(in: LogExtract(signatures: logged))
        #expect(unknown.signatures == [logged[2]])
    }

    @Test("a payment's ID is signed only for the one nonce that the audit log shows for the same address")
    func logged() throws {
        let new = try transaction(Self.evm(nonce: 4), on: "ethereum")
        #expect(admission(of: new, payment(inSlots: [4])) == .joinsLoggedPayment)
        #expect(admission(of: new, payment(inSlots: [4]), isOfSameAccount: false) == nil)
        #expect(admission(of: new, payment(inSlots: [4], content: [1])) == nil)
        for slots: [Slot] in [[], [3], [3, 4]] { #expect(admission(of: new, payment(inSlots: slots)) == nil) }
    }

    @Test("a reading continues once the calls with its IDs have ended, and waits for no other")
    func marks() async {
        let marks = SigningMarks()
        let (one, other) = (PaymentID("one"), PaymentID("other"))
        for id in [one, one, other] { marks.begin(id) }
        let reading = Task { await marks.awaitCalls(withIDs: [one, PaymentID("idle")]) }
        for _ in 0..<2 {
            await Task.yield()
            marks.end(one)
        }
        await reading.value
    }
}

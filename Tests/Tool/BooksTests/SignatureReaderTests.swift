// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditLog
import AuditReports
import Intent
import Networks
import Operations
import Protocol
import SignedOperations
import Testing
import TextFormats

@testable import AuditReader
@testable import Books
@testable import Signer
@testable import SignerAPI
@testable import VerifiedLog

@Suite("reading signatures from the audit log")
struct SignatureReaderTests {
    /// An entry of a payment on Solana. All have the same payment ID.
    private func entry(
        _ kind: AuditEvent.Kind = .signature, _ text: String = "", request: UInt8 = 1, transaction: String? = nil
    ) throws -> AuditEntry {
        let intent = """
            {"kind":"transaction","chain":"solana","from":"Own",\
            "actions":[{"action":"pay","to":"Ann","asset":"coin","amount":"5"}]}
            """
        var facts = AuditFacts(
            wallet: nil, intent: try JSONValue(parsing: Array(intent.utf8)), note: nil, transaction: transaction)
        facts.paymentID = "invoice"
        var decision = Decision()
        decision.operation = [request]
        let event = AuditEvent(kind, at: 1000, text, decision, facts: kind == .approval ? .none : facts)
        let lines = EntryLines(event.fields, run: Array(repeating: 1, count: 16), number: 1, previous: Receipt.noEntry)
        return try #require(AuditEntry(line: Array(lines.text(signature: []).dropLast())))
    }

    @Test("a signature gets the approvers and actions of its own request only", arguments: [true, false])
    func joining(isSameRequest: Bool) throws {
        var reader = SignatureReader()
        let entries = try [
            entry(.approval, "dora approved"), entry(.approval, "fay approved with a passkey"), entry(.actions),
            entry(request: isSameRequest ? 1 : 2),
        ]
        let signatures = entries.compactMap { reader.add(LoggedEntry($0)) }
        #expect(signatures.map(\.approvers) == [isSameRequest ? ["dora", "fay"] : []])
        #expect(signatures.map(\.actions.count) == [isSameRequest ? 2 : 1])
    }

    @Test("under one payment ID, recovery keeps every attempt and the books keep every transaction")
    func attempts() throws {
        let solana = try #require(Network(named: "solana"))
        var recovery = LoggedPayments(accounts: [.init(network: solana, chainID: "solana", address: "Own")])
        var books = LoggedBooks()
        for transaction in ["a", "a", "b"] {
            recovery.add(try entry(transaction: transaction))
            books.add(try entry(transaction: transaction))
        }
        #expect(recovery.take().signatures.map(\.transaction) == ["a", "a", "b"])
        #expect(books.chains["solana"]?.transactions.map(\.id) == ["a", "b"])
    }

    @Test("signing a transaction without an ID again doesn't excuse another one on the chain")
    func withoutID() throws {
        var books = LoggedBooks()
        for request: UInt8 in [1, 1, 2] { books.add(try entry(request: request)) }
        #expect(books.chains["solana"]?.transactions.count == 2)
    }

    @Test("a transaction has the key that gateways of earlier releases give it")
    func releasedKey() throws {
        #expect(
            TransactionKey(of: LoggedEntry(try entry(transaction: "a")))?.text == "08c50c0aa024271ea2c7e0ebe4bf5c06")
    }

    @Test("the reader knows the token methods that the enclave decodes")
    func tokenMethods() {
        #expect(LoggedTokenMethod.allCases.map(\.rawValue) == TokenMethod.allCases.map(\.rawValue))
    }

    @Test("a CSV line has nothing that ends it or controls a terminal")
    func printable() {
        let line = CSVForm.plain.line([.text("é\n\u{1B}\u{202E}\"")])
        #expect(line == "\"é\u{FFFD}\u{FFFD}\u{FFFD}\"\"\"")
    }
}

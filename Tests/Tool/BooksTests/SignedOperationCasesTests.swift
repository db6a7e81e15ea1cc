// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import SignedOperations
import Testing
import TextFormats
import VectorKit

@testable import AuditReports

/// A case of `Tests/Fixtures/signed-operations.json`, whose README describes it.
private struct LogCase: CustomTestStringConvertible {
    let file: JSONValue
    let json: JSONValue

    var testDescription: String { json.text("name") ?? "" }

    static func all() throws -> [LogCase] {
        let url = Vectors.ownFolder.appending(path: "../Fixtures/signed-operations.json")
        let file = try JSONValue(parsing: Array(Data(contentsOf: url)))
        return file.list("cases").map { LogCase(file: file, json: $0) }
    }

    func entries() throws -> [LoggedEntry] {
        try json.list("signatures").enumerated().flatMap { number, signature -> [LoggedEntry] in
            let parts = signature.list("earlier_actions").map { ("actions", [$0]) }
            return try (parts + [("signature", signature.list("actions"))]).map { kind, names in
                let actions = names.compactMap { file.member("actions")?.member($0.string) }
                let intent = merged(.fields(["actions": .array(actions)]), signature, "intent")
                let own = JSONValue.fields(["number": .number(number), "kind": .string(kind), "intent": intent])
                return try #require(LoggedEntry(line: merged(own, signature, "entry").compact()))
            }
        }
    }

    /// Adds the members that the signature has under a name, and then the common ones.
    private func merged(_ own: JSONValue, _ signature: JSONValue, _ name: String) -> JSONValue {
        var seen: Set<String> = []
        let objects = [own, signature.member(name), file.member(name)].compactMap(\.self)
        return .object(objects.flatMap(\.pairs).filter { seen.insert($0.name).inserted })
    }
}

@Suite("the cases that the log's reader shares with the console")
private struct SignedOperationCasesTests {
    @Test("the reader returns every signature, and knows which are one transaction", arguments: try LogCase.all())
    func transactions(of log: LogCase) throws {
        var reader = SignatureReader()
        let keys = try log.entries().compactMap { reader.add($0) }.map { TransactionKey(of: $0.entry) }
        let expected = log.json.list("signatures").map { $0.text("id") }
        #expect(keys.map { keys.firstIndex(of: $0) } == expected.map { expected.firstIndex(of: $0) })
    }

    @Test("the report has the expected rows and totals", arguments: try LogCase.all())
    func payments(of log: LogCase) throws {
        let month = try #require(log.file.text("month"))
        var listing = PaymentListing(ReportFilter(since: Moment(dayOrTime: "\(month)-01")?.milliseconds, until: nil))
        for entry in try log.entries() { listing.add(entry) }

        let columns = PaymentListing.head.split(separator: ",").map(String.init) + ["doubts"]
        var rows: [[String: String]] = []
        _ = listing.forEachReport { report in
            let doubts = report.payment.doubts.map { "\($0)".prefix { $0 != "(" } }.joined(separator: " ")
            for row in report.rows {
                let cells = row.map { CSVForm.plain.line([$0]).replacing("\"", with: "") }
                rows.append(Dictionary(uniqueKeysWithValues: zip(columns, cells + [doubts])))
            }
        }
        #expect(rows.count == log.json.list("rows").count)
        for (row, expected) in zip(rows, log.json.list("rows")) {
            for cell in expected.pairs { #expect(row[cell.name] == cell.value.string) }
        }
        let totals = listing.writeLines { _ in }.once.rows.map { "\($0.label) \($0.text)" }
        #expect(totals == log.json.list("totals").map(\.string))
    }
}

extension JSONValue {
    fileprivate var string: String { if case .string(let text) = self { text } else { "" } }
    fileprivate var pairs: [JSONMember] { if case .object(let members) = self { members } else { [] } }

    fileprivate func list(_ name: String) -> [JSONValue] {
        if case .array(let elements) = member(name) { elements } else { [] }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing
import VectorKit

@testable import Contract
@testable import GatewayAPI

@Suite("docs/api.md")
struct ReferenceTests {
    private static let url = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../docs/api.md").standardized

    @Test("the tables of fields and reasons match the declarations")
    func tables() throws {
        let page = try String(contentsOf: Self.url, encoding: .utf8)
        for name in ReferencePage.tables(of: page) {
            #expect(ReferencePage.table(name) != nil, "\(name) is not declared")
        }
        let renewed = ReferencePage.renewed(page)
        let expected = try Snapshot.text(at: Self.url, for: renewed)
        let differences = renewed.split(separator: "\n").difference(from: expected.split(separator: "\n"))
        #expect(differences.isEmpty, "\(Snapshot.hint)")
    }

    @Test("every call has a section, and every request with fields a table")
    func calls() throws {
        let page = try String(contentsOf: Self.url, encoding: .utf8)
        let tables = Set(ReferencePage.tables(of: page))
        for call in GatewayAPI.calls {
            let name = "\(call.method.rawValue) \(call.path)"
            #expect(page.contains("\n### `\(name)`\n"), "\(name) has no section")
            if !call.request.all.isEmpty { #expect(tables.contains("request \(name)"), "\(name) has no table") }
        }
        #expect(tables.isSuperset(of: ["errors", "reasons", "words"]))
        #expect(tables.isSuperset(of: SharedObject.all.map { "object \($0.title)" }))
    }
}

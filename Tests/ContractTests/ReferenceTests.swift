// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing

@testable import Contract
@testable import GatewayAPI

@Suite("docs/api.md")
struct ReferenceTests {
    private static let url = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../docs/api.md").standardized

    /// If `RENCLAVE_WRITE_TABLES` is set, the page is written instead of compared.
    @Test("the tables of fields and reasons match the declarations")
    func tables() throws {
        let page = try String(contentsOf: Self.url, encoding: .utf8)
        for name in ReferencePage.tables(of: page) {
            #expect(ReferencePage.table(name) != nil, "\(name) is not declared")
        }
        let renewed = ReferencePage.renewed(page)
        if ProcessInfo.processInfo.environment["RENCLAVE_WRITE_TABLES"] != nil {
            try renewed.write(to: Self.url, atomically: true, encoding: .utf8)
            return
        }
        let differences = renewed.split(separator: "\n").difference(from: page.split(separator: "\n"))
        #expect(differences.isEmpty, "RENCLAVE_WRITE_TABLES=1 make test-swift writes them")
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

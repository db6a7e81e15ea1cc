// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Foundation
import SignerAPI
import Testing
import TextFormats
import VectorKit

@Suite("the description of the signer's API")
struct SignerReferenceTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../../..")

    @Test("docs/reference/signer-calls.md matches the declarations")
    func page() throws {
        let generated = SignerReferencePage.text
        let file = Self.root.appending(path: "docs/reference/signer-calls.md").standardized
        #expect(try Snapshot.text(at: file, for: generated) == generated, "\(Snapshot.hint)")
    }

    @Test("the OpenAPI document has everything that release 0.3.0 described, except the warning of sign")
    func released() throws {
        let file = Self.root.appending(path: "Tests/Fixtures/released/signer-openapi.json")
        let released = try JSONValue(parsing: Array(Data(contentsOf: file)))
        let present = try JSONValue(parsing: SignerOpenAPI.json.bytes)
        let response = ["paths", "/sign", "post", "responses", "200", "content", "application/json", "schema"]
        let warning = ["/" + (response + ["allOf"]).joined(separator: "/"), "/components/schemas/Warning"]
        #expect(Set(Self.losses(from: released, in: present, at: "")) == Set(warning))
        let schemas = [released, present].map { response.reduce(Optional($0)) { $0?.member($1) } }
        guard case .array(let parts) = schemas[0]?.member("allOf") else { throw Violation(description: "no allOf") }
        #expect(Self.losses(from: parts[0], in: schemas[1], at: "") == [])
        #expect(Self.losses(from: released, in: ["paths": [:]], at: "").contains("/paths//payments"))
    }

    @Test("each call is found by its own method and path", arguments: SignerCall.allCases)
    func paths(call: SignerCall) {
        let declaration = call.declaration
        let path = call.path(with: declaration.pathParameter == nil ? "" : "check")
        #expect(SignerCall.find(path[...], method: declaration.method)?.call == call)
    }

    @Test("an object that is read from its own JSON writes the same JSON, and ignores a later release's fields")
    func roundTrip() throws {
        let json = #"{"number":7,"id":"a","state":"sent","final":false,"chain":"base","chain_id":"8453","from":"0x1","#
        let rest = #""nonce":0,"confirmations":0,"cancelling":true,"created":"2027-01-04T00:00:00Z"}"#
        let payment = try ReportedPayment(response: Array((json + #""later":1,"# + rest).utf8))
        #expect(String(decoding: payment.written.bytes, as: UTF8.self) == json + rest)
    }

    /// The places of what the new document lacks. Its texts for people may be reworded.
    private static func losses(from old: JSONValue, in new: JSONValue?, at path: String) -> [String] {
        switch (old, new) {
        case (.object(let members), .object):
            members.flatMap { losses(from: $0.value, in: new?.member($0.name), at: "\(path)/\($0.name)") }
        case (.array(let items), .array(let others)):
            items.filter { item in !others.contains { losses(from: item, in: $0, at: path).isEmpty } }
                .map { "\(path): \($0)" }
        case (.string, .string) where ["/description", "/summary", "/info/version"].contains(where: path.hasSuffix): []
        default: old == new ? [] : [path]
        }
    }
}

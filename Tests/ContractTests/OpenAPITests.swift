// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Foundation
import Testing

@testable import Contract
@testable import GatewayAPI

@Suite("the OpenAPI document")
struct OpenAPITests {
    private let document: [String: Any]

    init() throws {
        document = try #require(
            try JSONSerialization.jsonObject(with: Data(OpenAPI.json)) as? [String: Any],
            "the document is not an object")
    }

    @Test("the document has every call with its answers, and no others")
    func calls() throws {
        let paths = try #require(document["paths"] as? [String: [String: [String: Any]]])
        #expect(paths.values.reduce(0) { $0 + $1.count } == GatewayAPI.calls.count)
        for call in GatewayAPI.calls {
            let operation = try #require(paths[call.path]?[call.method.rawValue.lowercased()], "\(call.path)")
            let responses = try #require(operation["responses"] as? [String: Any])
            var statuses = Set(call.reasons.flatMap(\.meanings).map { "\($0.status)" } + ["200"])
            if case .report = call.answer { statuses.insert("503") }
            #expect(statuses == Set(responses.keys), "\(call.path)")
            #expect((operation["requestBody"] != nil) == (call.method == .post))
        }
    }

    @Test("every reference has a target")
    func references() {
        func check(_ value: Any) {
            if let list = value as? [Any] { list.forEach(check) }
            guard let object = value as? [String: Any] else { return }
            object.values.forEach(check)
            guard let reference = object["$ref"] as? String else { return }
            var target: Any? = document
            for step in reference.split(separator: "/").dropFirst() {
                target = (target as? [String: Any])?[String(step)]
            }
            #expect(target != nil, "\(reference)")
        }
        check(document)
    }

    @Test("every reason belongs to a call, except not_found and method_not_allowed")
    func reasons() {
        let known = GatewayAPI.calls.reduce(into: Set<Reason>()) { $0.formUnion($1.reasons) }
        #expect(Set(Reason.allCases).subtracting(known) == [.notFound, .methodNotAllowed])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import TextFormats

/// The declarations as an OpenAPI 3.1 document.
package enum OpenAPI {
    /// The document, created at the first request.
    package static let json: [UInt8] = document.compact()

    static var document: JSONValue {
        let paths = Dictionary(grouping: GatewayAPI.calls, by: \.path)
        var known: Set<String> = []
        return [
            "openapi": "3.1.0",
            "info": [
                "title": "renclave", "version": .string(Version.product),
                "license": ["name": "MIT", "identifier": "MIT"],
                "description": .string(
                    "Signs payments in an enclave, under rules approved by the members who control its key. In "
                        + "a request, an optional field set to `null` is treated as absent."),
            ],
            "servers": [["url": "/"]],
            "paths": .members(
                GatewayAPI.calls.filter { known.insert($0.path).inserted }.map { call in
                    (
                        call.path,
                        .members((paths[call.path] ?? []).map { ($0.method.rawValue.lowercased(), operation($0)) })
                    )
                }),
            "components": [
                "securitySchemes": ["token": ["type": "http", "scheme": "bearer"]],
                "responses": [
                    "Refusal": [
                        "description": "The request was refused.",
                        "content": [
                            "application/json": ["schema": ["$ref": "#/components/schemas/Error"]],
                            "application/problem+json": ["schema": ["$ref": "#/components/schemas/Problem"]],
                        ],
                    ]
                ],
                "schemas": [
                    "Error": Fields(ErrorAnswer.keys).schema(.answer),
                    "Problem": ErrorAnswer.Problem.all.schema(.answer),
                ],
            ],
        ]
    }

    private static func operation(_ call: Call) -> JSONValue {
        let name = call.path.split(whereSeparator: { "/-.".contains($0) }).joined(separator: "_")
        let named: JSONValue = [
            "operationId": .string("\(call.method.rawValue.lowercased())_\(name)"), "summary": .string(call.summary),
        ]
        return
            named
            .adding("parameters", call.option.map { [parameter($0)] })
            // A gateway without tokens needs none.
            .adding("security", call.roles.map { _ in [[:], ["token": []]] })
            .adding("requestBody", body(call))
            .adding("responses", .members(answers(call) + refusals(call)))
    }

    private static func parameter(_ option: (name: String, summary: String)) -> JSONValue {
        [
            "name": .string(option.name), "in": "query", "description": .string(option.summary),
            "allowEmptyValue": true, "schema": ["type": "string"],
        ]
    }

    private static func body(_ call: Call) -> JSONValue? {
        switch call.body {
        case .ignored: nil
        case .optional(let fields): body(fields.schema(.request).orNull, isRequired: false)
        case .required(let fields): body(fields.schema(.request), isRequired: true)
        case .either(let fields, let others):
            body(["anyOf": [fields.schema(.request), others.schema(.request)]], isRequired: true)
        }
    }

    private static func body(_ schema: JSONValue, isRequired: Bool) -> JSONValue {
        ["required": .bool(isRequired), "content": ["application/json": ["schema": schema]]]
    }

    // MARK: Answers

    private static func answers(_ call: Call) -> [(String, JSONValue)] {
        let schema = (call.answer.outerFields ?? .none).schema(.answer)
        return switch call.answer {
        case .object, .wrapped: [("200", answer("A successful response.", schema))]
        case .either(let fields, let others):
            [("200", answer("A successful response.", ["anyOf": [fields.schema(.answer), others.schema(.answer)]]))]
        case .report: [("200", answer("The check passed.", schema)), ("503", answer("The check failed.", schema))]
        case .document(let type):
            [("200", ["description": "The document.", "content": .members([(type, .object([]))])])]
        }
    }

    private static func answer(_ description: JSONValue, _ schema: JSONValue) -> JSONValue {
        ["description": description, "content": ["application/json": ["schema": schema]]]
    }

    /// The refusals of a call, one for each status, with their reasons in the order of ``Reason``.
    private static func refusals(_ call: Call) -> [(String, JSONValue)] {
        let reasons = call.reasons.flatMap { reason in reason.meanings.map { (reason.rawValue, $0.status, $0.meaning) }
        }
        var statuses = Set(reasons.map(\.1))
        if case .report = call.answer { statuses.remove(503) }
        return statuses.sorted().map { status in
            let sentences = reasons.filter { $0.1 == status }.map { "`\($0.0)`: \($0.2)" }
            return (
                "\(status)",
                [
                    "$ref": "#/components/responses/Refusal",
                    "description": .string(sentences.joined(separator: "\n\n")),
                ]
            )
        }
    }
}

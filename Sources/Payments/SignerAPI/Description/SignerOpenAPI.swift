// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
import TextFormats

/// The signer's calls as an OpenAPI 3.1 document.
package enum SignerOpenAPI {
    /// The document.
    package static let json = WrittenJSON(document)

    /// The objects that the document describes under their names.
    package static var objects: [NamedObject] {
        let bodies = SignerCall.allCases.flatMap { [$0.declaration.request, $0.declaration.response] }
        var types: [any APIObject.Type] = []
        for case .object(let type) in bodies where !types.contains(where: { $0 == type }) { types.append(type) }
        types += [ReportedEvent.self, ScreeningQuestion.self, ErrorFields.self] as [any APIObject.Type]
        return types.compactMap { $0.named } + [ScreeningAnswer.object]
    }

    private static var document: JSONValue {
        [
            "openapi": "3.1.0",
            "info": [
                "title": "renclave signer", "version": .string(Version.product),
                "license": ["name": "MIT", "identifier": "MIT"],
                "description": """
                Makes payments and signs transactions for one program. All paths are relative to the URL that the \
                signer prints.
                """,
            ],
            "servers": [["url": ".", "description": "The signer's URL, including its token if it has one."]],
            "security": security,
            "paths": paths,
            "webhooks": [
                "screening": [
                    "post": [
                        "summary": "A payment sent to the --screening-url URL, signed like an event.",
                        "requestBody": content(ScreeningQuestion.schema).adding("required", true),
                        "responses": [
                            "200": content(ScreeningAnswer.object.reference).adding(
                                "description", "Any other response means later.")
                        ],
                    ]
                ],
                "event": [
                    "post": [
                        "summary": """
                        An event sent to the --webhook URL, signed according to the Standard Webhooks \
                        specification.
                        """,
                        "requestBody": content(ReportedEvent.schema).adding("required", true),
                        "responses": [
                            "2XX": [
                                "description":
                                    "Acknowledges the event. With any other response, the event is sent again."
                            ]
                        ],
                    ]
                ],
            ],
            "components": [
                "schemas": .members(objects.map { ($0.name, $0.fields.schema(.answer)) }),
                "securitySchemes": ["token": bearer],
            ],
        ]
    }

    /// A URL with a token needs no header.
    private static var security: JSONValue { [["token": .array([])], .object([])] }

    private static var bearer: JSONValue {
        [
            "type": "http", "scheme": "bearer",
            "description": """
            A token from --tokens. Every role can make checks and GET calls, except for a deposit address. Only \
            repair can confirm, recover and accept. Both pay and repair can cancel and release. All other calls \
            require pay.
            """,
        ]
    }

    private static var paths: JSONValue {
        var paths: [(String, JSONValue)] = []
        for declaration in SignerCall.allCases.map(\.declaration) {
            if paths.last?.0 != declaration.path { paths.append((declaration.path, [:])) }
            let methods = paths[paths.count - 1].1
            paths[paths.count - 1].1 = methods.adding(declaration.method.rawValue.lowercased(), operation(declaration))
        }
        return .members(paths)
    }

    private static func operation(_ call: SignerCall.Declaration) -> JSONValue {
        let responses: JSONValue = [
            "200": content(of: call.response).adding("description", "The result."),
            "default": content(ErrorFields.schema).adding("description", "The call was refused."),
        ]
        let inPath = call.pathParameter.map { [parameter($0, in: "path")] } ?? []
        let parameters = inPath + call.query.all.map { parameter($0, in: "query") }
        return (["operationId": .string(call.operationID), "summary": .string(call.summary)] as JSONValue)
            .adding("parameters", parameters.isEmpty ? nil : .array(parameters))
            .adding("requestBody", call.request.map(content(of:))).adding("responses", responses)
    }

    private static func content(of body: SignerCall.Body) -> JSONValue {
        switch body {
        case .object(let type): content(type.schema)
        case .foreign(let schema): content(schema())
        case .text: ["content": ["text/plain": ["schema": Text().schema(.answer)]]]
        }
    }

    private static func content(_ schema: JSONValue) -> JSONValue {
        ["content": ["application/json": ["schema": schema]]]
    }

    private static func parameter(_ field: any DeclaredField, in place: String) -> JSONValue {
        [
            "name": .string(field.name), "in": .string(place), "required": .bool(place == "path"),
            "description": .string(field.summary), "schema": field.anyForm.schema(.answer),
        ]
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import PaymentJournal
import Protocol
import SignerAPI
import TextFormats

/// The signer's paths as an OpenAPI 3.1 document. `SignerSchemas` has the objects.
enum SignerOpenAPI {
    static let json = WrittenJSON(document)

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
            "paths": .members(payments + wallets + others),
            "webhooks": [
                "screening": [
                    "post": [
                        "summary": "A payment sent to the --screening-url URL, signed like an event.",
                        "requestBody": content(.schema("Screening")).adding("required", true),
                        "responses": [
                            "200": content(.schema("Verdict")).adding("description", "Any other response means later.")
                        ],
                    ]
                ],
                "event": [
                    "post": [
                        "summary": """
                        An event sent to the --webhook URL, signed according to the Standard Webhooks \
                        specification.
                        """,
                        "requestBody": content(.schema("Event")).adding("required", true),
                        "responses": [
                            "2XX": [
                                "description":
                                    "Acknowledges the event. With any other response, the event is sent again."
                            ]
                        ],
                    ]
                ],
            ],
            "components": ["schemas": SignerSchemas.all, "securitySchemes": ["token": bearer]],
        ]
    }

    /// A URL with a token needs no header.
    private static var security: JSONValue { [["token": .array([])], .object([])] }

    private static var bearer: JSONValue {
        [
            "type": "http", "scheme": "bearer",
            "description": """
            A token from --tokens. Every role can make GET calls and check a list. Only repair can confirm and \
            recover. Both pay and repair can cancel. All other calls require pay.
            """,
        ]
    }

    private static var payments: [(String, JSONValue)] {
        let id = parameter("id", in: "path", "The payment ID, or the ID of one of its transactions.", .text)
        let selection = [
            parameter("state", in: "query", "Only return payments in this state.", SignerSchemas.state),
            parameter("before", in: "query", "Only return payments with a number lower than this.", .count),
            parameter(
                "limit", in: "query", "The maximum number of payments to return. Defaults to 100.",
                .count(in: PaymentSelection.limits)),
        ]
        let (payment, list) = (JSONValue.schema("Payment"), JSONValue.schema("PaymentList"))
        let pay = operation(
            "pay", "Make a payment. Repeating the request returns the same payment.", .schema("Order"), payment)
        let check = operation(
            "check", "Check a list of payments without paying anything.", .schema("List"), .schema("CheckedList"))
        let confirm = operation(
            "confirm", "Confirm that the journal contains every ID that has been paid.", .schema("Confirmation"),
            .schema("Confirmed"))
        let recover = operation(
            "recover", "Import signatures for renclave payments recover.", .schema("Signatures"), .schema("Recovery"))
        let feed = [
            parameter(
                "after", in: "query",
                """
                Only return events after this one. Pass the last event that you handled.
                """, .text),
            parameter(
                "limit", in: "query", "The maximum number of events to return. Defaults to 100.",
                .count(in: EventSelection.limits)),
            parameter(
                "wait", in: "query", "How many seconds to wait for the first event.", .count(in: EventSelection.waits)),
        ]
        return [
            ("/payments", ["post": pay, "get": operation("payments", "List payments.", nil, list, selection)]),
            ("/payments/{id}", ["get": operation("payment", "Show a payment.", nil, payment, [id])]),
            (
                "/payments/{id}/cancel",
                ["post": operation("cancel", "Cancel a payment, or start cancelling it.", nil, payment, [id])]
            ),
            ("/payments/check", ["post": check]), ("/payments/confirm", ["post": confirm]),
            ("/payments/recover", ["post": recover]),
            ("/balances", ["get": operation("balances", "Show each wallet's balances.", nil, .schema("Balances"))]),
            ("/events", ["get": operation("events", "List payment events.", nil, .schema("EventList"), feed)]),
        ]
    }

    /// The gateway's calls, for which the signer adds the wallet and the caller's signature.
    private static var wallets: [(String, JSONValue)] {
        let calls = [WalletRequest.Call.sign, .address, .account, .create].map(\.declaration) + [SignBatch.call]
        return calls.map { call in
            let name = call.path.split { "/-".contains($0) }.joined(separator: "_")
            var response = (call.answer.outerFields ?? .none).schema(.answer)
            if call.path == WalletRequest.Call.sign.declaration.path {
                response = ["allOf": [response, .schema("Warning")]]
            }
            // Without the gateway's rule that a request must name a wallet.
            let request: JSONValue = [
                "type": "object", "properties": call.request.schema(.request).member("properties") ?? [:],
            ]
            return (call.path, ["post": operation(name, call.summary, request, response)])
        }
    }

    private static var others: [(String, JSONValue)] {
        let budgets = Fields((BudgetCalls.show.answer.outerFields?.all ?? []).filter { $0.name != "runs" }).schema(
            .answer)
        let (object, rpc): (JSONValue, JSONValue) = (["type": "object"], ["type": ["object", "array"]])
        let key = parameter("key", in: "path", "One of the signer's public keys.", .text)
        let data = JSONValue.object(required: [("data", .text, "An unsigned transaction, in hexadecimal.")])
        return [
            ("/", ["post": operation("json_rpc", "Make a JSON-RPC call on the signer's first EVM chain.", rpc, rpc)]),
            ("/budgets", ["get": operation("budgets", "Show what the caller can still spend.", nil, budgets)]),
            (
                "/api/v1/eth1/publicKeys",
                ["get": operation("public_keys", "List public keys (Web3Signer-compatible).", nil, .list(of: .text))]
            ),
            (
                "/api/v1/eth1/sign/{key}",
                ["post": operation("sign_bytes", "Sign a transaction (Web3Signer-compatible).", data, nil, [key])]
            ),
            ("/upcheck", ["get": operation("upcheck", "Check that the signer is running.", nil, nil)]),
            ("/healthcheck", ["get": operation("healthcheck", "Check the enclave and the rules.", nil, object)]),
            (
                "/ready",
                [
                    "get": operation(
                        "ready", "Check readiness. Fails if the signer is a standby or has no journal.", nil, nil)
                ]
            ),
            ("/metrics", ["get": operation("metrics", "Show Prometheus metrics.", nil, nil)]),
            ("/openapi.json", ["get": operation("openapi", "Show this document.", nil, object)]),
        ]
    }

    /// - Parameter response: nil for plain text.
    private static func operation(
        _ name: String, _ summary: String, _ request: JSONValue?, _ response: JSONValue?, _ parameters: [JSONValue] = []
    ) -> JSONValue {
        let success = response.map(content) ?? ["content": ["text/plain": ["schema": .text]]]
        let responses: JSONValue = [
            "200": success.adding("description", "The result."),
            "default": content(.schema("Error")).adding("description", "The call was refused."),
        ]
        return (["operationId": .string(name), "summary": .string(summary)] as JSONValue)
            .adding("parameters", parameters.isEmpty ? nil : .array(parameters))
            .adding("requestBody", request.map(content)).adding("responses", responses)
    }

    private static func content(_ schema: JSONValue) -> JSONValue {
        ["content": ["application/json": ["schema": schema]]]
    }

    private static func parameter(_ name: String, in place: String, _ summary: String, _ schema: JSONValue) -> JSONValue
    {
        [
            "name": .string(name), "in": .string(place), "required": .bool(place == "path"),
            "description": .string(summary), "schema": schema,
        ]
    }
}

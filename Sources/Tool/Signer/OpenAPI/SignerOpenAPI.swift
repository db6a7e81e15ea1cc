// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import Protocol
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
                "description": "Pays and signs for one program. All paths are below the URL that the signer prints.",
            ],
            "servers": [["url": ".", "description": "The signer's URL, with its token."]],
            "paths": .members(payments + wallets + others),
            "webhooks": [
                "event": [
                    "post": [
                        "summary": "An event for --webhook, signed as Standard Webhooks describes.",
                        "requestBody": content(.schema("Event")).adding("required", true),
                        "responses": ["2XX": ["description": "Acknowledges the event. Otherwise it is sent again."]],
                    ]
                ]
            ],
            "components": ["schemas": SignerSchemas.all],
        ]
    }

    private static var payments: [(String, JSONValue)] {
        let id = parameter("id", in: "path", "The payment's id, or the ID of one of its transactions.", .text)
        let selection = [
            parameter("state", in: "query", "Only the payments in this state.", SignerSchemas.state),
            parameter("before", in: "query", "Only the payments with a lower number.", .count),
            parameter("limit", in: "query", "By default 100.", .count(in: PaymentSelection.limits)),
        ]
        let (payment, list) = (JSONValue.schema("Payment"), JSONValue.schema("PaymentList"))
        let pay = operation("pay", "Pay once. A repeat gets the same payment.", .schema("Order"), payment)
        let check = operation("check", "Check a list, and pay nothing.", .schema("List"), .schema("CheckedList"))
        let confirm = operation(
            "confirm", "Vouch that the journal has every paid id.", .schema("Confirmation"), .schema("Confirmed"))
        let recover = operation(
            "recover", "Import signatures for renclave payments recover.", .schema("Signatures"), .schema("Recovery"))
        let feed = [
            parameter("after", in: "query", "The last event that you have handled.", .text),
            parameter("limit", in: "query", "By default 100.", .count(in: EventSelection.limits)),
            parameter("wait", in: "query", "The seconds to wait for a first event.", .count(in: EventSelection.waits)),
        ]
        return [
            ("/payments", ["post": pay, "get": operation("payments", "List payments.", nil, list, selection)]),
            ("/payments/{id}", ["get": operation("payment", "Show a payment.", nil, payment, [id])]),
            (
                "/payments/{id}/cancel",
                ["post": operation("cancel", "Cancel a payment, or begin to.", nil, payment, [id])]
            ),
            ("/payments/check", ["post": check]), ("/payments/confirm", ["post": confirm]),
            ("/payments/recover", ["post": recover]),
            ("/balances", ["get": operation("balances", "Show what each wallet holds.", nil, .schema("Balances"))]),
            ("/events", ["get": operation("events", "List changes of payments.", nil, .schema("EventList"), feed)]),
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
        let key = parameter("key", in: "path", "One of the public keys.", .text)
        let data = JSONValue.object(required: [("data", .text, "An unsigned transaction in hexadecimal digits.")])
        return [
            ("/", ["post": operation("json_rpc", "Call JSON-RPC, for the first EVM chain.", rpc, rpc)]),
            ("/budgets", ["get": operation("budgets", "Show what the caller can still spend.", nil, budgets)]),
            (
                "/api/v1/eth1/publicKeys",
                ["get": operation("public_keys", "List keys, as Web3Signer.", nil, .list(of: .text))]
            ),
            ("/api/v1/eth1/sign/{key}", ["post": operation("sign_bytes", "Sign, as Web3Signer.", data, nil, [key])]),
            ("/upcheck", ["get": operation("upcheck", "Succeed while the signer runs.", nil, nil)]),
            ("/healthcheck", ["get": operation("healthcheck", "Check the enclave and the rules.", nil, object)]),
            ("/ready", ["get": operation("ready", "Succeed unless it is a standby or has no journal.", nil, nil)]),
            ("/metrics", ["get": operation("metrics", "Show the metrics, for Prometheus.", nil, nil)]),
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
            "default": content(.schema("Error")).adding("description", "The call is refused."),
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

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import GatewayAccess
import LocalServer
import NIOHTTP1
import SecretMemory
import Session
import TextFormats

/// Serves the page, and passes its calls on to the gateway with the tool's credentials.
struct ConsoleResponder: Responder {
    enum Route: LocalServer.Route {
        case page
        case call(Call)

        var isOpen: Bool { if case .page = self { true } else { false } }
    }

    /// A passkey's rejection takes under 6 KiB, with its Merkle path.
    static let bodyLimit = ListCalls.mostDecisions * (6 << 10)

    /// A policy inside the page cannot forbid frames.
    private static let fields: HTTPHeaders = [
        "Content-Security-Policy": "frame-ancestors 'none'", "X-Content-Type-Options": "nosniff",
        "Cache-Control": "no-store", "Cross-Origin-Opener-Policy": "same-origin",
        "Cross-Origin-Resource-Policy": "same-origin",
    ]

    private let page: ConsolePage
    private let gateway: GatewayClient
    /// As a browser writes it in `Host`.
    private let host: String
    private let authorization: [UInt8]

    init(gateway: GatewayClient, port: UInt16, secret: String, isSandbox: Bool) {
        page = .local(isSandbox: isSandbox)
        self.gateway = gateway
        host = port == 80 ? "localhost" : "localhost:\(port)"
        authorization = Array("Bearer \(secret)".utf8)
    }

    var origin: String { "http://\(host)" }

    func route(for head: HTTPRequestHead) throws(RequestError) -> Route {
        // Another site can reach loopback under a name of its own, and its `GET` has no `Origin`.
        guard head.headers["Host"] == [host], head.headers["Origin"].allSatisfy({ $0 == origin }) else {
            throw RequestError(
                .badOrigin, message: "The console accepts requests only from its own page.", hint: "open \(origin)")
        }
        if head.method == .GET, head.uri == "/" { return .page }
        let given = Array((head.headers.first(name: "Authorization") ?? "").utf8)
        guard given.count == authorization.count, ConstantTime.equal(given.span, authorization.span) else {
            throw RequestError(
                .badToken, message: "This page does not have the console's secret.",
                hint: "open the full URL that renclave console printed")
        }
        let call = GatewayAPI.calls.first { $0.path == head.uri && $0.method.rawValue == head.method.rawValue }
        guard let call, call.isForConsole else {
            throw RequestError(.notFound, message: "The console doesn't support this API call.")
        }
        return .call(call)
    }

    func answer(_ request: Request<Route>) async -> Response {
        guard case .call(let call) = request.route else {
            return Response(page.bytes, mediaType: "text/html; charset=utf-8", fields: Self.fields)
        }
        do {
            let answer = try await gateway.call(call, request.body)
            // Other statuses, such as 204 or 101, change how a browser reads the connection.
            guard answer.status == 200 || (400..<600).contains(answer.status) else {
                return failure("The gateway responded with unexpected status \(answer.status).", status: 502)
            }
            return json(answer.body, status: answer.status)
        } catch {
            return failure(error.sentence, status: 502)
        }
    }

    func refusal(_ cause: RequestError, on _: Route?) -> Response {
        failure(cause.message, status: cause.reason.status, reason: cause.reason.rawValue, hint: cause.hint)
    }

    /// In the form of the REST API.
    private func failure(
        _ sentence: String, status: Int, reason: String = "gateway_unavailable", hint: String? = nil
    ) -> Response {
        let body = JSONValue.fields([
            "error": .string(sentence), "code": .number(status), "reason": .string(reason),
            "hint": hint.map(JSONValue.string),
        ])
        return json(body.compact(), status: status)
    }

    /// No header field of the gateway is passed on: a page of its own on this origin could have anything approved.
    private func json(_ body: [UInt8], status: Int) -> Response {
        Response(body, mediaType: "application/json", status: status, fields: Self.fields)
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import HTTPTypes
import NIOCore
import Protocol

/// The checks that all routes share, in the order of `docs/api.md`, and then the route. It has no state, so that every
/// rule can be tested without a connection.
struct RequestDispatcher: Sendable {
    let table: RouteTable
    let origins: OriginRules
    var pages = PinnedOrigins()
    /// The origin of `CONSOLE_URL`. It may call before the rules have a passkey from it, to leave the first one.
    var console: String?

    /// The result of reading the head of a request.
    enum Reception: Sendable {
        /// The index of the route.
        case route(Int)
        /// The path exists, but only with other methods.
        case otherMethods([Route])
    }

    /// The console that makes one of the console's calls; nil for any other request.
    func page(of head: ClientHead) -> String? {
        guard head.fields.origins.count == 1, let page = head.fields.origins.first,
            page == console || pages.all.contains(page)
        else { return nil }
        return table.routes.contains { $0.path == head.path && $0.call.isForConsole } ? page : nil
    }

    /// Checks a head and finds its route.
    ///
    /// - Throws: ``Refusal`` or ``RequestError``.
    func receive(_ head: ClientHead, after acceptedHost: String? = nil) throws -> Reception {
        try checkFraming(head)
        try origins.check(head, after: acceptedHost, isOfPinnedPage: page(of: head) != nil)
        let path = head.path
        switch table.match(head.method, path) {
        case .route(let index): return .route(index)
        case .otherMethods(let routes): return .otherMethods(routes)
        case .none where path == "/derive-key":
            throw RequestError(
                .notFound, message: "Private keys never leave the enclave.",
                hint: "use POST /derive-address to get addresses and public keys, and POST /sign to sign")
        case .none where path == "/" && head.method == .post || path == "/upcheck" || path.hasPrefix("/api/v1/eth1/"):
            throw RequestError(
                .notFound, message: "This API path does not exist.",
                hint:
                    #"for JSON-RPC and Web3Signer calls, use the URL served by "renclave signer WALLET""#
            )
        case .none:
            throw RequestError(
                .notFound, message: "This API path does not exist.",
                hint: nearestPath(to: path.lowercased()).map { "did you mean \"\($0)\"?" })
        }
    }

    /// The path that was probably meant: one with a typing error, an extra slash, or an extra or missing prefix.
    private func nearestPath(to path: String) -> String? {
        guard (2...128).contains(path.utf8.count) else { return nil }
        let paths = table.routes.map(\.path)
        return FieldSuggestion.nearest(to: path, among: paths)
            ?? paths.filter { path.hasSuffix($0) || $0.hasSuffix(path) }.max { $0.utf8.count < $1.utf8.count }
    }

    /// Starts the route for a complete request.
    ///
    /// - Throws: ``Refusal``, ``RequestError`` or ``EnclaveError``.
    func begin(
        _ route: Route,
        _ head: ClientHead,
        _ body: ByteBuffer,
        requestIdentifier: String,
        context: CallContext? = nil,
        client: Invitee? = nil
    ) throws -> Step {
        if body.readableBytes > 0 { try checkMedia(head.fields, body) }
        let query = head.query
        if !query.isEmpty { try checkQuery(query, of: route.call) }
        return try route.begin(
            Received(
                query: query, body: Array(buffer: body), requestIdentifier: requestIdentifier, context: context,
                isPassed: head.fields.isPassed, accept: head.fields.accept, client: client,
                position: head.fields.position))
    }

    /// Refuses a field of the body in the URL, where it would be ignored and the call might do something else.
    private func checkQuery(_ query: Substring, of call: Call) throws(RequestError) {
        let names = query.split(separator: "&").map { $0.prefix { $0 != "=" } }
        guard let name = call.request.names.first(where: { names.contains($0[...]) }) else { return }
        throw RequestError(
            .unknownField, field: name, message: "The field \"\(name)\" is in the URL, but must be in the body.",
            hint: "send it as JSON in the body")
    }

    private func checkMedia(_ fields: borrowing ClientHead.Fields, _ body: ByteBuffer) throws(RequestError) {
        let isGzip = body.getInteger(at: body.readerIndex, as: UInt16.self) == 0x1F8B
        if isGzip || MediaType.isEncoded(fields) {
            throw RequestError(
                .unsupportedMediaType,
                message: "Compressed request bodies are not supported.",
                hint: "send it as plain JSON, without Content-Encoding"
            )
        }
        guard MediaType.isJSON(fields) else {
            throw RequestError(
                .unsupportedMediaType,
                message: "The request body must have the content type application/json and be encoded in UTF-8.",
                hint: "with curl, add -H 'Content-Type: application/json'"
            )
        }
    }

    /// The answer for a wrong method: the right call and, if the enclave answers, its state and manifest.
    func wrongMethod(_ routes: [Route]) -> EnclaveCall {
        .info(timeout: ServiceRoutes.watchTimeout) { outcome in
            let allow = RouteTable.allow(routes)
            let examples = routes.map(\.call.example).joined(separator: " or ")
            var refusal = Refusal(
                .methodNotAllowed,
                "method_not_allowed",
                "Call this path with \(allow.replacing(", ", with: " or ")), for example: \(examples)"
            )
            refusal.allow = allow
            let info = EnclaveInfo(outcome)
            refusal.state = info?.phase
            refusal.manifestHash = info?.quorum?.manifestHash
            throw refusal
        }
    }

    /// Refuses requests that the parser accepts but the API does not.
    private func checkFraming(_ head: ClientHead) throws(Refusal) {
        var refusal: Refusal
        if head.authority == nil {
            refusal = Refusal(.badRequest, "bad_request", "The request must have exactly one Host header.")
        } else if let coding = head.fields.transferEncoding?.lowercased(), coding != "chunked" {
            // RFC 9112, sections 6.1 and 6.3: an unknown coding is answered with 501 if `chunked` still marks the end
            // of the body.
            let isFramed = coding.hasSuffix("chunked") && !coding.dropLast("chunked".count).contains("chunked")
            refusal = Refusal(
                isFramed ? .notImplemented : .badRequest, "bad_request",
                "The only supported Transfer-Encoding is chunked.")
        } else {
            return
        }
        // The end of the body is unknown, so the connection cannot be used again.
        refusal.closes = true
        throw refusal
    }
}

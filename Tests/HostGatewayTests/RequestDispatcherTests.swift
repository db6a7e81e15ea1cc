// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import HTTPTypes
import NIOCore
import Protocol
import Testing

@testable import Contract
@testable import HostGateway

@Suite("dispatch of requests to routes")
struct RequestDispatcherTests {
    private static func route(_ method: HTTPRequest.Method, _ path: String) -> Route {
        Route(.test(method, path)) { call in
            let text = "\(call.query)|\(String(decoding: call.body, as: UTF8.self))|\(call.requestIdentifier)"
            return .answer(Answer(body: ByteBuffer(string: text)))
        }
    }

    private let dispatcher = RequestDispatcher(
        table: RouteTable([route(.get, "/info"), route(.post, "/seed")]),
        origins: OriginRules(isLoopbackOnly: true, allowedNames: [])
    )

    private func head(
        _ method: HTTPRequest.Method = .get,
        _ path: String? = "/info",
        authority: String? = "localhost",
        _ fields: HTTPFields = [:]
    ) -> ClientHead {
        ClientHead(.init(method, path ?? "", host: authority, fields))
    }

    private func refusal(_ head: ClientHead) -> Refusal? {
        do {
            _ = try dispatcher.receive(head)
            return nil
        } catch {
            return Refusal(error)
        }
    }

    @Test("a request without exactly one Host is refused, and the connection closes")
    func host() throws {
        let name = try #require(HTTPField.Name("Host"))
        for head in [head(authority: nil), head([name: "localhost"])] {
            #expect(refusal(head)?.reason == "bad_request")
            #expect(refusal(head)?.closes == true)
        }
    }

    private func head(_ fields: HTTPFields) -> ClientHead {
        head(.get, "/info", authority: "localhost", fields)
    }

    @Test(
        "chunked is the only accepted transfer coding",
        arguments: [
            ("chunked", nil), ("Chunked", nil), ("gzip, chunked", 501), ("gzip", 400), ("identity", 400),
            ("chunked, chunked", 400), ("chunked, gzip", 400),
        ])
    func coding(value: String, status: Int?) {
        let refusal = refusal(head([.transferEncoding: value]))
        #expect(refusal?.status.code == status)
        if status != nil {
            #expect(refusal?.reason == "bad_request")
            #expect(refusal?.closes == true)
        }
    }

    @Test(
        "an unknown path gets a hint to a similar one",
        arguments: [
            ("/info/", "/info"), ("//info", "/info"), ("/INFO", "/info"), ("/inof", "/info"), ("/api/v1/seed", "/seed"),
            ("/seed?strength=1", nil), ("/see", "/seed"), ("/seeds?a=b", "/seed"), ("/", nil), ("/wallets", nil),
            ("/" + String(repeating: "x", count: 10_000) + "/info", nil),
        ])
    func nearest(path: String, meant: String?) throws {
        guard let refusal = refusal(head(.get, path)) else { return #expect(meant == nil) }
        #expect(refusal.reason == "not_found")
        #expect(refusal.hint == meant.map { "did you mean \"\($0)\"?" })
    }

    @Test(
        "a compressed body is refused, and the message says why",
        arguments: [
            ([.contentType: "application/json", .contentEncoding: "gzip"], "{}", true),
            ([.contentType: "application/json", .contentEncoding: "br"], "{}", true),
            ([.contentType: "application/json"], "\u{1F}\u{8B}", false),
            ([.contentType: "application/json", .contentEncoding: "identity"], "{}", false),
        ] as [(HTTPFields, String, Bool)])
    func compressed(fields: HTTPFields, body: String, isRefused: Bool) throws {
        let head = head(.post, "/seed", authority: "localhost", fields)
        let route = dispatcher.table.routes[1]
        if isRefused {
            let error = #expect(throws: RequestError.self) {
                try dispatcher.begin(route, head, ByteBuffer(string: body), requestIdentifier: "r")
            }
            #expect(error?.reason == .unsupportedMediaType)
            #expect(error?.message == "Compressed request bodies are not supported.")
        } else {
            _ = try dispatcher.begin(route, head, ByteBuffer(string: body), requestIdentifier: "r")
        }
        #expect(throws: RequestError.self) {
            try dispatcher.begin(route, head, ByteBuffer(bytes: [0x1F, 0x8B, 8, 0]), requestIdentifier: "r")
        }
    }

    @Test("a foreign page is refused before it learns whether a path exists")
    func origin() {
        #expect(refusal(head(.get, "/nothing", authority: "evil.example"))?.reason == "bad_origin")
        #expect(refusal(head(.get, "/nothing", authority: "localhost", [.origin: "null"]))?.reason == "bad_origin")
        #expect(refusal(head(.get, "/nothing"))?.reason == "not_found")
    }

    @Test(
        "the query is not part of the path",
        arguments: [
            ("/info", ""), ("/info?", ""), ("/info?a=b", "a=b"), ("/info?a?b", "a?b"), ("/info?/seed", "/seed"),
        ])
    func query(path: String, query: String) throws {
        guard case .route(let index) = try dispatcher.receive(head(.get, path)) else {
            Issue.record("\(path) was not found")
            return
        }
        let step = try dispatcher.begin(
            dispatcher.table.routes[index], head(.get, path), ByteBuffer(), requestIdentifier: "r")
        guard case .answer(let answer) = step else {
            Issue.record("not an answer")
            return
        }
        #expect(String(buffer: answer.body) == "\(query)||r")
    }

    @Test("a body field in the URL is refused, because the answer would be a random phrase")
    func fieldInQuery() throws {
        let route = Route(GenerateSeed.call) { _ in .answer(Answer(body: ByteBuffer())) }
        func begin(_ query: String) throws {
            _ = try dispatcher.begin(
                route, head(.post, "/generate-seed?\(query)"), ByteBuffer(), requestIdentifier: "r")
        }
        let error = #expect(throws: RequestError.self) { try begin("a=1&seed_data=1&strength=128") }
        #expect(error?.reason == .unknownField)
        #expect(error?.hint == "send it as JSON in the body")
        try begin("pretty&my_seed_data=1")
    }

    @Test("a request without a path is not found", arguments: [nil, "", "?", "*"] as [String?])
    func noPath(path: String?) {
        #expect(refusal(head(.get, path))?.reason == "not_found")
    }

    @Test("a body must be declared as JSON, unless it is empty")
    func mediaType() throws {
        let route = dispatcher.table.routes[1]
        let body = ByteBuffer(string: "{}")
        let text = head(.post, "/seed", authority: "localhost", [.contentType: "text/plain"])
        #expect(
            throws: RequestError(
                .unsupportedMediaType,
                message: "The request body must have the content type application/json and be encoded in UTF-8.",
                hint: "with curl, add -H 'Content-Type: application/json'"
            )
        ) {
            try dispatcher.begin(route, text, body, requestIdentifier: "r")
        }
        _ = try dispatcher.begin(route, text, ByteBuffer(), requestIdentifier: "r")
        let json = head(.post, "/seed", authority: "localhost", [.contentType: "application/json"])
        _ = try dispatcher.begin(route, json, body, requestIdentifier: "r")
    }

    @Test("a wrong method gets the right one, and the enclave's state and manifest if it answers")
    func wrongMethod() throws {
        guard case .otherMethods(let routes) = try dispatcher.receive(head(.get, "/seed")) else {
            Issue.record("the method was found")
            return
        }
        let call = dispatcher.wrongMethod(routes)
        #expect(call.request == Payload(.info, request: NoFields()))
        let empty = QuorumSamples.info(.genesisBooted)
        let holder = QuorumSamples.info(.applicationReady, quorum: QuorumSamples.quorum(keyCheck: nil))
        let answers: [(EnclaveCall.Outcome, Phase?, [UInt8]?)] = [
            (.success(EnclaveAnswer(Payload(.info, result: empty))), .genesisBooted, nil),
            (
                .success(EnclaveAnswer(Payload(.info, result: holder))), .applicationReady,
                [UInt8](repeating: 4, count: 32)
            ),
            (.failure(EnclaveCallError.unavailable), nil, nil),
        ]
        for (outcome, state, manifestHash) in answers {
            let refusal = #expect(throws: Refusal.self) { try call.answer(outcome) }
            #expect(refusal?.status == .methodNotAllowed)
            #expect(refusal?.allow == "POST")
            #expect(refusal?.state == state)
            #expect(refusal?.manifestHash == manifestHash)
            #expect(refusal?.message.contains("curl -X POST URL/seed") == true)
        }
    }
}

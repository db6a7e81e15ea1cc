// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import Timing

#if DEBUG
import Contract
import HTTPClient
import LocalServer
import NIOCore
import NIOHTTP1
import Session
import TextFormats
#endif

extension CommandSession {
    /// Provides the clock of `renclave signer`. A release build has only the machine's.
    func withSignerClock(_ body: (any SignerClock) async throws -> Void) async throws {
        #if DEBUG
        if environment(ClockControl.variable) != nil { return try await ClockControl().serve(in: self, body) }
        #endif
        try await body(SystemClock())
    }
}

#if DEBUG
/// Lets a test step the signer's time, as docs/internals/testing.md describes.
private struct ClockControl: Responder {
    /// `POST /ADVANCE/LIMIT` or `POST /ADVANCE/LIMIT/TIMER`, with both times in milliseconds.
    struct Step: LocalServer.Route {
        let advance: Duration
        /// How long the response waits for the signer to be idle, in real time.
        let limit: Duration
        let timer: String?
        let isOpen = false
    }

    static let variable = "RENCLAVE_TEST_CLOCK"
    static let bodyLimit = 0

    private let clock = SteppedClock()

    /// Prints its port, before the signer prints its URL.
    func serve(in session: CommandSession, _ body: (any SignerClock) async throws -> Void) async throws {
        let listener = try await Listener(self, on: SocketAddress(ipAddress: "127.0.0.1", port: 0))
        try session.output.lines(["\(listener.port)"])
        // The task ends with the process. A test's open connection must not hold up the signer's stop.
        Task { try await listener.run() }
        try await body(clock)
    }

    func route(for head: HTTPRequestHead) throws(RequestError) -> Step {
        let words = head.uri.split(separator: "/")
        guard words.count >= 2, let advance = UInt32(words[0]), let limit = UInt32(words[1]) else {
            throw RequestError(.notFound, message: "There is no such path.")
        }
        return Step(
            advance: .milliseconds(advance), limit: .milliseconds(limit),
            timer: words.dropFirst(2).first.map(String.init))
    }

    /// The body is the signer's time. The status is 200 if it's idle, and 202 if it's still working.
    func answer(_ request: Request<Step>) async -> Response {
        let step = request.route
        guard clock.advance(by: step.advance, running: step.timer) else { return response(status: 404) }
        let isIdle = (try? await withTimeLimit(step.limit) { await clock.waitUntilIdle() }) != nil
        return response(status: isIdle ? 200 : 202)
    }

    func refusal(_ cause: RequestError, on route: Step?) -> Response { response(status: 400) }

    private func response(status: Int) -> Response {
        Response(Array("\(clock.now.milliseconds)".utf8), mediaType: "text/plain", status: status)
    }
}
#endif

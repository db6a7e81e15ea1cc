// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Testing

@testable import GatewayAccess
@testable import Session

@Suite("gateway failures")
struct GatewayFailureTests {
    /// The error message for this answer, and the address of the gateway.
    private func errors(_ answer: [UInt8]) async throws -> (String, url: String) {
        var result = ("", url: "")
        try await StubGateway.with(["/generate-seed": answer]) { gateway, url in
            let run = await RecordedSession.run(["seed", "generate", "--url", url])
            #expect(run.status == .failed)
            #expect(run.output.isEmpty)
            #expect(gateway.requests.count == 1)
            result = (run.errors, url)
        }
        return result
    }

    @Test("an error is shown with its message, reason, field, state, hint and request ID")
    func refusal() async throws {
        let body =
            #"{"error":"The enclave is in another state.","code":409,"reason":"wrong_state","request_id":"a-1","#
            + #""state":"GenesisBooted","allowed_states":["ApplicationReady","X"],"field":"f","hint":"Wait.","new":{}}"#
        let (text, _) = try await errors(StubGateway.json(409, body))
        #expect(
            text == """
                Error: The enclave is in another state.
                  reason: wrong_state
                  field: f
                  state: GenesisBooted (needed: ApplicationReady, X)
                  hint: Wait.
                  request id: a-1

                """
        )
    }

    @Test("an error message cannot fake lines or control the terminal")
    func escape() async throws {
        let body = #"{"error":"No.\nvalid: 24 words\u001b[A","reason":"internal"}"#
        let (text, _) = try await errors(StubGateway.json(500, body))
        #expect(text == "Error: No.\u{FFFD}valid: 24 words\u{FFFD}[A\n  reason: internal\n")
    }

    @Test("a redirect is not followed", arguments: [301, 302, 303, 307, 308])
    func redirect(status: Int) async throws {
        let (text, url) = try await errors(StubGateway.json(status, "", headers: ["Location: /health"]))
        #expect(
            text == """
                Error: \(url) responded with a redirect (HTTP \(status)). renclave never follows redirects.
                  hint: Specify the final address with --url or RENCLAVE_URL.

                """
        )
    }

    @Test("an error page of another server is not shown")
    func foreignError() async throws {
        let (text, url) = try await errors(StubGateway.json(502, "<h1>Bad gateway</h1>"))
        #expect(text.hasPrefix("Error: \(url) sent an unexpected response (HTTP 502), which is not shown."))
        #expect(!text.contains("h1"))
    }

    @Test("a malformed request ID is not shown")
    func requestIdentifier() {
        let answer = GatewayAnswer(status: 500, requestIdentifier: "a b", body: [])
        #expect(answer.requestIdentifier == nil)
        #expect(GatewayAnswer(status: 500, requestIdentifier: "a.B-9_", body: []).requestIdentifier == "a.B-9_")
    }

    @Test("an answer of more than 16 MiB and 64 KiB is not shown")
    func large() async throws {
        let body = #"{"error":"\#(String(repeating: "x", count: 16 << 20 + 64 << 10))"}"#
        let (text, url) = try await errors(StubGateway.json(500, body))
        #expect(
            text == "Error: The response from \(url) is larger than the limit of 16842752 bytes, so it isn't shown.\n")
    }

    @Test("an answer in UTF-16 is refused")
    func otherEncoding() {
        let bytes = Array(#"{"error":"x","reason":"y"}"#.utf16).flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] }
        let answer = GatewayAnswer(status: 500, requestIdentifier: nil, body: bytes)
        #expect(GatewayRefusal(answer) == nil)
        #expect(answer.json == nil)
    }

    @Test(
        "an answer that is not HTTP, or is cut off, is reported as such",
        arguments: [
            ("SSH-2.0-OpenSSH_9.2\r\n", "the server there does not speak HTTP"),
            ("", "the connection was closed before the response was complete"),
            (
                "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{",
                "the connection was closed before the response was complete"
            ),
        ]
    )
    func broken(bytes: String, cause: String) async throws {
        let (text, url) = try await errors(Array(bytes.utf8))
        #expect(
            text == """
                Error: The gateway at \(url) cannot be reached: \(cause).
                  hint: Is renclave-host running there? To use another address, set --url or RENCLAVE_URL.

                """
        )
    }

    @Test("a gateway that does not answer in time is an error")
    func silent() async throws {
        try await StubGateway.with(["/generate-seed": nil]) { _, url in
            let run = await RecordedSession.run(["seed", "generate", "--url", url], timeLimit: .seconds(1))
            #expect(run.status == .failed)
            #expect(run.errors.hasPrefix("Error: The gateway at \(url) cannot be reached: no response within 1 s.\n"))
        }
    }

    @Test("if nothing listens at the address, the error says so and what to try")
    func nobody() async {
        // Port 1 is reserved for tcpmux, which no current system runs, so nothing listens there.
        let run = await RecordedSession.run(["status", "--url", "http://127.0.0.1:1"])
        #expect(run.status == .failed)
        #expect(
            run.errors == """
                Error: The gateway at http://127.0.0.1:1 cannot be reached: connection refused.
                  hint: Is renclave-host running there? To use another address, set --url or RENCLAVE_URL.

                """
        )
    }

    @Test("https to a server without TLS is reported as a failed encrypted connection")
    func noTLS() async throws {
        try await StubGateway.with([:]) { _, url in
            let address = url.replacing("http:", with: "https:")
            let run = await RecordedSession.run(["status", "--url", address])
            #expect(run.status == .failed)
            #expect(run.errors.contains("the encrypted connection failed"))
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import NIOSSL
import AsyncHTTPClient
import Contract
import NIOCore
import NIOHTTP1
import Protocol

/// The HTTP client for one exchange with a peer. The size and time of each answer are limited, and there are no
/// redirects or retries.
struct PeerClient: Sendable {
    /// The time limits for a peer.
    struct Patience: Sendable {
        var connecting = Duration.seconds(1)
        /// For the peer's information. It is shorter, because many peers may not answer.
        var information = Duration.seconds(2)
        /// How long a joining instance waits for peers that may know of later members than the first ready one.
        var comparing = Duration.milliseconds(250)
        /// For any other answer.
        var answer = Duration.seconds(5)
        /// Returns after a time, or throws if the task is cancelled.
        var sleep: @Sendable (Duration) async throws -> Void = { try await Task.sleep(for: $0) }
        /// Reads the files for each call, so that they can change.
        var credentials: @Sendable () throws -> PeerCredentials = { PeerCredentials() }
    }

    /// The maximum length of an answer, which is that of an enclave's reply.
    static let answerLimit = Limits.replyBytes

    let endpoint: PeerEndpoint
    let requestIdentifier: String
    let patience: Patience
    let http: HTTPClient

    // MARK: Calls

    func information() async throws(JoinFailure.Cause) -> PeerInformation {
        try PeerInformation(await answer(to: request(EnclaveInformation.call.path), within: patience.information))
    }

    /// - Parameter call: for the peer's own manifest, or for that of the present members.
    func manifest(_ call: Call) async throws(JoinFailure.Cause) -> ShareManifestRequest {
        try PeerAnswer.manifest(await answer(to: request(call.path), within: patience.answer))
    }

    /// Tells the peer of a change of members.
    func tell(_ change: BootStandardRequest) async throws(JoinFailure.Cause) {
        _ = try await answer(to: request(PresentMembers.tell.path, posting: change), within: patience.information)
    }

    /// - Returns: a nonce of 32 bytes.
    func exportChallenge() async throws(JoinFailure.Cause) -> [UInt8] {
        var request = request(ExportChallengeCall.call.path)
        request.method = .POST
        return try PeerAnswer.challenge(await answer(to: request, within: patience.answer))
    }

    func exportKey(_ export: ExportKeyRequest) async throws(JoinFailure.Cause) -> InjectKeyRequest {
        let request = request(ExportKey.call.path, posting: export)
        return try PeerAnswer.exportedKey(await answer(to: request, within: patience.answer))
    }

    /// The answer of any `GET`.
    func get(_ call: Call) async throws(JoinFailure.Cause) -> [UInt8] {
        try await answer(to: request(call.path), within: patience.information)
    }

    /// Makes a call that the peer answers for itself alone.
    func ask(_ call: Call, query: Substring = "", body: [UInt8] = []) async throws(JoinFailure.Cause) -> [UInt8] {
        try await answer(
            to: passed(call, call.path + (query.isEmpty ? "" : "?\(query)"), body), within: patience.information)
    }

    /// Passes on a client's call, with the caller's own signature.
    func pass(
        _ received: Received, _ call: Call, within limit: Duration
    ) async throws(JoinFailure.Cause) -> Reply {
        var request = passed(call, call.path + (received.query.isEmpty ? "" : "?\(received.query)"), received.body)
        if let signature = received.context?.authorization {
            request.headers.add(name: "Authorization", value: signature)
        }
        if let accept = received.accept { request.headers.replaceOrAdd(name: "Accept", value: accept) }
        return try await exchange(request, within: limit)
    }

    // MARK: HTTP

    /// An answer with any status.
    struct Reply: Sendable {
        let status: Int
        let headers: HTTPHeaders
        let body: [UInt8]
    }

    private func passed(_ call: Call, _ target: String, _ body: [UInt8]) -> HTTPClientRequest {
        var request = request(target)
        request.headers.add(name: "Renclave-Passed", value: "1")
        guard call.method == .post else { return request }
        request.method = .POST
        request.headers.add(name: "Content-Type", value: "application/json")
        request.body = .bytes(body)
        return request
    }

    private func request(_ path: String, posting body: some BodyOfCall) -> HTTPClientRequest {
        var request = request(path)
        request.method = .POST
        request.headers.add(name: "Content-Type", value: "application/json")
        request.body = .bytes(body.json)
        return request
    }

    private func request(_ path: String) -> HTTPClientRequest {
        var request = HTTPClientRequest(url: endpoint.url + path)
        // The peer's name from `PEERS`, even though the URL has its address.
        request.headers.add(name: "Host", value: endpoint.peer.authority)
        request.headers.add(name: "Accept", value: "application/json")
        request.headers.add(name: "User-Agent", value: "renclave-host/\(Version.product)")
        request.headers.add(name: "X-Request-Id", value: requestIdentifier)
        return request
    }

    /// - Returns: the body of an answer with status 200.
    private func answer(
        to request: HTTPClientRequest,
        within limit: Duration
    ) async throws(JoinFailure.Cause) -> [UInt8] {
        let reply = try await exchange(request, within: limit)
        guard reply.status == 200 else { throw .refused(status: reply.status, reason: PeerAnswer.reason(reply.body)) }
        return reply.body
    }

    private func exchange(
        _ request: HTTPClientRequest,
        within limit: Duration
    ) async throws(JoinFailure.Cause) -> Reply {
        do {
            return try await withTimeLimit(limit, sleep: patience.sleep) { try await send(request) }
        } catch {
            throw Task.isCancelled ? .interrupted : Self.cause(of: error)
        }
    }

    private func send(_ request: HTTPClientRequest) async throws -> Reply {
        let credentials = try patience.credentials()
        @Sendable func send(with http: HTTPClient) async throws -> Reply {
            var request = request
            if let token = credentials.token, !request.headers.contains(name: "Authorization") {
                request.headers.add(name: "Authorization", value: "Bearer \(token)")
            }
            // The caller's time limit also covers the body.
            let response = try await http.execute(request, deadline: .distantFuture)
            return Reply(
                status: Int(response.status.code), headers: response.headers,
                body: Array(buffer: try await response.body.collect(upTo: Self.answerLimit)))
        }
        guard endpoint.peer.isSecure else { return try await send(with: http) }
        // A client knows one address for each name.
        var configuration = Self.configuration(patience)
        configuration.tlsConfiguration = credentials.tls
        if !endpoint.peer.isNumeric { configuration.dnsOverride = [endpoint.peer.host: endpoint.address] }
        return try await HTTPClient.withHTTPClient(
            eventLoopGroup: http.eventLoopGroup, configuration: configuration, send)
    }

    private static func cause(of error: any Error) -> JoinFailure.Cause {
        switch error {
        case is TimeLimitExceeded: .timedOut
        case let error as HTTPClientError where error == .connectTimeout: .timedOut
        // The connection ended before the answer did.
        case let error as HTTPParserError where error == .invalidEOFState: .unreachable
        case is NIOTooManyBytesError, is HTTPParserError: .badAnswer
        case let problem as FileProblem: .ownFile(problem)
        default: TLSFault(error).map { .tls($0) } ?? .unreachable
        }
    }

    /// The configuration of the client for one round.
    static func configuration(_ patience: Patience) -> HTTPClient.Configuration {
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.decompression = .disabled
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.timeout.connect = TimeAmount(patience.connecting)
        return configuration
    }
}

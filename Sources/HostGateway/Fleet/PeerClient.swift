// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import HTTPClient
import NIOCore
import NIOHTTP1
import NIOSSL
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

    /// The longest response is an enclave's reply or a list of uploads.
    static let answerLimit = max(Limits.replyBytes, UploadList.mostBytes)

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
        let request = request(ExportChallengeCall.call.path, body: [])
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
    ) async throws(JoinFailure.Cause) -> HTTPReply {
        var request = passed(call, call.path + (received.query.isEmpty ? "" : "?\(received.query)"), received.body)
        if let signature = received.context?.authorization {
            request.headers.add(name: "Authorization", value: signature)
        }
        if let position = received.position { request.headers.add(name: LogClaim.header, value: position) }
        if let accept = received.accept { request.headers.replaceOrAdd(name: "Accept", value: accept) }
        return try await exchange(request, within: limit)
    }

    // MARK: HTTP

    /// A client for peers.
    static func http(on group: any EventLoopGroup, _ patience: Patience) -> HTTPClient {
        HTTPClient(on: group, connectTimeout: patience.connecting, bodyLimit: answerLimit)
    }

    private func passed(_ call: Call, _ target: String, _ body: [UInt8]) -> JSONRequest {
        var request = request(target, body: call.method == .post ? body : nil)
        request.headers.add(name: "Renclave-Passed", value: "1")
        return request
    }

    private func request(_ path: String, posting body: some BodyOfCall) -> JSONRequest {
        request(path, body: body.json)
    }

    private func request(_ target: String, body: [UInt8]? = nil) -> JSONRequest {
        var request = JSONRequest(target, posting: body)
        request.headers.add(name: "User-Agent", value: "renclave-host/\(Version.product)")
        request.headers.add(name: "X-Request-Id", value: requestIdentifier)
        return request
    }

    /// - Returns: the body of an answer with status 200.
    private func answer(
        to request: JSONRequest,
        within limit: Duration
    ) async throws(JoinFailure.Cause) -> [UInt8] {
        let reply = try await exchange(request, within: limit)
        guard reply.status == 200 else { throw .refused(status: reply.status, reason: PeerAnswer.reason(reply.body)) }
        return reply.body
    }

    private func exchange(
        _ request: JSONRequest,
        within limit: Duration
    ) async throws(JoinFailure.Cause) -> HTTPReply {
        guard let origin = endpoint.origin else { throw .unresolved }
        do {
            return try await withTimeLimit(limit, sleep: patience.sleep) { try await send(request, to: origin) }
        } catch {
            throw Task.isCancelled ? .interrupted : Self.cause(of: error)
        }
    }

    private func send(_ request: JSONRequest, to origin: HTTPOrigin) async throws -> HTTPReply {
        let credentials = try patience.credentials()
        var request = request
        if let token = credentials.token, !request.headers.contains(name: "Authorization") {
            request.headers.add(name: "Authorization", value: "Bearer \(token)")
        }
        return try await http.send(request, to: origin, tls: credentials.tls)
    }

    private static func cause(of error: any Error) -> JoinFailure.Cause {
        switch error {
        case is TimeLimitExceeded, HTTPClientError.connectTimeout: .timedOut
        case HTTPClientError.tooLong, is HTTPParserError: .badAnswer
        case let problem as FileProblem: .ownFile(problem)
        default: TLSFault(error).map { .tls($0) } ?? .unreachable
        }
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AsyncHTTPClient
package import Contract
import NIOCore
import NIOHTTP1
import NIOSSL
import Protocol

/// Calls the gateway for one command: no redirects, no retries, and a size limit for answers.
package struct GatewayClient: Sendable {
    /// The longest answer, in bytes.
    static let bodyLimit = Limits.frameBytes(bodyBytes: Limits.largestBodyBytes)

    package let address: GatewayAddress
    private let http: HTTPClient
    /// The time limit for each exchange; nil if one limit covers all of them.
    private let exchangeLimit: Duration?
    private let credentials: GatewayCredentials

    /// Provides a client, and closes its connections afterwards. The session's time limit covers all of `body`.
    ///
    /// - Throws: What `body` throws, or a ``CommandFailure`` when the time limit is reached.
    package static func withClient<Result: Sendable>(
        of address: GatewayAddress, in session: CommandSession,
        _ body: @escaping @Sendable (GatewayClient) async throws -> Result
    ) async throws -> Result {
        let credentials = try GatewayCredentials(in: session)
        return try await within(session.timeLimit, of: address) {
            try await withClients(of: [address], timeLimit: nil, credentials: credentials) { try await body($0[0]) }
        }
    }

    /// Provides one client for each gateway, and closes their connections afterwards. The session's time limit is for
    /// each exchange, so that the error can name the gateway that does not answer.
    package static func withClients<Result>(
        of addresses: [GatewayAddress], in session: CommandSession, _ body: ([GatewayClient]) async throws -> Result
    ) async throws -> Result {
        try await withClients(
            of: addresses, timeLimit: session.timeLimit, credentials: GatewayCredentials(in: session), body)
    }

    /// The same, with a time limit and credentials that are not those of a session.
    package static func withClients<Result>(
        of addresses: [GatewayAddress], timeLimit: Duration?, credentials: GatewayCredentials = GatewayCredentials(),
        _ body: ([GatewayClient]) async throws -> Result
    ) async throws -> Result {
        var configuration = configuration
        configuration.tlsConfiguration = credentials.tls
        return try await HTTPClient.withHTTPClient(configuration: configuration) { http in
            try await body(
                addresses.map {
                    GatewayClient(address: $0, http: http, exchangeLimit: timeLimit, credentials: credentials)
                })
        }
    }

    private static func within<Result: Sendable>(
        _ timeLimit: Duration,
        of address: GatewayAddress,
        _ body: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        try await withThrowingTaskGroup(of: Result.self) { group in
            group.addTask { try await body() }
            group.addTask {
                try await Task.sleep(for: timeLimit)
                throw CommandFailure.unreachable(address, because: "no answer within \(timeLimit.components.seconds) s")
            }
            defer { group.cancelAll() }
            guard let result = try await group.next() else { throw CancellationError() }
            return result
        }
    }

    /// Makes an API call.
    ///
    /// - Parameters:
    ///   - body: JSON; by default an empty object.
    ///   - option: whether to set the call's query option, with `value` if it has one.
    ///   - signer: signs as a caller, in place of the token.
    package func call(
        _ call: Call, _ body: [UInt8] = Array("{}".utf8), option: Bool = false, value: String? = nil,
        signer: CallerKey.Signer? = nil
    ) async throws(CommandFailure) -> GatewayAnswer {
        let query = option ? call.option.map { "?\($0.name)" + (value.map { "=\($0)" } ?? "") } : nil
        var request = HTTPClientRequest(url: address.text + call.path + (query ?? ""))
        if call.method == .post {
            request.method = .POST
            request.headers.add(name: "Content-Type", value: "application/json")
            request.body = .bytes(body)
        }
        if let header = try CommandFailure.explaining({ try signer?(call, body) })
            ?? credentials.authorization(for: address)
        {
            request.headers.add(name: "Authorization", value: header)
        }
        return try await exchange(request)
    }

    private func exchange(_ request: HTTPClientRequest) async throws(CommandFailure) -> GatewayAnswer {
        var request = request
        request.headers.add(name: "Accept", value: "application/json")
        request.headers.add(name: "User-Agent", value: "renclave/\(Version.product)")
        do {
            guard let exchangeLimit else { return try await Self.answer(to: request, http) }
            let asked = request
            return try await Self.within(exchangeLimit, of: address) { try await Self.answer(to: asked, http) }
        } catch let failure as CommandFailure {
            throw failure
        } catch is NIOTooManyBytesError {
            throw .failed("\(address.text) sent more than \(Self.bodyLimit) bytes, which are not shown.")
        } catch {
            throw .unreachable(address, because: address.cause(of: error))
        }
    }

    private static func answer(to request: HTTPClientRequest, _ http: HTTPClient) async throws -> GatewayAnswer {
        // The time limit applies outside, because this deadline covers only the head of the answer.
        let response = try await http.execute(request, deadline: .distantFuture)
        return GatewayAnswer(
            status: Int(response.status.code),
            requestIdentifier: response.headers.first(name: "X-Request-Id"),
            body: Array(buffer: try await response.body.collect(upTo: bodyLimit))
        )
    }

    private static var configuration: HTTPClient.Configuration {
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.decompression = .disabled
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.timeout.connect = .seconds(5)
        return configuration
    }
}

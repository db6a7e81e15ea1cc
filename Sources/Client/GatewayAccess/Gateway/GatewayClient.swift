// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAPI
import HTTPClient
import NIOCore
import NIOHTTP1
import NIOSSL
import Protocol
package import Session
import Synchronization

/// Calls the gateway for one command: no redirects, no retries after a failure, and a size limit for answers.
package struct GatewayClient: Sendable {
    /// The longest answer, in bytes.
    static let bodyLimit = Limits.frameBytes(bodyBytes: Limits.largestBodyBytes)

    /// Twice the minute in which the gateway counts calls.
    private static let longestRateLimit = 120

    package let address: GatewayAddress
    private let http: HTTPClient
    /// The time limit for each exchange; nil if one limit covers all of them.
    private let exchangeLimit: Duration?
    private let shared: SharedCredentials
    /// If set, a call that meets the rate limit is repeated after it.
    private var pause: (@Sendable (Duration) async throws -> Void)?

    private var credentials: GatewayCredentials { shared.current.withLock { $0 } }

    /// Provides a client, and closes its connections afterwards. The session's time limit covers all of `body`.
    ///
    /// - Throws: What `body` throws, or a ``CommandFailure`` when the time limit is reached.
    package static func withClient<Result: Sendable>(
        of address: GatewayAddress, in session: any ToolSession,
        _ body: @escaping @Sendable (GatewayClient) async throws -> Result
    ) async throws -> Result {
        let credentials = try GatewayCredentials(in: session)
        do {
            return try await withTimeLimit(session.timeLimit) {
                try await withClients(of: [address], timeLimit: nil, credentials: credentials) { try await body($0[0]) }
            }
        } catch is TimeLimitExceeded {
            throw CommandFailure.silent(address, for: session.timeLimit)
        }
    }

    /// Provides one client for each gateway, and closes their connections afterwards. The session's time limit is for
    /// each exchange, so that the error can name the gateway that does not answer.
    package static func withClients<Result>(
        of addresses: [GatewayAddress], in session: any ToolSession, _ body: ([GatewayClient]) async throws -> Result
    ) async throws -> Result {
        try await withClients(
            of: addresses, timeLimit: session.timeLimit, credentials: GatewayCredentials(in: session), body)
    }

    /// The same, with a time limit and credentials that are not those of a session.
    package static func withClients<Result>(
        of addresses: [GatewayAddress], timeLimit: Duration?, credentials: GatewayCredentials = GatewayCredentials(),
        _ body: ([GatewayClient]) async throws -> Result
    ) async throws -> Result {
        let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: bodyLimit)
        defer { http.closeIdleConnections() }
        let clients = try addresses.map { address in
            GatewayClient(
                address: address, http: http, exchangeLimit: timeLimit,
                shared: SharedCredentials(try credentials.completed(for: address)))
        }
        return try await body(clients)
    }

    /// A client that shares no connection with this one, so that a load balancer sends its successive calls to one
    /// instance. Its connection closes when it's released.
    package func withOwnConnection() -> GatewayClient {
        let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: Self.bodyLimit)
        return GatewayClient(address: address, http: http, exchangeLimit: exchangeLimit, shared: shared, pause: pause)
    }

    /// A client that waits out the gateway's rate limit, for work of many calls that must not start over.
    package func waitingAtRateLimit(by pause: @escaping @Sendable (Duration) async throws -> Void) -> GatewayClient {
        var client = self
        client.pause = pause
        return client
    }

    /// Reads the token and the certificates again, for every copy of this client. After a failure, the old ones stay.
    package func reloadCredentials(in session: any ToolSession) throws(CommandFailure) {
        let fresh = try GatewayCredentials(in: session).completed(for: address)
        guard fresh.authorization(for: address) != nil || credentials.authorization(for: address) == nil else {
            throw .failed("No file or profile has a token for the gateway at \(address.text) anymore.")
        }
        if let tls = fresh.tls, tls.trustRoots == .certificates([]) || (try? NIOSSLContext(configuration: tls)) == nil {
            throw .failed("RENCLAVE_CA_FILE has no certificate, or RENCLAVE_KEY_FILE doesn't match RENCLAVE_CERT_FILE.")
        }
        shared.current.withLock { $0 = fresh }
    }

    /// Makes an API call.
    ///
    /// - Parameters:
    ///   - body: JSON; by default an empty object.
    ///   - option: whether to set the call's query option, with `value` if it has one.
    ///   - signer: signs as a caller, in place of the token.
    ///   - claim: how far a journal has read the audit log.
    package func call(
        _ call: Call, _ body: [UInt8] = Array("{}".utf8), option: Bool = false, value: String? = nil,
        signer: CallerKey.Signer? = nil, claim: LogClaim? = nil
    ) async throws(CommandFailure) -> GatewayAnswer {
        let query = option ? call.option.map { "?\($0.name)" + (value.map { "=\($0)" } ?? "") } : nil
        var request = JSONRequest(address.path + call.path + (query ?? ""), posting: call.method == .post ? body : nil)
        request.headers.add(name: "User-Agent", value: "renclave/\(Version.product)")
        if let header = try CommandFailure.explaining({ try signer?(call, body) })
            ?? credentials.authorization(for: address)
        {
            request.headers.add(name: "Authorization", value: header)
        }
        if let claim { request.headers.add(name: LogClaim.header, value: claim.text) }
        let knownProof = signer == nil ? credentials.tokenProof : nil
        if let knownProof { request.headers.add(name: TokenProof.header, value: knownProof) }
        var answer = try await exchange(request)
        if answer.status == 401, signer == nil, knownProof == nil, let proof = shared.proveToken() {
            request.headers.add(name: TokenProof.header, value: proof)
            answer = try await exchange(request)
        }
        for _ in 0..<Self.longestRateLimit {
            guard answer.status == 429, let pause, (try? await pause(.seconds(1))) != nil else { break }
            answer = try await exchange(request)
        }
        return answer
    }

    /// Makes a `GET` call as a client that has no token.
    package func callWithoutToken(_ call: Call) async throws(CommandFailure) -> GatewayAnswer {
        try await exchange(JSONRequest(address.path + call.path))
    }

    private func exchange(_ request: JSONRequest) async throws(CommandFailure) -> GatewayAnswer {
        do {
            let reply = try await http.send(request, to: address.origin, tls: credentials.tls, within: exchangeLimit)
            return GatewayAnswer(
                status: reply.status, requestIdentifier: reply.headers.first(name: "X-Request-Id"), body: reply.body)
        } catch is TimeLimitExceeded {
            throw .silent(address, for: exchangeLimit ?? .zero)
        } catch HTTPClientError.tooLong {
            throw .failed(
                """
                The response from \(address.text) is larger than the limit of \(Self.bodyLimit) bytes, so it isn't \
                shown.
                """)
        } catch {
            throw .unreachable(address, because: address.cause(of: error))
        }
    }
}

private final class SharedCredentials: Sendable {
    let current: Mutex<GatewayCredentials>

    init(_ credentials: GatewayCredentials) { current = Mutex(credentials) }

    /// nil without a token or a caller's key.
    func proveToken() -> String? {
        current.withLock { credentials -> String? in
            credentials.proveToken()
            return credentials.tokenProof
        }
    }
}

extension CommandFailure {
    fileprivate static func silent(_ address: GatewayAddress, for time: Duration) -> Self {
        .unreachable(address, because: "no response within \(time.components.seconds) s")
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAccess
import LocalServer
import NIOCore
import NIOHTTP1
import Synchronization
import TextFormats

/// Serves a simulated chain over JSON-RPC.
package enum SandboxNode {
    /// Serves a new chain on a free port of 127.0.0.1, until `body` ends.
    package static func serving<T>(_ body: (_ url: String) async throws -> T) async throws -> T {
        let responder = NodeResponder(try SimulatedChain(at: .now))
        let listener = try await Listener(responder, on: SocketAddress(ipAddress: "127.0.0.1", port: 0))
        let url = "http://127.0.0.1:\(listener.port)"
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await listener.run() }
            defer { group.cancelAll() }
            return try await body(url)
        }
    }
}

/// The chain with its clock and its lock.
final class NodeResponder: Responder {
    struct RPCRoute: LocalServer.Route {
        let isOpen = false
    }

    static let bodyLimit = 1 << 20

    private let chain: Mutex<SimulatedChain>

    init(_ chain: SimulatedChain) {
        self.chain = Mutex(chain)
    }

    func route(for head: HTTPRequestHead) throws(RequestError) -> RPCRoute {
        guard !head.headers.contains(name: "Origin") else {
            throw RequestError(.badOrigin, message: "Web pages are not allowed to call the sandbox's node.")
        }
        // A web page can reach loopback under a name of its own.
        guard head.headers["Host"].allSatisfy({ GatewayAddress("http://\($0)")?.isLoopback == true }) else {
            throw RequestError(
                .badOrigin,
                message: "The sandbox's node only accepts requests addressed to a loopback host, such as localhost.")
        }
        guard head.method == .POST, head.uri == "/" else {
            throw RequestError(.notFound, message: "The sandbox's node only serves JSON-RPC, at POST /.")
        }
        return RPCRoute()
    }

    func answer(_ request: Request<RPCRoute>) async -> Response {
        let response = chain.withLock { $0.respond(to: request.body, at: .now) }
        return Response(response?.compact() ?? [], mediaType: "application/json")
    }

    func refusal(_ cause: RequestError, on route: RPCRoute?) -> Response {
        let response = NodeError(cause.message, code: .invalidRequest).response(to: .null)
        return Response(response.compact(), mediaType: "application/json", status: cause.reason.status)
    }
}

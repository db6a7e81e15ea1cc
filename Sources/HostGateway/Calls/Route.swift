// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import GatewayAPI
import HTTPTypes
import NIOCore
import Protocol

/// A request after the checks that all routes have in common.
struct Received: Sendable {
    /// The part of the URL after `?`.
    let query: Substring
    let body: [UInt8]
    /// The value of `X-Request-Id` in the answer.
    let requestIdentifier: String
    /// nil if there is neither a caller's signature nor an audit log.
    var context: CallContext?
    /// Whether a peer has passed it on.
    var isPassed = false
    /// The client's `Accept`.
    var accept: String?
    /// nil without a token.
    var client: Invitee?
    /// The value of `Renclave-Position`.
    var position: String?

    /// A parameter of the query; nil if it has none of this name.
    func option(_ name: String) -> Substring? {
        query.split(separator: "&").first { $0.hasPrefix("\(name)=") }?.dropFirst(name.count + 1)
    }
}

/// One call of the API, and how the gateway handles it.
final class Route: Sendable {
    let call: Call
    let method: HTTPRequest.Method
    /// As the call has them; they are looked up only once.
    let roles: [Role]?
    let takesCaller: Bool
    let needsEntry: Bool
    /// Decides what to do, without blocking. The step contains any work to wait for.
    let begin: @Sendable (Received) throws -> Step

    init(_ call: Call, _ begin: @escaping @Sendable (Received) throws -> Step) {
        self.call = call
        self.begin = begin
        (roles, takesCaller, needsEntry) = (call.roles, call.takesCaller, call.needsEntry)
        method =
            switch call.method {
            case .get: .get
            case .post: .post
            }
    }

    /// For work that takes several calls to the enclave or to peers. The body is checked first.
    convenience init(checking call: Call, _ work: @escaping @Sendable (Received) async throws -> Answer) {
        self.init(call) { received in
            if call.method == .post { try call.check(received.body) }
            return .task { try await work(received) }
        }
    }

    /// The same for work that reads the body's fields.
    convenience init(reading call: Call, _ work: @escaping @Sendable (Received, JSONBody) async throws -> Answer) {
        self.init(call) { received in
            let body = try JSONBody(received.body, call.request)
            return .task { try await work(received, body) }
        }
    }

    var path: String { call.path }
    /// Whether a body is read; for `GET` it is ignored.
    var readsBody: Bool { call.method == .post }
    /// Whether the call waits in the queue for the enclave. The calls that monitor the service do not.
    var isAdmitted: Bool { call.access == .queue }
}

/// The routes of one topic. `Routes/` has all groups, and ``GatewayParts/routeGroups`` lists them.
protocol RouteGroup: Sendable {
    var routes: [Route] { get }
}

/// How a route answers a request.
enum Step: Sendable {
    case answer(Answer)
    case call(EnclaveCall)
    /// What has become of an earlier call. Like that, it leaves only after its entry in the audit log.
    case outcome(Result<Answer, any Error>)
    /// Waits for work other than a call to the enclave. The work continues if the client leaves. The future belongs to
    /// the given event loop.
    case wait(@Sendable (any EventLoop) -> EventLoopFuture<Answer>)
}

extension Step {
    /// Answers with the result of several calls to the enclave or to peers.
    static func task(_ work: @escaping @Sendable () async throws -> Answer) -> Step {
        .wait { $0.makeFutureWithTask(work) }
    }

    /// Does other work first, which decides on the step.
    static func after(_ work: @escaping @Sendable () async -> Step) -> Step { .answer(.continued(by: work)) }

    /// Calls the enclave, and answers with its result.
    ///
    /// - Parameter name: turns the enclave's name for an invalid field into the client's name.
    static func ask<Request, Value>(
        _ operation: EnclaveOperation<Request, Value>,
        _ request: Request,
        secrets: [RedactedText] = [],
        within timeout: TimeAmount,
        naming name: (@Sendable (String) -> String)? = nil,
        _ answer: @escaping @Sendable (Value) throws -> Answer
    ) -> Step {
        .call(
            EnclaveCall(Payload(operation, request: request), secrets: secrets, timeout: timeout) { outcome in
                do {
                    return try answer(outcome.get().result(of: operation))
                } catch let error as EnclaveError {
                    guard let name else { throw error }
                    throw Refusal(error, field: error.field.map(name))
                }
            }
        )
    }
}

/// All methods and paths of the gateway.
struct RouteTable: Sendable {
    let routes: [Route]
    /// The indices by the length of the path, which is found faster than its hash.
    private let byLength: [[Int]]

    init(_ routes: [Route]) {
        self.routes = routes
        let lengths = routes.map(\.path.utf8.count)
        byLength = (0...(lengths.max() ?? 0)).map { length in routes.indices.filter { lengths[$0] == length } }
    }

    /// The result of looking up a request.
    enum Match {
        case route(Int)
        /// The path exists, but only with other methods.
        case otherMethods([Route])
        case none
    }

    /// Looks a request up. `HEAD` finds what `GET` does.
    func match(_ method: HTTPRequest.Method, _ path: String) -> Match {
        guard path.utf8.count < byLength.count else { return .none }
        let candidates = byLength[path.utf8.count]
        let wanted = method == .head ? .get : method
        if let index = candidates.first(where: { routes[$0].path == path && routes[$0].method == wanted }) {
            return .route(index)
        }
        let others = routes.filter { $0.path == path }
        return others.isEmpty ? .none : .otherMethods(others)
    }

    /// The value of `Allow` for routes of one path.
    static func allow(_ routes: [Route]) -> String {
        routes.flatMap { $0.method == .get ? ["GET", "HEAD"] : [$0.method.rawValue] }.sorted().joined(separator: ", ")
    }
}

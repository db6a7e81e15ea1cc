// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
package import Contract
import GatewayAccess
import HTTPClient
package import Intent
import NIOHTTP1
package import NodeCache
package import SignerAPI
package import TextFormats
package import Timing

/// Calls one node, through its ``NodeGate``.
package struct Node: Sendable {
    private static let mostAnswerBytes = 32 << 20

    /// Before each repeat of a read that has failed.
    private static let pauses: [Duration] = [.milliseconds(20), .milliseconds(200)]
    private typealias Response = (reply: HTTPReply, isLimited: Bool)

    private let link: NodeLink
    private let timeLimit: Duration
    private let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: mostAnswerBytes)
    private let budget: AnswerBudget
    /// False if another node can take over, which is quicker.
    var repeatsTimeouts = true
    /// Whether its errors can be a ``BackendLag``.
    var isOnSolana = false
    /// Whether its calls give way to all others.
    var isInBackground = false
    private let identity = UInt64.random(in: 0...UInt64.max)

    /// - Parameter budget: all nodes share one.
    package init(_ link: NodeLink, timeLimit: Duration, budget: AnswerBudget) {
        self.budget = budget
        self.link = link
        self.timeLimit = timeLimit
    }

    package var address: NodeAddress { link.address }
    package var shared: SharedView { link.view }
    package var clock: any SignerClock { link.clock }

    /// Its scheme, host and port, which hold no key.
    package var origin: String { address.server.text }

    func isSame(as other: Node) -> Bool { identity == other.identity }

    /// A call of the signer itself.
    ///
    /// - Returns: nil for the result `null`.
    package func call(_ method: String, _ parameters: WrittenJSON?) async throws(SignerError) -> JSONNode? {
        let claim = AnswerBudget.Claim(on: budget, for: .signer)
        defer { withExtendedLifetime(claim) {} }
        return try result(of: method, in: await send(method, parameters, as: purpose(of: method), claim))
    }

    /// A client's call, whose result the signer does not read.
    func pass(
        _ method: String, _ parameters: WrittenJSON?, keptIn reservation: AnswerBudget.Reservation
    ) async throws(SignerError) -> WrittenJSON {
        let claim = AnswerBudget.Claim(on: budget, for: .client)
        let response = try await send(method, parameters, as: .client, claim)
        let reply = response.reply
        reservation.keep(claim)
        do throws(SignerError) {
            return try result(of: method, in: response, forClient: true).map(WrittenJSON.init) ?? .null
        } catch {
            guard !error.isOfNode, reply.status == 200, let deep = DeepJSON.result(in: reply.body) else { throw error }
            return deep
        }
    }

    /// Calls a method whose result is a number.
    package func number(_ method: String, _ parameters: WrittenJSON..., bits: Int) async throws(SignerError) -> Amount {
        try number(in: await call(method, .list(parameters)), of: method, bits: bits)
    }

    /// A result that must be a number. The method is for the error.
    package func number(in result: JSONNode?, of method: String, bits: Int) throws(SignerError) -> Amount {
        guard let number = try? result?.amount(bits: bits) else {
            throw unavailable("returned something other than a number of up to \(bits) bits for \(method)")
        }
        return number
    }

    /// The request is written again, so the node reads no other method in it than the signer did.
    private func send(
        _ method: String, _ parameters: WrittenJSON?, as purpose: NodeQueue.Purpose, _ claim: AnswerBudget.Claim
    ) async throws(SignerError) -> Response {
        let body = WrittenJSON.object([
            ("jsonrpc", .text("2.0")), ("id", WrittenJSON(.number(1))), ("method", .text(method)),
            ("params", parameters ?? .list([])),
        ])
        return try await send(address.request(posting: body.bytes), for: method, as: purpose, claim)
    }

    /// A call of an API that has a path for each method.
    package func post(_ request: JSONValue, to path: String) async throws(SignerError) -> [UInt8] {
        let claim = AnswerBudget.Claim(on: budget, for: .signer)
        defer { withExtendedLifetime(claim) {} }
        let posted = address.request(posting: request.compact(), to: path)
        let (reply, isLimited) = try await send(posted, for: path, as: purpose(of: path), claim)
        if isLimited { throw limit(of: path, retryAfter: reply.headers.first(name: "Retry-After")) }
        if reply.status == 404 {
            throw unavailable("does not serve \(path). Use a node URL that also serves that path")
        }
        guard reply.status == 200 else { throw unavailable(Self.flaw(of: reply)) }
        return reply.body
    }

    /// Reads a result that must be there.
    package func parsed<Value>(
        _ result: JSONNode?, of method: String, _ parse: (JSONNode) throws -> Value
    ) throws(SignerError) -> Value {
        guard let result, case .success(let value) = Result(catching: { try parse(result) }) else {
            throw unavailable("sent a response to \(method) that the signer cannot read")
        }
        return value
    }

    private func purpose(of method: String) -> NodeQueue.Purpose {
        if ["sendTransaction", "wallet/broadcasthex"].contains(method) || NodeMethod.sends(method) {
            return .broadcast
        }
        return isInBackground ? .background : .read
    }

    /// Repeats a read after a server error, a reset, a timeout or a backend's lag. A broadcast may have arrived, so
    /// it's never repeated.
    private func send(
        _ request: JSONRequest, for method: String, as purpose: NodeQueue.Purpose, _ claim: AnswerBudget.Claim
    ) async throws(SignerError) -> Response {
        guard purpose.isRead else { return try await sendOnce(request, for: method, as: purpose, claim) }
        var (afterFailure, afterLag) = (Self.pauses[...], BackendLag.pauses[...])
        while true {
            do throws(SignerError) {
                let response = try await sendOnce(request, for: method, as: purpose, claim)
                guard !response.isLimited else { return response }
                var pause: Duration?
                if response.reply.status >= 500 {
                    pause = afterFailure.popFirst()
                } else if isOnSolana, BackendLag.mayExplain(response.reply.body, asResponseTo: method) {
                    pause = afterLag.popFirst()
                }
                guard await hasWaited(pause) else { return response }
            } catch {
                let pause = error.circumstance == .interruptedCall ? afterFailure.popFirst() : nil
                guard await hasWaited(pause) else { throw error }
            }
        }
    }

    /// False without a pause, and if the task is cancelled.
    private func hasWaited(_ pause: Duration?) async -> Bool {
        guard let pause else { return false }
        return (try? await clock.pause(for: pause)) != nil
    }

    private func sendOnce(
        _ request: JSONRequest, for method: String, as purpose: NodeQueue.Purpose, _ claim: AnswerBudget.Claim
    ) async throws(SignerError) -> Response {
        let outcome = try await link.gate.send(method, as: purpose) { () throws(SignerError) in
            try await send(request, claim)
        }
        switch outcome {
        case .response(let reply, let isLimited): return (reply, isLimited)
        case .withheld(let rest):
            throw limit(of: method, retryAfter: "\(max(1, Int((rest / .seconds(1)).rounded(.up))))")
        }
    }

    /// It quotes nothing, because a provider's message can have the key, and changes with every second of a pause.
    private func limit(of method: String, retryAfter: String?) -> SignerError {
        var failure = unavailable("is rate limiting requests")
        // A node can accept a transaction and still report a limit.
        if purpose(of: method).isRead { failure.askToSlowDown(SlowDown(retryAfter: retryAfter)) }
        return failure
    }

    private func send(_ request: JSONRequest, _ claim: AnswerBudget.Claim) async throws(SignerError) -> HTTPReply {
        do {
            return try await http.send(
                request, to: address.server.origin, within: timeLimit, hasRoom: { claim.grow(to: $0) })
        } catch is NoRoomForAnswer {
            throw SignerError(
                .failed, .busy,
                "The signer dropped the node's response because it is already handling too many large responses.",
                hint: "try again with fewer large calls at a time")
        } catch is TimeLimitExceeded {
            let failure = unavailable("did not respond within \(timeLimit.components.seconds) s")
            throw repeatsTimeouts ? failure.marked(as: .interruptedCall) : failure
        } catch HTTPClientError.tooLong {
            throw unavailable("sent more than \(Self.mostAnswerBytes) bytes")
        } catch {
            let failure = unavailable("cannot be reached: \(address.server.cause(of: error))")
            throw HTTPClientError.isReset(error) ? failure.marked(as: .interruptedCall) : failure
        }
    }

    private func result(
        of method: String, in response: Response, forClient: Bool = false
    ) throws(SignerError) -> JSONNode? {
        let (reply, isLimited) = response
        if isLimited, !forClient { throw limit(of: method, retryAfter: reply.headers.first(name: "Retry-After")) }
        let node = try? JSONNode(parsing: reply.body)
        let answer = try? node?.members(["result", "error"])
        var failure: SignerError
        if let given = answer?["error"], given.kind == .object {
            let error = forClient ? given : withoutKeys(given)
            let isDenied = [401, 403].contains(reply.status)
            failure =
                isDenied
                ? unavailable(Self.flaw(of: reply))
                : SignerError(
                    ofNode: error, isLimited: isLimited, isBehind: isOnSolana && BackendLag.isReported(by: error))
        } else if reply.status == 200, let result = answer?["result"] {
            return result
        } else if reply.status == 200, node?.hasNull("result") == true {
            return nil
        } else {
            failure = unavailable(Self.flaw(of: reply))
        }
        // A node can take a transaction and still answer 429.
        if reply.status == SlowDown.status, !NodeMethod.sends(method) {
            failure.askToSlowDown(SlowDown(retryAfter: reply.headers.first(name: "Retry-After")))
        }
        throw failure
    }

    /// Some providers repeat the URL or a header in their errors.
    private func withoutKeys(_ error: JSONNode) -> JSONNode {
        let text = address.withoutKeys(String(decoding: error.written, as: UTF8.self))
        return (try? JSONNode(parsing: Array(text.utf8))) ?? error
    }

    /// Why a reply has neither a result nor an error. It repeats no header: a redirect may hold the URL's key.
    private static func flaw(of reply: HTTPReply) -> String {
        let status = "(HTTP \(reply.status))"
        switch reply.status {
        case 403 where reply.body.starts(with: "invalid host specified".utf8):
            return
                #"responded with "invalid host specified" \#(status). Add its URL's host name to geth's --http.vhosts"#
        case 401, 403: return "denied access \(status). Check its headers and the key or password in its URL"
        case 429: return "is rate limiting requests \(status)"
        case 301, 302, 303, 307, 308:
            return "returned a redirect \(status), which the signer doesn't follow. Use the final URL"
        case 500...: return "returned a server error \(status)"
        default: break
        }
        if reply.headers["Content-Encoding"].contains(where: { $0.lowercased() != "identity" }) {
            return "sent a compressed response, although the signer asked for an uncompressed one \(status)"
        }
        do throws(JSONFault) {
            _ = try JSONNode(parsing: reply.body)
        } catch {
            if error.kind == .tooDeep { return "sent a response that is nested too deeply or is not JSON \(status)" }
        }
        return "sent a response that is not JSON-RPC \(status)"
    }

    /// - Parameter what: the rest of a sentence that begins with the node.
    package func unavailable(_ what: String) -> SignerError {
        SignerError(.nodeUnavailable, "The node at \(address.server.text) \(what).")
    }
}

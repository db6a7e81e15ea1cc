// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Chains
import Client
import Contract
import HTTPClient
import Intent
import TextFormats

/// Calls a node. No call is ever repeated.
struct Node: Sendable {
    private static let mostAnswerBytes = 32 << 20

    private let address: NodeAddress
    private let timeLimit: Duration
    private let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: mostAnswerBytes)

    init(_ address: NodeAddress, timeLimit: Duration) {
        self.address = address
        self.timeLimit = timeLimit
    }

    /// The request is written again, so the node reads no other method in it than the signer did.
    ///
    /// - Returns: nil for the result `null`.
    func call(_ method: String, _ parameters: WrittenJSON?) async throws(SignerError) -> JSONNode? {
        let body = WrittenJSON.object([
            ("jsonrpc", .text("2.0")), ("id", WrittenJSON(.number(1))), ("method", .text(method)),
            ("params", parameters ?? .list([])),
        ])
        let reply = try await send(address.request(posting: body.bytes))
        let node = try? JSONNode(parsing: reply.body)
        let answer = try? node?.members(["result", "error"])
        if let error = answer?["error"], error.kind == .object { throw SignerError(ofNode: error) }
        if reply.status == 200, let result = answer?["result"] { return result }
        if reply.status == 200, node?.hasNull("result") == true { return nil }
        throw unavailable("sent an answer that is not JSON-RPC (HTTP \(reply.status))")
    }

    /// Calls a method whose result is a number.
    func number(_ method: String, _ parameters: WrittenJSON..., bits: Int) async throws(SignerError) -> Amount {
        try number(in: await call(method, .list(parameters)), of: method, bits: bits)
    }

    func number(in result: JSONNode?, of method: String, bits: Int) throws(SignerError) -> Amount {
        guard let number = try? result?.amount(bits: bits) else {
            throw unavailable("answered \(method) with something other than a number of up to \(bits) bits")
        }
        return number
    }

    private func send(_ request: JSONRequest) async throws(SignerError) -> HTTPReply {
        do {
            return try await http.send(request, to: address.server.origin, within: timeLimit)
        } catch is TimeLimitExceeded {
            throw unavailable("did not answer within \(timeLimit.components.seconds) s")
        } catch HTTPClientError.tooLong {
            throw unavailable("sent more than \(Self.mostAnswerBytes) bytes")
        } catch {
            throw unavailable("cannot be reached: \(address.server.cause(of: error))")
        }
    }

    private func unavailable(_ what: String) -> SignerError {
        SignerError(.nodeUnavailable, "The node at \(address.server.text) \(what).")
    }
}

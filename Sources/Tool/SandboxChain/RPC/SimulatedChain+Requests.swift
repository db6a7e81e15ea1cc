// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

// The envelope of JSON-RPC 2.0.

extension SimulatedChain {
    /// As in geth.
    private static let mostCalls = 1000

    /// Handles one call or a batch. Returns nil if it has only notifications.
    mutating func respond(to body: [UInt8], at now: Moment) -> JSONValue? {
        advance(to: now)
        guard let request = try? JSONNode(parsing: body) else {
            return NodeError("parse error", code: .invalidJSON).response(to: .null)
        }
        guard request.kind == .array else { return respond(toCall: request) }
        guard let calls = try? request.elements(atMost: Self.mostCalls) else {
            return NodeError("batch too large", code: .invalidRequest).response(to: .null)
        }
        guard !calls.isEmpty else { return NodeError("empty batch", code: .invalidRequest).response(to: .null) }
        let responses = calls.compactMap { respond(toCall: $0) }
        return responses.isEmpty ? nil : .array(responses)
    }

    private mutating func respond(toCall node: JSONNode) -> JSONValue? {
        guard let call = try? NodeCall(node) else {
            return NodeError("invalid request", code: .invalidRequest).response(to: .null)
        }
        do {
            let result = try result(of: call.method, Arguments(call.parameters))
            return call.id.map { .fields(["jsonrpc": .string("2.0"), "id": $0, "result": result]) }
        } catch {
            return call.id.map(NodeError(from: error).response)
        }
    }
}

private struct NodeCall {
    /// nil for a notification.
    let id: JSONValue?
    let method: String
    let parameters: JSONNode?

    init?(_ node: JSONNode) throws {
        let call = try node.object()
        guard try call.required("jsonrpc").string() == "2.0", [.string, .number, nil].contains(call["id"]?.kind) else {
            return nil
        }
        id = try call["id"].map { try JSONValue(parsing: $0.written) }
        method = try call.required("method").string()
        parameters = call["params"]
    }
}

/// The parameters of a call, by position.
struct Arguments {
    private let nodes: [JSONNode]

    init(_ list: JSONNode?) throws {
        nodes = try list?.elements(atMost: 8) ?? []
    }

    func optional(_ place: Int) -> JSONNode? { place < nodes.count && nodes[place].kind != .null ? nodes[place] : nil }

    func required(_ place: Int) throws -> JSONNode {
        guard let node = optional(place) else {
            throw NodeError("missing value for required argument \(place)", code: .invalidParameters)
        }
        return node
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import SignerAPI
import TextFormats

/// The body of a request of JSON-RPC 2.0: one call, or a batch.
struct RPCMessage: Sendable {
    /// ethers puts up to 100 calls into a batch.
    static let mostCalls = 256

    let calls: [RPCCall]
    let isBatch: Bool

    /// - Parameter key: the header `Idempotency-Key`, which names one payment.
    init(_ body: [UInt8], key: String? = nil) throws(SignerError) {
        let node: JSONNode
        do {
            node = try JSONNode(body: body)
        } catch {
            throw SignerError(error, as: .badJSON)
        }
        isBatch = node.kind == .array
        guard let nodes = isBatch ? try? node.elements(atMost: Self.mostCalls) : [node], !nodes.isEmpty else {
            throw SignerError(.badRequest, .outOfRange, "A batch must contain 1 to \(Self.mostCalls) calls.")
        }
        calls = nodes.map { RPCCall($0, key: key) }
        let payments = calls.count { $0.method == EthereumMethods.Method.sendTransaction.rawValue }
        guard key == nil || payments <= 1 else {
            throw SignerError(
                .badRequest, .badRequest,
                "An Idempotency-Key identifies one payment, but this batch contains \(payments).",
                hint: "give each transaction a payment_id")
        }
    }
}

/// One call of JSON-RPC, which may be invalid.
struct RPCCall: Sendable {
    /// nil for a notification, which gets no answer.
    let identifier: WrittenJSON?
    /// nil if this is not a valid request.
    let method: String?
    /// A list or an object.
    let parameters: JSONNode?
    /// The header `Idempotency-Key` of its request.
    let key: String?

    init(_ node: JSONNode, key: String?) {
        self.key = key
        let object = try? node.members(["jsonrpc", "id", "method", "params"])
        let identifier = object?["id"]
        let hasValidIdentifier = [.string, .number, nil].contains(identifier?.kind)
        let name = try? object?["method"]?.string()
        parameters = object?["params"]
        let isValid =
            (try? object?["jsonrpc"]?.string()) == "2.0" && hasValidIdentifier
            && [.array, .object, nil].contains(parameters?.kind) && name != nil
        method = isValid ? name : nil
        if let identifier, hasValidIdentifier {
            self.identifier = WrittenJSON(identifier)
        } else {
            self.identifier = isValid && !node.hasNull("id") ? nil : .null
        }
    }

    /// Whether it asks for a signature, and for nothing else.
    var onlySigns: Bool { method.flatMap(EthereumMethods.SigningMethod.init) != nil }

    static var invalid: SignerError {
        SignerError(
            .badRequest, .badRequest, "This is not a valid JSON-RPC 2.0 request.",
            hint: #"send {"jsonrpc":"2.0","id":1,"method":"eth_accounts","params":[]}"#)
    }

    /// The parameters by position. Web3Signer also takes a single object without its list.
    ///
    /// - Parameters:
    ///   - names: of the required ones, for the error.
    ///   - extra: how many more are ignored.
    func arguments(_ names: String..., ignoring extra: Int = 0) throws(SignerError) -> [JSONNode] {
        let given =
            parameters?.kind == .array
            ? try? parameters?.elements(atMost: names.count + extra) : parameters.map { [$0] }
        guard let given, given.count >= names.count else {
            throw SignerError(
                .badParameters, .missingField, "The parameters must be [\(names.joined(separator: ", "))].")
        }
        return given
    }

    /// The answer to a call with this id.
    static func answer(_ identifier: WrittenJSON, _ outcome: Result<WrittenJSON, SignerError>) -> WrittenJSON {
        let last: (name: String, value: WrittenJSON?) =
            switch outcome {
            case .success(let result): ("result", result)
            case .failure(let error): ("error", error.object)
            }
        return .object([("jsonrpc", .text("2.0")), ("id", identifier), last])
    }
}

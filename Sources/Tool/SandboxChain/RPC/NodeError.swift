// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
import TextFormats

/// A JSON-RPC error. Clients recognize errors by their text, so any that geth also has begins with geth's words.
struct NodeError: Error, Equatable {
    enum Code: Int {
        case reverted = 3
        case refused = -32000
        case invalidRequest = -32600
        case unknownMethod = -32601
        case invalidParameters = -32602
        case internalError = -32603
        case invalidJSON = -32700
    }

    static let noContracts = NodeError(
        "transaction type not supported: the sandbox runs no contracts, only ETH transfers and its test USDC's "
            + "transfer, balanceOf, decimals and symbol; use a testnet for anything else")

    let message: String
    let code: Code

    init(_ message: String, code: Code = .refused) {
        self.message = message
        self.code = code
    }

    init(from error: any Error) {
        switch error {
        case let error as NodeError: self = error
        case let error as RequestError: self.init("invalid argument: \(error.message)", code: .invalidParameters)
        default: self.init("internal error", code: .internalError)
        }
    }

    func response(to id: JSONValue) -> JSONValue {
        let error = JSONValue.fields(["code": .integer(JSONInteger(Int64(code.rawValue))), "message": .string(message)])
        return .fields(["jsonrpc": .string("2.0"), "id": id, "error": error])
    }
}

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import CommandKit
import GatewayAccess
import HTTPClient
import SandboxChain
import Session
import TextFormats

/// Creates test money on the sandbox's simulated node.
struct Faucet {
    let node: String

    /// - Parameter amount: in whole units, such as `12.5`.
    /// - Returns: the transaction's ID.
    @discardableResult
    func send(
        _ amount: String, _ symbol: String, to address: String, outcome: FundingOutcome = .arrives
    ) async throws(CommandFailure) -> String {
        let call = JSONValue.fields([
            "jsonrpc": .string("2.0"), "id": .number(1), "method": .string("sandbox_fund"),
            "params": .array([address, symbol, amount, outcome.rawValue].map(JSONValue.string)),
        ])
        let http = HTTPClient(connectTimeout: .seconds(5), bodyLimit: 1 << 16)
        defer { http.closeIdleConnections() }
        let stopped = CommandFailure.failed("The sandbox's node didn't respond.", hint: "Start the sandbox again.")
        guard let url = GatewayAddress(node) else { throw stopped }
        let request = JSONRequest(url.path + "/", posting: call.compact())
        guard let reply = try? await http.send(request, to: url.origin, within: .seconds(60)),
            let response = try? JSONValue(parsing: reply.body)
        else { throw stopped }
        if let refusal = response.member("error")?.text("message") { throw .failed(refusal) }
        guard let transaction = response.text("result") else { throw stopped }
        return transaction
    }
}

extension Faucet {
    /// That of the sandbox in which a command runs.
    init(in session: CommandSession) { self.init(node: session.environment("RENCLAVE_NODE") ?? "") }
}

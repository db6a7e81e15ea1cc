// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Protocol
package import Quorum
package import Rules
package import Session

/// The freeze by a person who holds no share, and whose entry in the rules has `may_freeze`.
package struct ApproverFreeze: Sendable {
    /// Reported by the gateway. The signature names them, so it voids no others.
    package let rules: SigningRules
    private let address: GatewayAddress
    private let quorumKey: QuorumPublicKey

    package init(at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession) async throws
    {
        guard let held = await ApprovedRules.held(at: address, in: session) else {
            throw CommandFailure.failed(
                "The gateway shows no rules: its enclave is locked, or it cannot be reached.",
                hint: "Try another instance with --url, and ask a member to run renclave freeze."
            )
        }
        rules = held.rules
        self.address = address
        quorumKey = manifest.quorumKey
    }

    /// - Returns: the fresh statuses of the instance and its peers.
    package func send(as person: OwnKey, in session: any ToolSession) async throws -> [ProvenRun] {
        let (call, nonce) = (BudgetCalls.freezeByApprover, try AttestationNonce.fresh())
        var object = JSONObject()
        object.write(BudgetCalls.rulesHash, rules.hash)
        ApproverSignature(name: person.alias, signature: try person.pair.sign(rules.freezeMessage), assertion: nil)
            .write(to: &object)
        object.write(BudgetCalls.nonce, nonce)
        let body = object.finished()
        return try await GatewayClient.withClient(of: address, in: session) { client in
            try client.runs(in: await client.call(call, body), to: call, nonce: nonce, of: quorumKey)
        }
    }
}

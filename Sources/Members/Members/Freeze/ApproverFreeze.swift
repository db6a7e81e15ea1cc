// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
import Protocol
package import Quorum
import Rules
package import Session

/// The freeze by a person who holds no share, and whose entry in the rules has `may_freeze`.
package struct ApproverFreeze: Sendable {
    private let person: OwnKey
    private let address: GatewayAddress
    private let manifest: CheckedManifest
    private let session: any ToolSession

    package init(
        by person: OwnKey, at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession
    ) {
        self.person = person
        self.address = address
        self.manifest = manifest
        self.session = session
    }

    /// Sends the freeze, and asks who has stored it.
    package func send() async throws -> FreezeOutcome {
        let freeze = try Freeze(by: person, in: session)
        var object = JSONObject()
        object.write(Freeze.Keys.keys.identifier, freeze.identifier)
        object.write(Freeze.Keys.keys.time, freeze.time)
        let message = freeze.approverMessage(quorumKey: manifest.quorumKey.fingerprint)
        ApproverSignature(name: person.alias, signature: try person.pair.sign(message), assertion: nil)
            .write(to: &object)
        let body = object.finished()
        let answer = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(FreezeCalls.freezeByApprover, body)
        }
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        return await FreezeOutcome(of: .freeze(freeze), at: address, under: manifest, in: session)
    }
}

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
        do {
            try await send(object, signing: freeze.approverMessage(quorumKey: manifest.quorumKey.fingerprint))
        } catch let refusal as CommandFailure where refusal.isAboutUnknownField {
            guard let rules = await ApprovedRules.held(at: address, in: session)?.rules else { throw refusal }
            var object = JSONObject()
            object.write(FreezeCalls.rulesHash, rules.hash)
            try await send(object, signing: rules.releasedFreezeMessage)
        }
        // The gateway shows a frozen run to enclaves of an earlier release, which then void its version.
        return await FreezeOutcome(of: .freeze(freeze, voiding: 0), at: address, under: manifest, in: session)
    }

    private func send(_ fields: consuming JSONObject, signing message: [UInt8]) async throws {
        var object = fields
        ApproverSignature(name: person.alias, signature: try person.pair.sign(message), assertion: nil)
            .write(to: &object)
        let body = object.finished()
        let answer = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(FreezeCalls.freezeByApprover, body)
        }
        guard answer.status == 200 else { throw answer.refusal(from: address) }
    }
}

extension CommandFailure {
    /// A gateway of an earlier release refuses a freeze with an ID so.
    var isAboutUnknownField: Bool { cause == .gatewayRefusal(.unknownField) }
}

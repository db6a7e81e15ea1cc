// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
import Rules
package import Session
import TextFormats

/// One member's freeze of an instance and its peers.
package struct FleetFreeze: Sendable {
    /// Why the freeze is not in the member's record. That never delays the emergency stop.
    package private(set) var recordingFailure: CommandFailure?
    /// The last refusal of an order.
    package private(set) var refusal: CommandFailure?

    private let freeze: Freeze
    private let order: SignedText
    private let isRepeat: Bool
    private let member: OwnKey
    private let manifest: CheckedManifest
    private let memory: FreezeMemory
    private let session: any ToolSession

    /// Signs the freeze, and saves it so that it goes with this member's next share. Nothing is contacted.
    package init(by member: OwnKey, under manifest: CheckedManifest, in session: any ToolSession) throws {
        let known = try? FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).read()
        let repeated = known?.orderToRepeat(by: member.alias)
        let freeze = try repeated ?? Freeze(by: member, in: session)
        try self.init(freeze, isRepeat: repeated != nil, by: member, under: manifest, in: session)
    }

    private init(
        _ freeze: Freeze, isRepeat: Bool, by member: OwnKey, under manifest: CheckedManifest,
        in session: any ToolSession
    ) throws {
        self.freeze = freeze
        self.isRepeat = isRepeat
        self.member = member
        self.manifest = manifest
        self.session = session
        memory = FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
        order = try member.sign(freeze.orderText, as: .freeze, for: manifest.quorumKey)
        record { [order] in $0.add(order) }
    }

    /// The same freeze under a later manifest, in which the member may have another key.
    package func renewed(by key: OwnKey, under later: CheckedManifest) throws -> FleetFreeze {
        var earlier = self
        if key.pair.publicKey != member.pair.publicKey { earlier.record { [order] in $0.remove(order) } }
        guard key.alias == member.alias else { return try FleetFreeze(by: key, under: later, in: session) }
        return try FleetFreeze(freeze, isRepeat: isRepeat, by: key, under: later, in: session)
    }

    /// Sends the order, and asks who has stored it.
    package mutating func send(to address: GatewayAddress) async throws -> FreezeOutcome {
        await deliver(order, evidence: [], to: address)
        var outcome = await FreezeOutcome(of: .freeze(freeze), at: address, under: manifest, in: session)
        if isRepeat, outcome.proof.freezes.ended[freeze] != nil {
            self = try FleetFreeze(
                Freeze(by: member, in: session), isRepeat: false, by: member, under: manifest, in: session)
            return try await send(to: address)
        }
        if let frozen = outcome.proof.runs.first(where: { $0.status.freezes.open.contains(freeze) }) {
            // Unlike an order, a status counts after a change of members, and at enclaves that have missed one.
            await deliver(nil, evidence: [frozen.signed], to: address)
        }
        if !outcome.isComplete {
            outcome = await FreezeOutcome(of: .freeze(freeze), at: address, under: manifest, in: session)
        }
        remember(outcome)
        return outcome
    }

    private mutating func remember(_ outcome: FreezeOutcome) {
        record { [self] knowledge in
            for run in outcome.proof.runs { knowledge.add(run.signed) }
            guard outcome.isComplete else { return }
            // No enclave accepts those any more, and this freeze has done what they were meant to do.
            for earlier in knowledge.openOrders where isByFormerKey(earlier) { knowledge.remove(earlier) }
        }
    }

    private func isByFormerKey(_ order: SignedText) -> Bool {
        let message = TextPurpose.freeze.message(order.text, manifest.quorumKey)
        return order.member == member.alias && (try? member.pair.publicKey.verify(order.signature, of: message)) == nil
    }

    private mutating func record(_ change: (inout FreezeKnowledge) -> Void) {
        do {
            try memory.change(change)
        } catch {
            recordingFailure = error
        }
        guard memory.path == nil else { return }
        recordingFailure = .misuse(
            "Can't record the freeze because there is no home directory.", hint: "Set XDG_STATE_HOME.")
    }

    // MARK: Sending

    /// The statuses in the response are asked for again afterwards.
    private mutating func deliver(_ order: SignedText?, evidence: [SignedText], to address: GatewayAddress) async {
        do {
            try await FreezeExchange(at: address, under: manifest, in: session).send(order, evidence: evidence)
        } catch {
            if order != nil { refusal = error as? CommandFailure }
        }
    }
}

extension Freeze {
    /// A new freeze, with a random ID.
    init(by person: OwnKey, in session: any ToolSession) throws(CommandFailure) {
        self.init(
            identifier: Array(try AttestationNonce.fresh().prefix(16)), author: person.alias,
            time: max(0, session.clock().milliseconds))
    }
}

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
        var outcome = await FreezeOutcome(of: .freeze(freeze, voiding: nil), at: address, under: manifest, in: session)
        if isRepeat, outcome.proof.freezes.ended[freeze] != nil {
            self = try FleetFreeze(
                Freeze(by: member, in: session), isRepeat: false, by: member, under: manifest, in: session)
            return try await send(to: address)
        }
        let voided = try await voidInEarlierReleases(outcome.proof, at: address)
        if let frozen = outcome.proof.runs.first(where: { $0.status.freezes.open.contains(freeze) }) {
            // Unlike an order, a status counts after a change of members, and at enclaves that have missed one.
            await deliver(nil, evidence: [frozen.signed], to: address)
        }
        if voided != nil || !outcome.isComplete {
            outcome = await FreezeOutcome(
                of: .freeze(freeze, voiding: voided), at: address, under: manifest, in: session)
        }
        remember(outcome)
        return outcome
    }

    private mutating func remember(_ outcome: FreezeOutcome) {
        let proof = outcome.proof
        let releases = proof.runs.map(\.status.isOfEarlierRelease) + proof.stored.map(\.isOfEarlierRelease)
        // No enclave of an earlier release can end this freeze, and each has stored one that it can end.
        let isReplaced = releases.allSatisfy(\.self) && outcome.isComplete
        record { [self] knowledge in
            for run in proof.runs { knowledge.add(run.signed) }
            if isReplaced { knowledge.remove(order) }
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

    /// Sends the released form, if an enclave knows no other.
    ///
    /// - Returns: the version that it voids; nil if none was sent.
    private mutating func voidInEarlierReleases(_ proof: FleetProof, at address: GatewayAddress) async throws -> UInt64?
    {
        let runs = proof.runs.filter(\.status.isOfEarlierRelease)
        let stored = proof.stored.filter(\.isOfEarlierRelease)
        guard !runs.isEmpty || !stored.isEmpty else { return nil }
        let approved = try? RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).highestWithProposals
        let shown = proof.runs.map(\.status.rulesVersion) + proof.stored.map(\.rulesVersion)
        let version = max(approved ?? 0, UInt64(shown.max() ?? 0))
        // As a draft, the version needs no evidence. The earliest releases refuse that, so the plain one goes first.
        let newest = runs.max { $0.status.rulesVersion < $1.status.rulesVersion }
        let plain = newest.map { ReleasedFreezeOrder(version: UInt64($0.status.rulesVersion)) }
        for order in [plain, ReleasedFreezeOrder(version: 0, draftVersion: version)].compactMap(\.self) {
            let signed = try member.sign(order.text, as: .freeze, for: manifest.quorumKey)
            record { $0.add(signed) }
            await deliver(signed, evidence: [newest?.signed].compactMap(\.self), to: address)
        }
        return version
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

// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Contract
package import GatewayAccess
package import Quorum
package import Rules
package import Session
import TextFormats

/// Brings the rules back into an enclave that members unlock. The key is loaded in any case, so what goes wrong here is
/// a remark, not a failure.
package struct RulesRestoring: Sendable {
    package let address: GatewayAddress
    package let session: any ToolSession

    package init(address: GatewayAddress, session: any ToolSession) {
        self.address = address
        self.session = session
    }

    /// The rules that this member has approved or seen last.
    package func own(under manifest: CheckedManifest) throws(CommandFailure) -> ApprovedRules? {
        try memory(of: manifest).newest()
    }

    /// The newest rules that this member knows, or that enough members have approved and left with the gateway.
    ///
    /// - Parameter isOnline: false for a member who can't reach the gateway, and so has only their own record.
    package func newest(
        under manifest: CheckedManifest, isOnline: Bool = true
    ) async throws(CommandFailure) -> SigningRules? {
        var offered: [ApprovedRules] = []
        if isOnline {
            offered = try await GatewayClient.lookUp("the stored rules", at: address, in: session) {
                try await offers(of: $0)
            }
        }
        let complete = offered.filter {
            $0.rules.quorumKey == manifest.quorumKey.fingerprint && $0.isComplete(under: manifest)
        }
        let (own, lowest) = try (own(under: manifest), memory(of: manifest).lowestAllowed())
        let newest = (complete + [own].compactMap(\.self)).map(\.rules).max { $0.version < $1.version }
        return newest.flatMap { $0.version >= lowest ? $0 : nil }
    }

    /// Leaves rules and freezes with the gateway, for the member who completes the key and may know less.
    ///
    /// - Parameter others: the shares of members who do not reach the gateway.
    package func offer(under manifest: CheckedManifest, with others: [RemoteShare] = []) async throws(CommandFailure) {
        let known = try FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).read()
        await FreezeExchange(at: address, under: manifest, in: session).leave(
            others.compactMap(\.freeze) + known.evidence)
        for rules in (others.map(\.rules) + [try own(under: manifest)]).compactMap(\.self) {
            _ = try? await GatewayClient.withClient(of: address, in: session) {
                try await $0.call(RulesCalls.offer, rules.json)
            }
        }
    }

    /// Loads the newest rules that this member, or one who gave a share to this enclave, has approved or seen. It never
    /// ends a freeze.
    ///
    /// - Returns: whether signing is frozen.
    @discardableResult
    package func load(under manifest: CheckedManifest) async -> Bool {
        var freezes = FreezeLog()
        do {
            freezes = try await restoreFreezes(under: manifest)
            freezes = try await GatewayClient.withClient(of: address, in: session) { [freezes] client in
                let after = try await load(under: manifest, beside: freezes, with: client)
                if !manifest.machines.isEmpty { try await resume(with: client) }
                return after
            }
        } catch {
            session.reporter.remark("Warning: The rules weren't loaded. \((error as? CommandFailure)?.sentence ?? "")")
            session.reporter.remark(
                "Ask the other members to run renclave unlock too, or approve a higher version and run: "
                    + "renclave rules load FILE"
            )
            // If the record itself is the cause, the warning has named it.
            try? await offer(under: manifest)
        }
        if freezes.isFrozen { remark(on: freezes) }
        return freezes.isFrozen
    }

    /// Shows the enclave what this member and the gateways know about freezes.
    private func restoreFreezes(under manifest: CheckedManifest) async throws -> FreezeLog {
        let exchange = FreezeExchange(at: address, under: manifest, in: session)
        let known = try await exchange.learn()
        let standing = try await GatewayClient.withClient(of: address, in: session) {
            try await EnclaveStanding.ask($0)
        }
        guard standing.isFrozen || !known.evidence.isEmpty else { return FreezeLog() }
        return try await exchange.synchronize().map(\.status).freezes
    }

    /// Ends a server's wait for a peer, now that it has the freezes and rules that this member knows.
    private func resume(with client: GatewayClient) async throws(CommandFailure) {
        guard let machine = try await EnclaveStanding.ask(client).machine, machine.awaitsFloor else { return }
        let answer = try await client.call(MachineCalls.resume, Array("{}".utf8))
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        if machine.hasUnlockedItself { session.reporter.remark("The server is no longer waiting for a peer.") }
    }

    private func remark(on freezes: FreezeLog) {
        session.reporter.remark("Note: Signing is frozen \(freezes.words). To resume, members run: renclave unfreeze")
        guard let voided = freezes.openVoidedVersion else { return }
        session.reporter.remark(
            "If rules newer than version \(voided) were already active, run: renclave rules load FILE")
    }

    /// - Returns: the freezes afterwards.
    private func load(
        under manifest: CheckedManifest, beside freezes: FreezeLog, with client: GatewayClient
    ) async throws(CommandFailure) -> FreezeLog {
        let memory = memory(of: manifest)
        let standing = try await EnclaveStanding.ask(client)
        if standing.rulesVersion == nil, try memory.awaitsNewRules {
            session.reporter.remark("Note: Nothing is signed until members load the latest rules, or approve new ones.")
            session.reporter.suggest("To see your next step, run: renclave status")
            return freezes
        }
        // Offers outlive the enclave, and anyone may have left one. So they never decide the version.
        let version = try max(memory.highest, UInt64(clamping: standing.lowestRulesVersion ?? 0))
        // Any higher version ends a freeze in the released form, so only one that has ended it before is loaded.
        if let voided = freezes.openVoidedVersion, try memory.highestInForce <= voided { return freezes }
        guard version > UInt64(clamping: standing.rulesVersion ?? 0) else {
            guard standing.rulesVersion == nil, !standing.signsEverything, !freezes.isFrozen else { return freezes }
            session.reporter.remark("Note: The enclave won't sign anything until it has rules.")
            session.reporter.suggest("To see your next step, run: renclave status")
            return freezes
        }
        let offered = try await offers(of: client).filter {
            $0.rules.quorumKey == manifest.quorumKey.fingerprint && $0.rules.version == version
        }
        // An earlier offer may be a forgotten text with the same version.
        guard var wanted = try memory.approved(version: version) ?? offered.last else {
            throw .failed(
                "A member has approved or seen version \(version) of the rules, but that document isn't available here."
            )
        }
        for offer in offered { wanted.add(offer) }
        wanted = wanted.checked(under: manifest)
        guard wanted.isComplete(under: manifest) else {
            throw .failed(
                "Version \(version) is the latest that a member has approved or seen. It needs approvals from "
                    + "\(manifest.manifestSet.threshold) of the current members (\(wanted.approvals.count) so far)."
            )
        }
        let answer = try await client.call(RulesCalls.load, wanted.json)
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        let proof = await FleetProof(at: address, under: manifest, in: session)
        try proof.require(.rules(wanted.rules.mark), "Version \(version) of the rules", reporter: session.reporter)
        let after = proof.runs.map(\.status).freezes
        session.reporter.remark("Version \(version) of the rules is \(after.isFrozen ? "loaded" : "active").")
        try memory.rememberInForce(wanted)
        return after
    }

    private func memory(of manifest: CheckedManifest) -> RulesMemory {
        RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
    }

    /// The oldest first.
    private func offers(of client: GatewayClient) async throws(CommandFailure) -> [ApprovedRules] {
        try await client.call(RulesCalls.offered).read(RulesCalls.offered, from: address) {
            body throws(RequestError) in try body[RulesCalls.offers].compactMap { try? ApprovedRules($0) }
        }
    }
}

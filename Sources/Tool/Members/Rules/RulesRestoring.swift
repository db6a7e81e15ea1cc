// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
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
    package func newest(under manifest: CheckedManifest) async throws(CommandFailure) -> SigningRules? {
        let offered = try? await GatewayClient.withClient(of: address, in: session) { await offers(of: $0) }
        let complete = (offered ?? []).filter {
            $0.rules.quorumKey == manifest.quorumKey.fingerprint && $0.isComplete(under: manifest)
        }
        let (own, lowest) = try (own(under: manifest), memory(of: manifest).lowestAllowed())
        let newest = (complete + [own].compactMap(\.self)).map(\.rules).max { $0.version < $1.version }
        return newest.flatMap { $0.version >= lowest ? $0 : nil }
    }

    /// The freeze that this member has seen, unless they have seen it lifted.
    package func ownFreeze(under manifest: CheckedManifest) throws(CommandFailure) -> SignedText? {
        let history = try FreezeHistory(of: manifest.quorumKey, in: session)
        if let order = try history.openOrders.first { return order }
        return try history.standingFreeze?.signed
    }

    /// Leaves rules and freezes with the gateway, for the member who completes the key and may know less.
    ///
    /// - Parameter others: the shares of members who do not reach the gateway.
    package func offer(under manifest: CheckedManifest, with others: [RemoteShare] = []) async throws(CommandFailure) {
        for freeze in (others.map(\.freeze) + [try ownFreeze(under: manifest)]).compactMap(\.self) {
            await leave(freeze.json, at: BudgetCalls.offerFreeze)
        }
        for rules in (others.map(\.rules) + [try own(under: manifest)]).compactMap(\.self) {
            await leave(rules.json, at: RulesCalls.offer)
        }
    }

    private func leave(_ body: [UInt8], at call: Call) async {
        _ = try? await GatewayClient.withClient(of: address, in: session) { try await $0.call(call, body) }
    }

    /// Loads the newest rules that this member, or one who gave a share to this enclave, has approved or seen. It never
    /// lifts a freeze.
    ///
    /// - Returns: whether a freeze stands.
    @discardableResult
    package func load(under manifest: CheckedManifest) async -> Bool {
        do {
            return try await GatewayClient.withClient(of: address, in: session) { client in
                let void = try await restoreFreeze(under: manifest, with: client)
                if let void { remarkOnFreeze(of: void) } else { try await load(under: manifest, with: client) }
                if !manifest.machines.isEmpty { try await resume(with: client) }
                return void != nil
            }
        } catch {
            session.reporter.remark("Warning: The rules are not loaded. \((error as? CommandFailure)?.sentence ?? "")")
            session.reporter.remark(
                "Let the other members run renclave unlock too, or approve a higher version and run: "
                    + "renclave rules load FILE"
            )
            // If the record itself is the cause, the warning has named it.
            try? await offer(under: manifest)
            return false
        }
    }

    /// Ends a server's wait for a peer, now that it has the freezes and rules that this member knows.
    private func resume(with client: GatewayClient) async throws(CommandFailure) {
        guard let machine = try await EnclaveStanding.ask(client).machine, machine.awaitsFloor else { return }
        let answer = try await client.call(MachineCalls.resume, Array("{}".utf8))
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        if machine.hasUnlockedItself { session.reporter.remark("The server has stopped waiting for a peer.") }
    }

    private func remarkOnFreeze(of void: Int64) {
        session.reporter.remark(
            "Note: A member or an approver has frozen version \(void) of the rules, "
                + "so none are loaded, and nothing is signed.")
        session.reporter.remark(
            "To end the freeze, members run renclave rules approve FILE with version \(void + 1) or higher, and then "
                + "renclave rules load FILE. If such rules were already in force, only load them again.")
        session.reporter.suggest("Or through the inbox: renclave rules propose FILE")
    }

    private func load(under manifest: CheckedManifest, with client: GatewayClient) async throws(CommandFailure) {
        let memory = memory(of: manifest)
        let standing = try await EnclaveStanding.ask(client)
        // Offers outlive the enclave, and anyone may have left one. So they never decide the version.
        let version = try max(memory.highest, UInt64(clamping: standing.lowestRulesVersion ?? 0))
        guard version > UInt64(clamping: standing.rulesVersion ?? 0) else {
            guard standing.rulesVersion == nil, !standing.signsEverything else { return }
            session.reporter.remark("Note: The enclave signs nothing until it has rules: renclave rules load FILE")
            return session.reporter.suggest("To write the first ones: renclave rules new --quorum QUORUM.quorum")
        }
        let offered = await offers(of: client).filter {
            $0.rules.quorumKey == manifest.quorumKey.fingerprint && $0.rules.version == version
        }
        // An earlier offer may be a forgotten text with the same version.
        guard var wanted = try memory.approved(version: version) ?? offered.last else {
            throw .failed("A member has approved or seen version \(version), but its text is not at hand.")
        }
        for offer in offered { wanted.add(offer) }
        wanted = wanted.checked(under: manifest)
        guard wanted.isComplete(under: manifest) else {
            throw .failed(
                "Version \(version) is the newest that a member has approved or seen. Of today's members, "
                    + "\(manifest.manifestSet.threshold) must approve it; approvals at hand: \(wanted.approvals.count)."
            )
        }
        let answer = try await client.call(RulesCalls.load, wanted.json)
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        session.reporter.remark("Version \(version) of the rules is in force.")
        try memory.rememberInForce(wanted)
    }

    /// Shows the enclave the highest freeze that anyone knows of.
    ///
    /// - Returns: the version that it voids, if the freeze still stands.
    private func restoreFreeze(
        under manifest: CheckedManifest, with client: GatewayClient
    ) async throws(CommandFailure) -> Int64? {
        let quorumKey = manifest.quorumKey
        let runs = try await EnclaveStanding.ask(client).isFrozen ? client.runs(of: quorumKey) : []
        var history = try await FreezeHistory(of: quorumKey, runs: runs, asking: client, in: session)
        for order in try history.openOrders {
            // Anyone may have left an order with a gateway, so only the refusal of this member's own is a failure.
            do throws(CommandFailure) {
                history.add(try await client.freeze(by: order, evidence: [], of: quorumKey))
            } catch {
                if try order == memory(of: manifest).freezeOrder() { throw error }
            }
        }
        guard let freeze = history.freeze else { return nil }
        try memory(of: manifest).rememberFreeze(among: [freeze])
        history.add(try await client.freeze(by: nil, evidence: [freeze.signed], of: quorumKey))
        return try history.standingFreeze?.status.rulesVersion
    }

    private func memory(of manifest: CheckedManifest) -> RulesMemory {
        RulesMemory(quorumKey: manifest.quorumKey.fingerprint, in: session)
    }

    /// The oldest first. An earlier gateway keeps no offers.
    private func offers(of client: GatewayClient) async -> [ApprovedRules] {
        let offers = try? await client.call(RulesCalls.offered).read(RulesCalls.offered, from: address) {
            body throws(RequestError) in try body[RulesCalls.offers].compactMap { try? ApprovedRules($0) }
        }
        return offers ?? []
    }
}

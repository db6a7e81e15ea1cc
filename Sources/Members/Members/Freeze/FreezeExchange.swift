// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
package import Quorum
import Rules
package import Session

/// Moves freezes and resumptions between a member's record and a fleet.
package struct FreezeExchange: Sendable {
    /// What became of resumptions.
    package enum Resuming: Sendable {
        case resumed
        /// So many members have signed for the freeze that has the fewest.
        case waiting(members: Int)
    }

    private let address: GatewayAddress
    private let manifest: CheckedManifest
    private let session: any ToolSession

    package init(at address: GatewayAddress, under manifest: CheckedManifest, in session: any ToolSession) {
        self.address = address
        self.manifest = manifest
        self.session = session
    }

    private var memory: FreezeMemory { FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session) }

    /// Records the verified statuses that the gateways keep. Orders there count once an enclave has accepted them.
    ///
    /// - Parameter runs: fresh statuses to record too.
    @discardableResult
    package func learn(beside runs: [ProvenRun] = []) async throws(CommandFailure) -> FreezeKnowledge {
        try await memory.learn(from: keptRuns() + runs)
    }

    /// All that the member and the fleet know, whether it is locked or not.
    package func survey() async throws(CommandFailure) -> (freezes: FreezeLog, lastActive: UInt64) {
        let proof = await FleetProof(at: address, under: manifest, in: session)
        let known = try await learn(beside: proof.runs)
        var freezes = known.log.merging(proof.freezes)
        freezes.keepOpen((known.logs + proof.stored.map(\.freezes)).stillOpen)
        let versions = proof.runs.map(\.status.lastActive.version) + proof.stored.map { UInt64($0.rulesVersion) }
        return (freezes, versions.max() ?? 0)
    }

    /// Leaves texts with the gateway, which shows them to its enclave as soon as that can verify them.
    package func leave(_ texts: [SignedText]) async {
        for text in texts {
            _ = try? await GatewayClient.withClient(of: address, in: session) {
                try await $0.call(FreezeCalls.offer, text.json)
            }
        }
    }

    /// Tells the runs what they lack of the member's record and of each other's statuses.
    ///
    /// - Returns: their statuses afterwards.
    package func synchronize() async throws -> [ProvenRun] {
        let quorumKey = manifest.quorumKey
        let runs = try await GatewayClient.withClient(of: address, in: session) { try await $0.runs(of: quorumKey) }
        let evidence = try await memory.learn(from: keptRunsIfMember() + runs).evidence
        let missing = evidence.filter { text in
            runs.contains { $0.status.freezes.adding(unverified: text) != $0.status.freezes }
        }
        guard !missing.isEmpty else { return runs }
        let after = try await GatewayClient.withClient(of: address, in: session) { client in
            // An order by a former member must not keep the rest out.
            for order in missing where order.member != nil {
                _ = try? await client.freeze(by: order, evidence: [], of: quorumKey)
            }
            if missing.contains(where: { $0.member == nil }) {
                _ = try await client.freeze(by: nil, evidence: evidence.filter { $0.member == nil }, of: quorumKey)
            }
            return try await client.runs(of: quorumKey)
        }
        try memory.learn(from: after)
        return after
    }

    /// Sends the freezes that the member knows to be open, if a run or a locked server lacks one.
    ///
    /// - Returns: fresh statuses, and whether all that respond now know those freezes.
    func deliverOpenFreezes() async throws(CommandFailure) -> (runs: [RunStatus], isComplete: Bool) {
        guard try memory.read().log.isFrozen else {
            let runs = try? await GatewayClient.withClient(of: address, in: session) {
                try await $0.runs(of: manifest.quorumKey)
            }
            try memory.learn(from: runs ?? [])
            return ((runs ?? []).map(\.status), true)
        }
        var proof = await FleetProof(at: address, under: manifest, in: session)
        var stored: [ProvenRun] = []
        do throws(CommandFailure) {
            if !proof.runs.isEmpty || !proof.stored.isEmpty { stored = try await keptRunsIfMember() }
        } catch {
            // A gateway must not be able to keep a freeze out by failing this call.
            session.reporter.remark("Warning: \(error.sentence)")
        }
        let known = try memory.learn(from: stored + proof.runs)
        guard proof.lacks(known.log) else { return (proof.runs.map(\.status), true) }
        // The statuses afterwards show whether these have worked.
        let (orders, statuses) = (
            known.evidence.filter { $0.member != nil }, known.evidence.filter { $0.member == nil }
        )
        for order in orders { try? await send(order, evidence: []) }
        if !statuses.isEmpty { try? await send(nil, evidence: statuses) }
        proof = await FleetProof(at: address, under: manifest, in: session)
        let isComplete = try !proof.lacks(memory.learn(from: proof.runs).log)
        session.reporter.remark(
            isComplete
                ? "Note: Delivered the freeze \(known.log.words), which an enclave had missed."
                : "Warning: An enclave hasn't accepted the freeze \(known.log.words), and may still be signing. Run: "
                    + "renclave freeze")
        return (proof.runs.map(\.status), isComplete)
    }

    /// Sends an order, statuses or both. Servers accept them with or without the key.
    func send(_ order: SignedText?, evidence: [SignedText]) async throws {
        var object = JSONObject()
        if let order { object.write(FreezeCalls.order) { order.write(to: &$0) } }
        object.write(BudgetCalls.runs, texts: evidence)
        let (body, call) = (object.finished(), manifest.machines.isEmpty ? FreezeCalls.freeze : MachineCalls.freeze)
        let answer = try await GatewayClient.withClient(of: address, in: session) { try await $0.call(call, body) }
        guard answer.status == 200 else { throw answer.refusal(from: address) }
    }

    // MARK: Resuming

    /// Adds resumptions to those at the gateways, and delivers them if enough members have signed for a freeze.
    ///
    /// - Parameter runs: fresh statuses.
    /// - Throws: if the fleet refuses them, or doesn't confirm the result.
    package func resume(with own: [SignedText], at runs: [RunStatus]) async throws -> Resuming {
        let open = runs.freezes.open
        let (useful, signers) = try await resumptions(of: open, under: runs.lastActive, beside: own)
        let counts = open.map { signers[$0]?.count ?? 0 }
        let threshold = manifest.manifestSet.threshold
        if counts.contains(where: { $0 >= threshold }) { try await deliver(useful) }
        if let fewest = counts.min(), fewest < threshold { return .waiting(members: fewest) }
        let proof = await FleetProof(at: address, under: manifest, in: session)
        try memory.learn(from: proof.runs)
        guard !proof.runs.map(\.status).freezes.isFrozen else { return .waiting(members: 0) }
        try proof.require(.resumption, "The end of the freeze", reporter: session.reporter)
        return .resumed
    }

    /// The valid resumptions, of the member and at the gateways, that count under these rules, and who has signed for
    /// each freeze. Each one adds a member to a freeze, so one member's flood can't fill a call.
    package func resumptions(
        of open: [Freeze], under rules: RulesMark, beside own: [SignedText]
    ) async throws(CommandFailure) -> (texts: [SignedText], signers: [Freeze: Set<String>]) {
        var (texts, signers): ([SignedText], [Freeze: Set<String>]) = ([], [:])
        guard !open.isEmpty else { return (texts, signers) }
        let stored = try await kept(FreezeCalls.keptResumptions, "the other members' signatures to resume")
        // The newest come first, because they name the most freezes.
        for text in own + stored.reversed() {
            guard let resumption = try? Resumption(text, byMemberOf: manifest), resumption.counts(under: rules) else {
                continue
            }
            let new = open.filter {
                resumption.freezes.contains($0) && signers[$0]?.contains(resumption.member) != true
            }
            for freeze in new { signers[freeze, default: []].insert(resumption.member) }
            if !new.isEmpty { texts.append(text) }
        }
        return (texts, signers)
    }

    /// The result, as a sentence.
    package func words(_ result: Resuming) -> String {
        switch result {
        case .resumed: "The freeze has ended."
        case .waiting(let count):
            "Signing is still frozen. So far, \(count) of \(manifest.manifestSet.threshold) required members have "
                + "agreed to resume. Ask the other members to run: renclave unfreeze"
        }
    }

    private func deliver(_ resumptions: [SignedText]) async throws {
        var object = JSONObject()
        object.write(FreezeCalls.resumptions, texts: resumptions)
        let body = object.finished()
        let answer = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(FreezeCalls.unfreeze, body)
        }
        guard answer.status == 200 else { throw answer.refusal(from: address) }
    }

    private func keptRuns() async throws(CommandFailure) -> [ProvenRun] {
        try await kept(FreezeCalls.kept, "the stored freezes").compactMap { try? ProvenRun($0, by: manifest.quorumKey) }
    }

    /// For commands that approvers and monitors also run. Their roles may read only the fresh statuses.
    private func keptRunsIfMember() async throws(CommandFailure) -> [ProvenRun] {
        do throws(CommandFailure) {
            return try await keptRuns()
        } catch {
            guard error.cause == .gatewayRefusal(.wrongRole) else { throw error }
            return []
        }
    }

    /// Unchecked.
    private func kept(
        _ field: Field<Maybe<List<Object>>>, _ subject: String
    ) async throws(CommandFailure) -> [SignedText] {
        try await GatewayClient.lookUp(subject, at: address, in: session) { client in
            try await client.call(BudgetCalls.offered).read(BudgetCalls.offered, from: address) {
                body throws(RequestError) in try body[field]?.map(SignedText.init) ?? []
            }
        }
    }
}

extension FleetProof {
    /// Whether a run or a machine doesn't know of a freeze that is open in a log.
    fileprivate func lacks(_ log: FreezeLog) -> Bool {
        let holders = runs.map(\.status.freezes) + stored.map(\.freezes)
        // A stored freeze in the released form has no ID.
        return log.isFrozen && holders.contains { log.open.isEmpty ? !$0.isFrozen : !log.open.allSatisfy($0.knows) }
    }
}

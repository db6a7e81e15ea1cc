// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
package import GatewayAccess
import Protocol
package import Quorum
import QuotedText
import Rules
package import Session
import TextFormats

/// A member's approval of a grant on its way to other members, with the run that it is for.
package struct GrantOffer: Sendable {
    package let approval: SignedText?
    /// For a member who does not reach the gateway.
    package let run: SignedText?

    package init(_ approval: SignedText?, run: SignedText?) {
        self.approval = approval
        self.run = run
    }

    init(json: [UInt8]) throws {
        let object = try JSONNode(parsing: json).object()
        approval = try object["approval"].map { try SignedText(json: $0.written) }
        run = try object["run"].map { try SignedText(json: $0.written) }
    }

    var json: JSONValue {
        .fields([
            "approval": approval.flatMap { try? JSONValue(parsing: $0.json) },
            "run": run.flatMap { try? JSONValue(parsing: $0.json) },
        ])
    }
}

/// Collects the approvals of a grant at a gateway, and gives them to the enclave once there are enough.
package struct GrantExchange: Sendable {
    /// What became of approvals.
    package enum Delivery: Sendable {
        case held(ProvenRun)
        /// They wait at the gateway.
        case waiting(approvals: Int)
        /// Members have approved different runs, and none has enough. Each text names a run with its members.
        case split([String])
        case stored(GrantOnServer)
    }

    package let address: GatewayAddress
    package let manifest: CheckedManifest
    /// All that the members have stood behind.
    package let manifests: [CheckedManifest]
    package let session: any ToolSession

    /// - Parameter manifests: nil if only the present one is known.
    package init(
        address: GatewayAddress, manifest: CheckedManifest, among manifests: [CheckedManifest]?,
        session: any ToolSession
    ) {
        self.manifests = manifests ?? [manifest]
        self.address = address
        self.manifest = manifest
        self.session = session
    }

    /// The runs of the fleet.
    package func runs() async throws -> [ProvenRun] {
        let runs = try await GatewayClient.withClient(of: address, in: session) { client in
            let first = try await client.runs(of: manifest.quorumKey)
            // One round can miss a grant that moves.
            return first.holder?.status.custody == .held ? first : try await client.runs(of: manifest.quorumKey)
        }
        try FreezeMemory(quorumKey: manifest.quorumKey.fingerprint, in: session).learn(from: runs)
        return runs
    }

    private func machines() async -> [ProvenMachine] {
        let servers = try? await GatewayClient.withClient(of: address, in: session) {
            await $0.servers(of: manifest, among: manifests, in: session)
        }
        return servers ?? []
    }

    /// What a member can know: from the gateway, or else from the offers of those who reach it.
    ///
    /// - Parameter waiting: the ticket of an enclave that still waits for its key.
    package func situation(with offers: [GrantOffer], waiting: [UInt8]? = nil) async -> GrantSituation {
        var situation = GrantSituation(offers: offers, waiting: waiting)
        // The machines come first, so that one that gets its key in between shows its run too.
        situation.machines = await machines()
        do {
            situation.runs = try await runs()
        } catch {
            situation.failure = error as? CommandFailure ?? .failed("The gateway cannot be reached.")
            situation.runs = offers.reversed().compactMap {
                try? $0.run.map { try ProvenRun($0, by: manifest.quorumKey) }
            }
        }
        let now = session.clock().milliseconds
        situation.approvals = valid(await offered() + offers.compactMap(\.approval))
            .filter { $0.terms.kind != .renewal && now < $0.terms.lapsesAt }
            .map { ($0.signed.member, $0.terms) }
        return situation
    }

    private func offered(adding new: [SignedText] = []) async -> [SignedText] {
        let offered = try? await GatewayClient.withClient(of: address, in: session) { client in
            var body = JSONObject()
            body.write(BudgetCalls.approvals, texts: new)
            let call = new.isEmpty ? BudgetCalls.offered : BudgetCalls.offer
            return try await client.call(call, body.finished()).read(call, from: address) { body throws(RequestError) in
                try body.texts(BudgetCalls.offers)
            }
        }
        return offered ?? []
    }

    private func valid(_ approvals: [SignedText]) -> [(signed: SignedText, terms: GrantTerms)] {
        approvals.compactMap { signed in
            (try? GrantTerms(text: TextPurpose.grant.text(of: signed, byMemberOf: manifest))).map { (signed, $0) }
        }
    }

    /// Leaves approvals with the gateway.
    package func leave(_ approvals: [SignedText]) async {
        let valid = valid(approvals).map(\.signed)
        if !valid.isEmpty { _ = await offered(adding: valid) }
    }

    /// Adds approvals to those at the gateway, and sends the grant if a run can take it.
    ///
    /// - Parameter rules: for a peer that does not have them yet.
    package func deliver(_ approvals: [SignedText], rules: ApprovedRules? = nil) async throws -> Delivery {
        await leave(approvals)
        var fleet = GrantSituation(offers: [], waiting: nil)
        fleet.machines = await machines()
        fleet.runs = try await self.runs()
        let runs = fleet.runs
        if let keeper = fleet.keeper { return .stored(keeper) }
        let version = runs.map(\.status.rulesVersion).max() ?? 0
        let all = valid(await offered() + approvals).filter {
            $0.terms.rulesVersion <= version && $0.terms.isOpen(to: runs, in: session)
        }.sorted { $0.terms.lapsesAt < $1.terms.lapsesAt }
        let groups = all.map { wanted in
            // The last approval of each member.
            Dictionary(all.filter { $0.terms.agrees(with: wanted.terms) }.map { ($0.signed.member, $0.signed) }) { $1 }
                .values
        }
        let best = groups.max { $0.count < $1.count }.map(Array.init) ?? []
        guard best.count >= manifest.manifestSet.neededForGrant else {
            if best.isEmpty, let holder = runs.holder, holder.status.custody == .held { return try await confirmed() }
            let sides = runs.compactMap { run -> String? in
                let members = Set(all.filter { $0.terms.grant == run.status.ticket }.compactMap(\.signed.member))
                return members.isEmpty ? nil : "\(members.sorted().joined(separator: ", ")) for \(run.words)"
            }
            return sides.count > 1 ? .split(sides) : .waiting(approvals: best.count)
        }
        var object = JSONObject()
        object.write(BudgetCalls.approvals, texts: best)
        object.write(BudgetCalls.rules, rules?.json)
        let body = object.finished()
        let answer = try await GatewayClient.withClient(of: address, in: session) {
            try await $0.call(BudgetCalls.grant, body)
        }
        guard answer.status == 200 else { throw answer.refusal(from: address) }
        return try await confirmed()
    }

    /// The holder, once it has signed that it has the grant, and on a server that it has stored it.
    private func confirmed() async throws -> Delivery {
        var proof = await FleetProof(at: address, under: manifest, in: session)
        // One round can miss a grant that moves.
        if proof.runs.holder == nil { proof = await FleetProof(at: address, under: manifest, in: session) }
        try proof.require(.grant, "The grant", reporter: session.reporter)
        guard let holder = proof.runs.holder else {
            throw CommandFailure.failed(
                "None of the enclaves that responded reports holding the grant. Another one may still hold it.",
                hint: "For details, run: renclave budget show")
        }
        return .held(holder)
    }

    /// The same as ``words(_:)``, but it names the grant only if someone must act on it.
    package func briefWords(_ delivery: Delivery) -> String {
        if case .stored(let keeper) = delivery, let end = keeper.resumableUntil {
            return "The limits continue where they were if \(keeper.proven.machine.name.quoted) is unlocked before "
                + "\(Moment(milliseconds: end).text)."
        }
        guard case .held(let run) = delivery else { return words(delivery) }
        return "The limits are active until \(Moment(milliseconds: run.status.grant?.validUntil ?? 0).text)."
    }

    /// What became of the grant, in one sentence.
    package func words(_ delivery: Delivery) -> String {
        switch delivery {
        case .held(let run):
            "The grant for the budgets is held by \(run.words), until "
                + "\(Moment(milliseconds: run.status.grant?.validUntil ?? 0).text)."
        case .waiting(let count):
            "The grant for the budgets has \(count) of \(manifest.manifestSet.neededForGrant) approvals. "
                + "Members run: renclave budget grant"
        case .stored(let keeper): "No new grant is needed for now: \(keeper.words)."
        case .split(let sides):
            "Members have approved the grant for different enclaves: \(sides.joined(separator: "; ")). An "
                + "approval can't be withdrawn while its enclave is running. Restart all but one of these enclaves. "
                + "Then members run: renclave budget grant"
        }
    }
}

extension GrantTerms {
    /// From then on no run takes it. Of one member's approvals for a grant, a later one lapses later.
    fileprivate var lapsesAt: Int64 {
        guard case .new(_, _, let before) = kind else { return validUntil }
        return before
    }

    /// Whether one of these runs could take it now.
    fileprivate func isOpen(to runs: [ProvenRun], in session: any ToolSession) -> Bool {
        let now = session.clock().milliseconds
        guard validUntil > now else { return false }
        guard case .new(_, _, let before) = kind else {
            return runs.contains {
                $0.status.grant?.identifier == grant && $0.status.grant?.validUntil ?? 0 < validUntil
            }
        }
        let isOneInForce = runs.contains { $0.status.custody == .held }
        let canAnotherRunRenew = runs.contains { $0.status.grant != nil && $0.status.ticket != grant }
        guard !isOneInForce, !canAnotherRunRenew else { return false }
        return now < before && runs.contains { $0.status.ticket == grant }
    }
}

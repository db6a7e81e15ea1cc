// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import GatewayAccess
import Quorum
package import Rules
import Session
import TextFormats

/// Asks a member's questions, collects the proofs, and signs the grant that ``GrantDecision`` chooses.
package struct GrantApprover: Sendable {
    /// A member's approval, or why the member does not approve.
    package enum Outcome: Sendable {
        case approved(SignedText, GrantTerms)
        /// A run holds a grant that lasts as long as the rules.
        case notNeeded
        /// Completes "You approve no grant: …".
        case declined(String)
    }

    private let member: OwnKey
    private let exchange: GrantExchange

    private var manifest: CheckedManifest { exchange.manifest }
    private var session: any ToolSession { exchange.session }
    private var now: Int64 { session.clock().milliseconds }

    package init(_ member: OwnKey, at exchange: GrantExchange) {
        self.member = member
        self.exchange = exchange
    }

    /// Approves a new grant or a renewal, if one is needed and safe.
    package func approve(
        rulesVersion: UInt64, until end: Int64, in situation: GrantSituation, asking questions: some GrantQuestions
    ) async throws -> Outcome {
        let memory = try GrantMemory(of: member, manifest.quorumKey, in: session)
        let verdict = try await memory.update(in: session) { record in
            let decision = GrantDecision(
                record: record, rulesVersion: rulesVersion, end: end, members: manifest.manifestSet.identity,
                haveMembersChanged: exchange.manifests.contains { $0.manifestSet.set != manifest.manifestSet.set },
                isFirstGrant: questions.isFirstGrant, machines: exchange.manifests.allMachines)
            let verdict = try await follow(decision, from: situation, asking: questions)
            record = verdict.record ?? record
            return verdict
        }
        return switch verdict {
        case .sign(let terms, _): .approved(try member.sign(terms.text, as: .grant, for: manifest.quorumKey), terms)
        case .keep: .notNeeded
        case .decline(let refusal): .declined(refusal.words)
        }
    }

    /// Does what each step asks for, until one is the verdict.
    private func follow(
        _ decision: GrantDecision, from situation: GrantSituation, asking questions: some GrantQuestions
    ) async throws -> GrantDecision.Verdict {
        var step = decision.begin(in: situation, at: now)
        while true {
            switch step {
            case .finish(let verdict):
                return verdict
            case .askWhetherGone(let doubt, let proof, let draft):
                step = decision.resume(
                    draft, despite: doubt, if: questions.areOthersGone(because: doubt, beyond: proof))
            case .askWhatIsSpent(let assumed, let last, let draft):
                step = decision.resume(draft, counting: try await questions.loss(assuming: assumed, after: last))
            case .proveAgain(let check):
                let fresh = await exchange.situation(with: situation.offers, waiting: situation.waiting)
                step = decision.resume(check, in: fresh, at: now)
            }
        }
    }
}
